package lockview

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestAClientThatWasJustRefusedMayStillRetry(t *testing.T) {
	for age, want := range map[time.Duration]string{time.Second: "?", time.Minute: "gave up"} {
		l := heldLock("lock:a").WithHeard(inspect.Heard{Continuous: true})
		l.Refused = 1
		l.HeldSince = tuitest.Ago(age)
		_, cell := waitersCell(show(new(View), snapshotAt(0, l), 120, 36), l, 11)
		if string(cell) != want {
			t.Errorf("after %s: %q, want %q", age, cell, want)
		}
	}
}
