package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAQueueGetsTimeToDrainAfterABlockingHold(t *testing.T) {
	for ago, want := range map[time.Duration]string{
		time.Second: "Wait for the queue to drain",
		time.Hour:   "A release does not help",
	} {
		s := diagnosistest.New()
		acquired := s.At.Add(-time.Second)
		l := s.Add("lock:a", assessment{
			Conclusion: inspect.SeemsSuspect,
			Demand:     wanted,
			Age:        inspect.Age{Earliest: acquired, Latest: acquired},
		})
		reason := &inspect.Reason{Cause: inspect.CauseBlocking}
		l.History = []inspect.Event{{At: s.At.Add(-ago), Kind: inspect.AlarmEnded, Reason: reason}}
		survey := surveyOf(s, 14*time.Second, asking("lock:a"))
		wantIn(t, flat(survey.writer().Explain(*survey.Asked).Steps...), want)
	}
}
