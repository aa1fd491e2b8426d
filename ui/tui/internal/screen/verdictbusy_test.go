package screen_test

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/tui/internal/tuitest"
)

func TestALockWhoseCountChangesIsNotSaidToChangeHands(t *testing.T) {
	for countsUp, want := range map[bool]string{true: "keeps changing its value", false: "changes hands"} {
		l := tuitest.PlainLock("lock:a", "hhhhh", time.Hour)
		l.Owners[0].Token = "35"
		l.Findings = []inspect.Finding{{ID: evidence.FindingHot, Severity: inspect.Low}}
		s := tuitest.Fresh(5, *l)
		s.At = tuitest.Now
		sc := tuitest.ContextOf(&s, 80, 24)
		sc.CaseOf = func(l *inspect.Lock) (diagnosis.Case, bool) {
			c := diagnosis.Of(&s, l)
			c.Conclusion = inspect.SeemsHealthy
			c.CountsUp = countsUp
			return c, true
		}
		verdict := sc.Verdict(s.Locks[0])
		if !strings.Contains(string(verdict.Sentence), want) || verdict.IsBusy == countsUp {
			t.Errorf("want %q in: %s; IsBusy is %v", want, verdict.Sentence, verdict.IsBusy)
		}
	}
}
