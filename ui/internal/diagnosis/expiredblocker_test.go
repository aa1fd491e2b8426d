package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestALockKeepsItsRowWhenItsBlockingHoldExpires(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*trace.Hold)
		listed bool
	}{
		"a token":        {func(*trace.Hold) {}, true},
		"a constant":     {func(h *trace.Hold) { h.Constant = true }, false},
		"a release":      {func(h *trace.Hold) { h.Ending = trace.Released }, false},
		"a short hold":   {func(h *trace.Hold) { h.StartSeen = true }, false},
		"no retry":       {func(h *trace.Hold) { h.Refused.Last = h.Refused.First }, false},
		"they gave up":   {func(h *trace.Hold) { h.Refused.Last = h.Refused.First.Add(time.Second) }, false},
		"a long new one": {func(h *trace.Hold) { h.Start, h.StartSeen = h.End.Add(-time.Minute), true }, true},
	} {
		for _, nextAge := range []time.Duration{time.Second, 40 * time.Second} {
			acquired := now.Add(-nextAge)
			hold := trace.Hold{Start: acquired.Add(-8 * time.Second), End: acquired, Ending: trace.Expired}
			hold.Refused.Add(hold.Start, 0)
			hold.Refused.Add(hold.End, 0)
			c.change(&hold)

			s := diagnosistest.New()
			s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Age: inspect.Age{Earliest: acquired, Latest: acquired}})
			survey := surveyOf(s, 2*time.Minute, func(r *Run) {
				r.Samples = map[string]who.Lock{"lock:a": {Holds: []trace.Hold{hold}}}
			})
			if (len(survey.Suspects) == 1) != c.listed || survey.Count() > 0 {
				t.Fatalf("%s: %d suspects, %d problems", name, len(survey.Suspects), survey.Count())
			}
			for _, suspect := range survey.Suspects {
				w := survey.writer()
				w.Named = true
				if suspect.Note() != noteExpired || w.Explain(*suspect).hasRelease() {
					t.Errorf("%s: %q, %s", name, suspect.Note(), flat(w.Explain(*suspect).Steps...))
				}
			}
		}
	}
}
