package screen_test

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/tui/internal/tuitest"
)

func TestALockWhoseCountChangesIsNotSaidToChangeHands(t *testing.T) {
	for value, want := range map[string]string{
		"35":           "keeps changing its value",
		"1772421600":   "changes holders",
		tuitest.TokenA: "changes holders",
	} {
		l := tuitest.PlainLock("lock:a", "h", time.Hour)
		l.Owners[0].Token = value
		l.Findings = []inspect.Finding{{ID: evidence.FindingHot, Severity: inspect.Low}}
		s := tuitest.Fresh(1, *l)
		s.At = tuitest.Now
		verdict := tuitest.ContextOf(&s, 80, 24).Verdict(s.Locks[0])
		if !strings.Contains(string(verdict.Sentence), want) {
			t.Errorf("%s: want %q in: %s", value, want, verdict.Sentence)
		}
	}
}
