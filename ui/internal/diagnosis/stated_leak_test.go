package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestTheReleaseOfALeakTakesNoLockThatIsStatedToLastLonger(t *testing.T) {
	for name, c := range map[string]struct {
		other    inspect.Statement
		isHeld   bool
		isByGlob bool
	}{
		"a longer limit":        {other: inspect.Statement{Glob: "lock:order:7", MaxHold: 2 * time.Hour}, isHeld: true},
		"any length":            {other: inspect.Statement{Glob: "lock:order:7", MaxHold: inspect.AnyLength}, isHeld: true},
		"a leader":              {other: inspect.Statement{Glob: "lock:order:7", Leaders: inspect.Known(1)}, isHeld: true},
		"a glob that overlaps":  {other: inspect.Statement{Glob: "*:7", MaxHold: time.Hour}, isHeld: true},
		"a lock that is free":   {other: inspect.Statement{Glob: "lock:order:7", MaxHold: time.Hour}},
		"a limit below the age": {other: inspect.Statement{Glob: "lock:order:7", MaxHold: time.Minute}, isHeld: true, isByGlob: true},
		"another group":         {other: inspect.Statement{Glob: "lock:backup", MaxHold: time.Hour}, isByGlob: true},
	} {
		for _, own := range []*inspect.Statement{nil, {Glob: "lock:order:*", MaxHold: 10 * time.Second}} {
			t.Run(name, func(t *testing.T) {
				s := diagnosistest.New()
				s.Statements = inspect.Statements{c.other}
				leak := assessment{Status: inspect.Status{Name: inspect.StatusLeak}, Conclusion: judge.SeemsFaulty}
				s.Add("lock:order:1", leak).Stated = own
				if c.isHeld {
					s.Add("lock:order:7", assessment{Conclusion: inspect.SeemsHealthy}).Stated = &c.other
				}
				survey := surveyOf(s, 14*time.Second)
				w := survey.writer()
				steps := flat(w.Explain(*survey.Problems[0]).Steps...)
				if c.isByGlob {
					wantIn(t, steps, "--if-held-for 1m --watch")
				} else {
					wantIn(t, steps, "by their keys", "dlock release lock:order:1 --token", "!--match")
				}

				w.SparesStated = true
				wantIn(t, flat(w.Explain(*survey.Problems[0]).Steps...), "--if-held-for 1m --watch")
			})
		}
	}
}
