package lockview

import (
	"testing"

	"dlock/inspect"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

func TestTheSummarySaysThatAFreeBusyLockIsBetweenTwoHolds(t *testing.T) {
	l := busyLock(0).WithHeard(inspect.Heard{At: tuitest.Now, Continuous: true})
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
		v.NoteHandovers(h, s.At)
		if second >= rateIsKnown {
			lines := v.summaryPanel(sc).lines(sc, 80, 10)
			tuitest.LineWith(t, lines[:1], "NO ALERTS")
			if len(lines) != 2 { // without a trace, its row says all that is known
				t.Fatal(lines)
			}
		}
	}
}
