package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestWithoutATraceAChangingCountIsNotCalledNormal(t *testing.T) {
	const processID = "4200"
	changing := []string{"not seen to be free", "each refused attempt", "stop them", "!changes holders", "!healthy", "!usually"}
	normal := []string{"changed its value at least", "!stop them"}
	briefly := func(commands string) func(*Run) {
		return func(r *Run) {
			sending(commands)(r)
			r.Traced = time.Second
		}
	}
	for name, c := range map[string]struct {
		value string
		event inspect.EventKind
		run   func(*Run)
		want  []string
	}{
		"a count":               {"35", inspect.HandedOver, untraced, changing},
		"a short trace":         {"35", inspect.HandedOver, briefly("a 1 INCR"), changing},
		"a deletion in a trace": {"35", inspect.HandedOver, briefly("a 1 INCR; a 1 DEL"), []string{"changed its value at least"}},
		"released":              {"35", inspect.Released, untraced, normal},
		"acquired":              {"35", inspect.Taken, untraced, []string{"changed hands at least once", "!stop them"}},
		"a masked count":        {dialect.Mask("35"), inspect.HandedOver, untraced, changing},
		"no rising count":       {processID, inspect.HandedOver, untraced, normal},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			countsUp := c.value != processID
			l := s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Usual: usual, Age: young, CountsUp: countsUp})
			l.Owners[0].Token = c.value
			l.History = []inspect.Event{{Kind: c.event}, {Kind: inspect.HandedOver}}
			survey := surveyOf(s, 14*time.Second, asking("lock:a"), c.run)
			wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), c.want...)
		})
	}
}

func TestACountThatChangesFasterThanPollsIsNotCalledANewHolder(t *testing.T) {
	for value, want := range map[string]string{"35": "keeps changing its value", diagnosistest.Token: "changes holders quickly"} {
		s := diagnosistest.New()
		l := s.Add("lock:a", assessment{Age: young, CountsUp: value == "35"})
		l.Owners[0].Token = value
		l.Findings = []inspect.Finding{{ID: evidence.FindingHot}}
		view := Writer{Snapshot: &s.Snapshot, Named: true}
		wantIn(t, string(view.ExplainUnasked(newCase(l, s.Assess(l), now)).Sentence), want)
	}
}

func TestTheChangingProcessIDOfASessionIsNoCount(t *testing.T) {
	s := diagnosistest.New()
	l := s.Add("shop/advisory:7", assessment{Conclusion: inspect.SeemsHealthy, Demand: unwanted, Age: young, CountsUp: true})
	inPostgres(s, l)
	l.Owners[0].Token = "4211"
	l.History = []inspect.Event{{Kind: inspect.HandedOver}}
	survey := surveyOf(s, 14*time.Second, asking(l.ID.Key), untraced)
	wantIn(t, string(survey.writer().Explain(*survey.Asked).Sentence), "changed hands at least")
}
