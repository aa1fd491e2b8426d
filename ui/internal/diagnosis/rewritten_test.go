package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAChangedValueIsNoReleaseWithoutADeletion(t *testing.T) {
	const run = 14 * time.Second
	stays := []string{"no client was seen to delete it", "its holder is not running", "!healthy", "!usually"}
	healthy := []string{"looks healthy"}
	for name, c := range map[string]struct {
		commands string
		traced   time.Duration
		event    inspect.EventKind
		want     []string
	}{
		"INCR":              {"a 5 INCR; a 5 EXPIRE", run, inspect.HandedOver, stays},
		"GETSET":            {"a 5 GETSET script", run, inspect.HandedOver, stays},
		"INCR and PTTL":     {"a 5 INCR script; a 5 PTTL script", run, inspect.HandedOver, stays},
		"a rate limiter":    {"a 50 INCR; a 2 EXPIRE", run, inspect.Ended, []string{"was free", "!--force"}},
		"deleted":           {"a 5 INCR; b 1 DEL", run, inspect.HandedOver, healthy},
		"a semaphore":       {"a 5 INCR; a 5 DECR", run, inspect.HandedOver, healthy},
		"a missed deletion": {"a 5 INCR", run, inspect.Released, healthy},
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
