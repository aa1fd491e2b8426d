package lockview

import (
	"fmt"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

func TestTheSummarySaysThatAFreeBusyLockIsBetweenTwoHolds(t *testing.T) {
	l := busyLock(0).WithTraceResult(inspect.TraceResult{At: tuitest.Now, Continuous: true})
	v := new(View)
	sc := show(v, snapshotAt(0, l), 120, 36)
	tuitest.LineWith(t, tableLines(v, sc), "FREE")
	got := new(infoPanel).heldBy(sc, l)
	if got != "is between two holds" {
		t.Error(got)
	}
}

func TestTheSummaryOfABusyLockHoldsStill(t *testing.T) {
	const rateIsKnown = 6
	v := new(View)
	h := new(screen.Handovers)
	for second := range 25 {
		s := snapshotAt(second, busyLock(second))
		s.Complete = true
		sc := show(v, s, 120, 36)
		sc.Now = s.At
		sc.Handovers = h
		v.UpdateHandovers(h, s.At)
		if second >= rateIsKnown {
			lines := v.summaryPanel(sc).lines(sc, 80, 10)
			tuitest.LineWith(t, lines[:1], "NO ALERTS")
			if len(lines) != 1 { // without a trace, its row says all that is known
				t.Fatal(lines)
			}
		}
	}
}

// busyLock is free every third second, and hot for four seconds out of eight.
func busyLock(second int) *inspect.Lock {
	l := heldLock("lock:a")
	l.HeldSince = after(second)
	l.Owners[0].Token = fmt.Sprintf("%s%02d", tuitest.PlainToken, second)
	if second%3 == 0 {
		l = endedLock("lock:a", second)
		l.History = []inspect.Event{{At: l.GoneAt, Kind: inspect.Released}}
	}
	l.Waiters = inspect.Maybe[int]{}
	if second%8 < 4 {
		l.Findings = []inspect.Finding{{ID: evidence.FindingHot, Severity: inspect.Low}}
	}
	return l
}

func panelAt(h *screen.Handovers, second int, l *inspect.Lock) []string {
	s := snapshotAt(second, l)
	s.Target = tuitest.Fresh(5).Target
	sc := tuitest.ContextOf(&s, 80, 24)
	sc.Now = s.At
	sc.Handovers = h
	h.Update(s.Locks, s.At)
	p := panelOf(sc, l)
	p.chart = nil
	return p.lines(sc, 80, 10)
}

func TestThePanelOfABusyLockHoldsStill(t *testing.T) {
	const rateIsKnown = 6
	h := new(screen.Handovers)
	for second := range 25 {
		lines := panelAt(h, second, busyLock(second))
		var labels []string
		for _, line := range lines[1:] {
			labels = append(labels, strings.Fields(line)[0])
		}
		if second >= rateIsKnown && strings.Join(labels, " ") != "holder waiters activity expires action" {
			t.Errorf("after %d s:\n%s", second, strings.Join(lines, "\n"))
		}
	}

	idle := proseOf(panelAt(h, 35, busyLock(21)))
	if strings.Contains(idle, "changes hands") || strings.Contains(idle, "next step") {
		t.Errorf("a lock that stays free is not busy, and has no next step: %s", idle)
	}
}

func TestABusyLockWithAQueueNeedsNoTraceBetweenTwoHolds(t *testing.T) {
	const rateIsKnown = 6
	h := new(screen.Handovers)
	for second := range 25 {
		l := busyLock(second)
		if l.State == inspect.Held {
			l.Waiters = inspect.Known(0)
		}
		shown := proseOf(panelAt(h, second, l))
		doubtsWaiters := strings.Contains(shown, "MONITOR") || strings.Contains(shown, "waiters unknown")
		if second >= rateIsKnown && (doubtsWaiters || !strings.Contains(shown, "No action needed.")) {
			t.Errorf("after %d s: %s", second, shown)
		}
	}
}

func TestABusyLockKeepsASeriousFinding(t *testing.T) {
	l := busyLock(1)
	l.Findings = append(l.Findings, inspect.Finding{
		ID: evidence.FindingLeftover, Severity: inspect.Medium, Text: "Another token.",
	})
	tuitest.LineWith(t, panelAt(new(screen.Handovers), 1, l)[:1], "Another token.")
}
