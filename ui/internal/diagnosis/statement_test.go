package diagnosis

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestOnlyAHoldWithinItsLimitIsCalledNormal(t *testing.T) {
	began := now.Add(-5 * time.Minute)
	age := inspect.Age{Earliest: began, Latest: began}
	stopped := inspect.Liveness{Renewal: inspect.RenewalStopped, Period: time.Second, Quiet: time.Minute}
	for name, c := range map[string]struct {
		assessment
		isNormal, isSuspect bool
	}{
		"within it": {assessment{Standing: inspect.WithinLimit, Age: age, Demand: unwanted}, true, false},
		"with waiters": {
			assessment{Standing: inspect.WithinLimit, Age: age, Demand: wanted, Conclusion: inspect.SeemsSuspect}, true, true,
		},
		"no more renewals": {
			assessment{Standing: inspect.WithinLimit, Age: age, Holder: stopped, Conclusion: inspect.SeemsSuspect}, false, true,
		},
		"an unknown age": {assessment{Standing: inspect.AgeUnknown, Age: longAgo, Demand: unwanted}, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			scene := diagnosistest.New()
			scene.Add("lock:backup", c.assessment).Stated = &inspect.Statement{Glob: "lock:backup", MaxHold: time.Hour}
			if got := len(surveyOf(scene, 14*time.Second).Suspects) > 0; got != c.isSuspect {
				t.Errorf("it is a suspect: %v", got)
			}

			s := surveyOf(scene, 14*time.Second, asking("lock:backup"))
			steps := s.writer().Explain(*s.Asked).Steps
			last := flat(steps[len(steps)-1])
			wantIn(t, last, "dlock release lock:backup")
			if c.isNormal {
				wantIn(t, flat(steps[0]), "Its age is normal", "!dlock release")
				wantIn(t, last, "only if its holder is known to be dead")
			} else {
				wantIn(t, flat(steps...), "!normal")
			}
		})
	}
}

func TestAnEstimatedAgeIsNotCalledUnknown(t *testing.T) {
	scene := diagnosistest.New()
	a := assessment{Standing: inspect.AgeUnknown, Age: inspect.Age{Estimated: diagnosistest.Now.Add(-20 * time.Minute)}}
	scene.Add("lock:backup", a).Stated = &inspect.Statement{Glob: "lock:backup", MaxHold: time.Hour}
	s := surveyOf(scene, 14*time.Second, asking("lock:backup"))
	wantIn(t, string(s.Asked.Note()), "age estimated")
	wantIn(t, string(s.writer().Explain(*s.Asked).Sentence), "only an estimate", "!unknown")
}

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

func TestTheReleaseOfALeakTakesNoLockThatAMaskedStatementMayCover(t *testing.T) {
	for scope, want := range map[string][]string{
		"lock:order:*":    {"State its real glob", "!--match"},
		"lock:*":          {"State its real glob", "!--match"},
		"lock:order:eu:*": {"by their keys", "!masked", "!--match"},
		"lock:export:*":   {"--if-held-for 1m --watch", "!masked"},
	} {
		s := diagnosistest.New()
		s.MaskedScopes = []string{scope}
		leak := assessment{Status: inspect.Status{Name: inspect.StatusLeak}, Conclusion: judge.SeemsFaulty}
		s.Add("lock:order:1", leak).MayBeStated = dialect.GlobMatches(scope, "lock:order:1")
		survey := surveyOf(s, 14*time.Second)
		wantIn(t, flat(survey.writer().Explain(*survey.Problems[0]).Steps...), want...)

		w := survey.writer()
		w.SparesStated = true
		short := string(w.Explain(*survey.Problems[0]).Steps[0].Short)
		if strings.Contains(short, "real glob") != survey.Problems[0].Lock.MayBeStated {
			t.Errorf("under %s, the view advises %q", scope, short)
		}
	}
}
