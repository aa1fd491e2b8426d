package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestOnlyALockWithAKnownHoldIsSaidToBeAcquired(t *testing.T) {
	const key = "SEMAPHORE:reindex:1:GRABBED"
	const unacquired = "no client was seen to acquire it"
	for name, c := range map[string]struct {
		change       func(*inspect.Lock)
		acquisitions int
		hasHold      bool
	}{
		"no hold":           {change: func(*inspect.Lock) {}},
		"a last owner":      {change: func(l *inspect.Lock) { l.Owners = []inspect.Owner{{Token: "a"}} }, hasHold: true},
		"an acquisition":    {change: func(*inspect.Lock) {}, acquisitions: 1, hasHold: true},
		"an early release":  {change: func(l *inspect.Lock) { l.History = []inspect.Event{{Kind: inspect.Released}} }, hasHold: true},
		"a recent acquirer": {change: func(l *inspect.Lock) { l.Heard = &inspect.Heard{Acquisitions: 1} }, hasHold: true},
		"an early traced hold": {
			change: func(l *inspect.Lock) {
				l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: trace.Released}}}
			},
			hasHold: true,
		},
	} {
		for conclusion, ofKnownHold := range map[judge.Conclusion]string{
			inspect.SeemsHealthy: "refused",
			inspect.SeemsSuspect: "changes hands",
		} {
			t.Run(name, func(t *testing.T) {
				s := diagnosistest.New()
				l := s.Add(key, assessment{Conclusion: conclusion, Usual: usual, Demand: wanted})
				l.State = inspect.Expired
				l.Owners = nil
				c.change(l)
				survey := surveyOf(s, 14*time.Second, asking(key), func(r *Run) {
					r.Samples = map[string]who.Lock{key: {FailedAttempts: 4, Acquisitions: c.acquisitions}}
				})
				want := []string{unacquired, "!" + ofKnownHold}
				if c.hasHold {
					want = []string{ofKnownHold, "!" + unacquired}
				}
				wantIn(t, string(survey.writer().Explain(*survey.Asked).Sentence), want...)
			})
		}
	}
}
