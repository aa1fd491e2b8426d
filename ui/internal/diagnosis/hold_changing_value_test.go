package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAChangedValueIsNoReleaseWithoutADeletion(t *testing.T) {
	const run = 14 * time.Second
	stays := []string{"no client was seen to delete it", "its holder is not running", "!healthy", "!usually"}
	healthy := []string{"no new hold was seen"}
	overwritten := []string{"not seen to expire", "shared marker", "with NX", "!healthy", "!--force"}
	for name, c := range map[string]struct {
		commands string
		traced   time.Duration
		event    inspect.EventKind
		want     []string
	}{
		"INCR":              {"a 5 INCR; a 5 EXPIRE", run, inspect.HandedOver, stays},
		"GETSET":            {"a 5 GETSET script", run, inspect.HandedOver, stays},
		"INCR and PTTL":     {"a 5 INCR script; a 5 PTTL script", run, inspect.HandedOver, stays},
		"SETNX first":       {"a 5 SETNX; a 5 GETSET; a 5 EXPIRE", run, inspect.HandedOver, stays},
		"SETNX and DEL":     {"a 5 SETNX; a 5 GETSET; a 2 DEL", run, inspect.HandedOver, healthy},
		"a rate limiter":    {"a 50 INCR; a 2 EXPIRE", run, inspect.Ended, []string{"was free", "!--force"}},
		"deleted":           {"a 5 INCR; b 1 DEL", run, inspect.HandedOver, healthy},
		"a semaphore":       {"a 5 INCR; a 5 DECR", run, inspect.HandedOver, healthy},
		"a missed deletion": {"a 5 INCR", run, inspect.Released, healthy},
		"SET":               {"a 5 SET; b 5 SET", run, inspect.HandedOver, overwritten},
		"SETEX and GET":     {"a 5 SETEX; a 5 GET; b 5 SETEX", run, inspect.HandedOver, overwritten},
		"SET and DEL":       {"a 5 SET; a 5 DEL script", run, inspect.HandedOver, healthy},
		"SET after expiry":  {"a 5 SET; b 5 SET", run, inspect.Ended, []string{"!overwrite"}},
		"a short trace":     {"a 5 INCR", time.Second, inspect.HandedOver, []string{"traced for only"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			l := s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Usual: usual, Age: young})
			l.History = []inspect.Event{{Kind: c.event}, {Kind: inspect.HandedOver}}
			survey := surveyOf(s, run, asking("lock:a"), sending(c.commands), func(r *Run) { r.Traced = c.traced })
			wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), c.want...)
		})
	}
}

func TestATracedIncrementIsAChangeThatPollingNeedNotSee(t *testing.T) {
	for commands, want := range map[string][]string{
		"a 14 INCR":   {"keeps changing", "possibly (1 host keeps polling", "!--token"},
		"a 1 INCR":    {"!keeps changing"},
		"a 14 GETSET": {"!keeps changing"},
	} {
		s := diagnosistest.New()
		s.Add("lock:a", assessment{Demand: unwanted})
		survey := surveyOf(s, 14*time.Second, asking("lock:a"), sending(commands))
		wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), want...)
	}
}

func TestAChangingNumberThatIsFoundByNameIsNotCalledHealthy(t *testing.T) {
	for name, c := range map[string]struct {
		value        string
		acquisitions int
		want         []string
	}{
		"a number": {"35", 0, []string{"not seen to be free", "dlock why lock:order:4", "!healthy"}},
		"acquired": {"35", 9, []string{"changed hands 9 times"}},
		"a token":  {diagnosistest.Token, 0, []string{"no new hold was seen"}},
	} {
		t.Run(name, func(t *testing.T) {
			healthy := assessment{Conclusion: inspect.SeemsHealthy, Usual: usual, Age: young}
			survey := surveyByName(healthy, func(s *scene, _ *Run) {
				l := s.Locks[1]
				l.Owners[0].Token = c.value
				l.History = []inspect.Event{{Kind: inspect.HandedOver}}
				l.TraceResult = &inspect.TraceResult{At: now, Acquisitions: c.acquisitions}
			})
			wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), c.want...)
		})
	}
}

func TestRefusedAttemptsAndAMissedReleaseAreNoOverwrites(t *testing.T) {
	for handovers, want := range map[int]string{1: "no new hold was seen", 5: "overwrite each other"} {
		s := diagnosistest.New()
		l := s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Usual: usual, Age: young, Demand: wanted})
		for range handovers {
			l.History = append(l.History, inspect.Event{Kind: inspect.HandedOver})
		}
		survey := surveyOf(s, 14*time.Second, asking("lock:a"), sending("a 50 SET; b 50 SET"))
		wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), want)
	}
}

func TestALockThatKeepsExpiringIsNotOverwritten(t *testing.T) {
	s := diagnosistest.New()
	l := s.Add("lock:a", assessment{Age: young})
	l.History = []inspect.Event{{Kind: inspect.HandedOver, At: now}}
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: trace.Expired, End: now.Add(-10 * time.Second)}}}
	survey := surveyOf(s, 14*time.Second, asking("lock:a"), sending("a 50 SET; b 50 SET"))
	wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), "!overwrite", "!not seen to expire")
}

func TestAHolderIsNamedOnlyIfRefusedClientsDoNotWrite(t *testing.T) {
	for commands, want := range map[string]string{"a 5 SET": "web-1", "a 5 GETSET": "!web-1"} {
		s := diagnosistest.New()
		l := s.Add("lock:a", assessment{Age: young})
		l.Owners[0].Name = "web-1"
		l.History = []inspect.Event{{Kind: inspect.HandedOver}}
		survey := surveyOf(s, 14*time.Second, asking("lock:a"), sending(commands))
		wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), "keeps changing", want)
	}
}

func TestAPossibleLockThatWaitersIncrementHasANextStep(t *testing.T) {
	const key = "lock:order:4"
	untraced := func(r *Run) { r.Traced = 0 }
	byName := func(r *Run) { r.Literal = surveyOf(diagnosistest.New(), time.Second); r.Literal.Asked = new(Case) }
	for name, c := range map[string]struct {
		run   func(*Run)
		event inspect.EventKind
		want  []string
	}{
		"by its key":         {sending("a 5 INCRBY"), inspect.HandedOver, []string{"may be a counter", "its holder is not running"}},
		"by its name":        {byName, inspect.HandedOver, []string{"dlock why " + key, "!dlock release"}},
		"without a trace":    {untraced, inspect.HandedOver, []string{"stop them, and repeat this", "!dlock release"}},
		"deleted":            {sending("a 5 INCRBY; a 2 DEL"), inspect.HandedOver, []string{"!If work is stuck"}},
		"released, by name":  {byName, inspect.Released, []string{"!dlock why"}},
		"released, untraced": {untraced, inspect.Released, []string{"!If work is stuck"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			l := s.Add(key, assessment{Conclusion: inspect.SeemsHealthy, Age: young})
			l.Flags = possibleLock
			l.Owners[0].Token = "35"
			l.History = []inspect.Event{{Kind: c.event}, {Kind: inspect.HandedOver}}
			survey := surveyOf(s, 14*time.Second, asking(key), c.run)
			survey.Stored = &Stored{Type: "string", key: key}
			wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), c.want...)
		})
	}
}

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
