package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func addNoExpiryProblem(s *diagnosistest.Scene, key string) *inspect.Lock {
	noTTL := inspect.Status{Name: inspect.StatusNoExpiry}
	l := s.Add(key, assessment{Status: noTTL, Hold: noTTL, Conclusion: inspect.SeemsStuck, Demand: unwanted})
	l.Expiry = inspect.Expiry{Never: true}
	l.Owners[0].Expiry = l.Expiry
	l.Copies[0].Expiry = l.Expiry
	return l
}

func TestABareWhyOffersTheReleaseOnlyOfItsOneProblemThatIsSurelyALock(t *testing.T) {
	for name, c := range map[string]struct {
		key    string
		change func(*diagnosistest.Scene, *inspect.Lock)
		want   bool
	}{
		"a lock":          {key: "lock:report", want: true},
		"a name of data":  {key: "session:abc"},
		"a possible lock": {key: "lock:report", change: func(_ *diagnosistest.Scene, l *inspect.Lock) { l.Flags = []inspect.Flag{inspect.Perhaps} }},
		"a record": {key: "lock:jane", change: func(_ *diagnosistest.Scene, l *inspect.Lock) {
			l.Owners[0].Token = `{"reason":"requested","at":"2026-01-24T19:14:31+00:00"}`
			l.Copies[0].Token = l.Owners[0].Token
		}},
		"a record with an owner": {key: "lock:doc:7", change: func(_ *diagnosistest.Scene, l *inspect.Lock) {
			l.Owners[0].Token = `{"owner":"jane","title":"Q3 report"}`
			l.Owners[0].Name = "jane"
			l.Copies[0].Token = l.Owners[0].Token
		}},
		"two problems": {key: "lock:report", change: func(s *diagnosistest.Scene, _ *inspect.Lock) { addNoExpiryProblem(s, "lock:backup") }},
	} {
		s := diagnosistest.New()
		l := addNoExpiryProblem(s, c.key)
		if c.change != nil {
			c.change(s, l)
		}
		survey := surveyOf(s, 14*time.Second)
		for _, problem := range survey.Problems {
			answer := survey.writer().Explain(*problem)
			if answer.hasRelease() != c.want {
				t.Errorf("%s: %+v", name, answer.Steps)
			}
		}
		if c.want && len(survey.Problems) != 1 {
			t.Errorf("%s: the problems are %q", name, keysOf(survey.Problems))
		}
	}
}
