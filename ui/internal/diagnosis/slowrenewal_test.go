package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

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
