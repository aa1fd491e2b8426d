package lockview

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/tui/internal/tuitest"
)

func TestThePanelOfARisingCountHasNoHoldTime(t *testing.T) {
	l := tuitest.PlainLock("lock:a", "hhhhh", time.Hour)
	l.Owners[0].Token = "35"
	l.Findings = []inspect.Finding{{ID: evidence.FindingHot, Severity: inspect.Low}}
	s := tuitest.Fresh(5, *l)
	s.At = tuitest.Now
	sc := tuitest.ContextOf(&s, 120, 36)
	sc.CaseOf = func(l *inspect.Lock) (diagnosis.Case, bool) {
		c := diagnosis.Of(&s, l)
		c.CountsUp = true
		return c, true
	}
	panel := fmt.Sprint(briefOf(sc, s.Locks[0], sc.Verdict(s.Locks[0])))
	if !strings.Contains(panel, "keeps changing its value") || strings.Contains(panel, "hold time") {
		t.Error(panel)
	}
}
