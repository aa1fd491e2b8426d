package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func pastItsLimit(holder inspect.Liveness) (*scene, *inspect.Lock) {
	s := diagnosistest.New()
	l := s.Add("lock:a", assessment{
		Status: inspect.Status{Name: inspect.StatusOverdue}, Conclusion: inspect.SeemsStuck,
		Standing: inspect.PastLimit, Age: longAgo, Holder: holder,
	})
	l.Stated = &inspect.Statement{Glob: "lock:a", MaxHold: time.Minute}
	return s, l
}

func TestAPassedLimitIsSaidBeforeTheVerdict(t *testing.T) {
	s, _ := pastItsLimit(inspect.Liveness{})
	s.Add("lock:b", stuckAssessment)
	for key, want := range map[string]string{"lock:a": "lock:a is held past its stated limit of 1m.", "lock:b": "!lock:b"} {
		survey := surveyOf(s, 0, asking(key))
		wantIn(t, string(survey.FirstFact(survey.writer())), want, "!release", "!abandoned")
	}
}

var stuckAssessment = assessment{Status: mayBlock, Conclusion: inspect.SeemsStuck, Age: longAgo}

func TestOnlyAKnownLackOfRenewalsSettlesAPassedLimit(t *testing.T) {
	for name, c := range map[string]struct {
		holder inspect.Liveness
		idle   time.Duration
		want   bool
	}{
		"untouched":       {inspect.Liveness{Renewal: inspect.RenewalAbsent}, time.Hour, true},
		"just used":       {inspect.Liveness{Renewal: inspect.RenewalAbsent}, time.Second, false},
		"may still renew": {inspect.Liveness{}, time.Minute, false},
	} {
		s, l := pastItsLimit(c.holder)
		l.Idle = evidence.Known(c.idle)
		if surveyOf(s, shortest, asking("lock:a")).IsSettled() != c.want {
			t.Errorf("%s: want settled %v", name, c.want)
		}
	}
}
