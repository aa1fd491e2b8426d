package lockview

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/tuitest"
)

func TestAClientThatWasJustRefusedMayStillRetry(t *testing.T) {
	for age, want := range map[time.Duration]string{time.Second: "?", time.Minute: "gave up"} {
		l := heldLock("lock:a").WithTraceResult(inspect.TraceResult{Continuous: true})
		l.Refused = 1
		l.HeldSince = tuitest.Ago(age)
		_, cell := waitersCell(show(new(View), snapshotAt(0, l), 120, 36), l, 11)
		if string(cell) != want {
			t.Errorf("after %s: %q, want %q", age, cell, want)
		}
	}
}

func TestEachQueuedWaiterHasAMark(t *testing.T) {
	for _, c := range []struct {
		waiters, width int
		waited         time.Duration
		want           string
	}{
		{1, 7, 0, "▮      "},
		{7, 7, 0, "▮▮▮▮▮▮▮"},
		{14, 7, 0, "14▮▮▮▮▮"},
		{3, 7, 9 * time.Second, "▮▮▮  9s"},
		{8, 7, 45 * time.Second, "8▮▮ 45s"},
		{8, 11, 45 * time.Second, "8▮▮▮▮▮▮ 45s"},
		{120, 7, 45 * time.Second, "120 45s"},
		{14, 7, 62 * time.Minute, "14▮▮▮▮▮"}, // the length matters more than the wait
		{0, 7, 0, "none   "},
	} {
		l := heldLock("lock:a")
		l.Waiters = inspect.Known(c.waiters)
		if c.waited > 0 {
			l.WaiterList = []dialect.Waiter{{Since: tuitest.Ago(c.waited)}}
		}
		s := snapshotAt(0, l)
		got := draw.NewLine(c.width)
		drawWaiters(tuitest.ContextOf(&s, 80, 24), got, row{lock: l}, c.width, content{})
		if got.String() != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
