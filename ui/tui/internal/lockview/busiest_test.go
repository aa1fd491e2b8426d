package lockview

import (
	"testing"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestTheSummaryDoesNotCallALockFreeWhoseRowSaysHeld(t *testing.T) {
	l := busyLock(0).WithHeard(inspect.Heard{At: tuitest.Now, Continuous: true})
	v := new(View)
	sc := show(v, snapshotAt(0, l), 120, 36)
	tuitest.LineWith(t, tableLines(v, sc), "HELD")
	got := new(infoPanel).heldBy(sc, l)
	if got != "is between two holds" {
		t.Error(got)
	}
}
