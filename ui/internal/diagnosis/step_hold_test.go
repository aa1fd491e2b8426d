package diagnosis

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func stepsOfNamed(a assessment, change func(*inspect.Lock)) []Step {
	s := diagnosistest.New()
	change(s.Add("lock:a", a))
	named := surveyOf(s, 14*time.Second, asking("lock:a"))
	return named.writer().Explain(*named.Cause).Steps
}

func TestALockThatItsWaitersRenewGetsAReleaseUnlessItChangesHands(t *testing.T) {
	lately, earlier := now.Add(-2*time.Second), now.Add(-time.Minute)
	for name, c := range map[string]struct {
		hold        inspect.TracedHold
		wantRelease bool
	}{
		"held before the trace": {inspect.TracedHold{Start: lately}, true},
		"acquired long ago":     {inspect.TracedHold{Addr: "10.0.0.1:5000", Start: earlier, StartSeen: true}, true},
		"just acquired":         {inspect.TracedHold{Addr: "10.0.0.1:5000", Start: lately, StartSeen: true}, false},
		"just released":         {inspect.TracedHold{Start: earlier, End: lately, Ending: trace.Released}, false},
	} {
		steps := stepsOfNamed(assessment{Demand: wanted, Holder: renewedByWaiters, Age: restarted}, func(l *inspect.Lock) {
			withForeignRenewal(l)
			l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{c.hold}}
		})
		wantIn(t, flat(steps...), "Compare the token.")
		if slices.ContainsFunc(steps, func(s Step) bool { return s.Kind == StepRelease }) != c.wantRelease {
			t.Errorf("%s: %s", name, flat(steps...))
		}
	}
}

func TestAdviceNamesNoHolderThatIsOnlyAPrefix(t *testing.T) {
	for prefix, want := range map[string]string{"redis:": "its holder", "redis-": "its holder", "web-3:": "web-3", "api.internal:": "api.internal"} {
		steps := stepsOfNamed(assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned}, func(l *inspect.Lock) {
			token := prefix + diagnosistest.Token
			l.Owners[0].Name, l.Owners[0].Token, l.Copies[0].Token = prefix[:len(prefix)-1], token, token
		})
		wantIn(t, flat(steps...), "Check that "+want+" is not running.")
	}
}

func TestASlowRenewalGetsARunThatNamesItsHolder(t *testing.T) {
	for name, c := range map[string]struct {
		period time.Duration
		change func(*Run)
		want   string
	}{
		"slow":         {20 * time.Second, func(*Run) {}, "dlock why lock:a --for 25s"},
		"often enough": {5 * time.Second, func(*Run) {}, "!--for"},
		"no trace":     {20 * time.Second, untraced, "!--for"},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			l := s.Add("lock:a", assessment{Status: blocking, Conclusion: inspect.SeemsHung, Holder: renews, Age: longAgo})
			l.RenewalPeriod = c.period
			survey := surveyOf(s, 14*time.Second, asking("lock:a"), c.change)
			wantIn(t, flat(survey.writer().Explain(*survey.Asked).Steps...), c.want, "making progress", "!dlock release")
		})
	}
}
