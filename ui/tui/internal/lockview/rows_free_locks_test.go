package lockview

import (
	"testing"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestARowThatOutlivesItsLockShowsTheNodesAsTheyAreNow(t *testing.T) {
	l := tuitest.LockOf("lock:reports:nightly", "fffff", inspect.Expired, 0)
	l.GoneAt = after(0)
	v := new(View)
	for second, c := range []struct {
		locks []*inspect.Lock
		up    int
		want  string
	}{{[]*inspect.Lock{&l}, 5, "○○○○○"}, {nil, 4, "○○○○✗"}, {nil, 5, "○○○○○"}} {
		s := snapshotAt(second, c.locks...)
		s.Target = tuitest.Fresh(c.up).Target
		tuitest.LineWith(t, tableLines(v, show(v, s, 80, 24)), c.want)
	}
}

func TestFreeRowsAreNotCountedAsHeld(t *testing.T) {
	locks := append(groupOfLocks("job", 100), endedLock("z:a", 0), endedLock("z:b", 0))
	v := new(View)
	show(v, snapshotAt(1, locks...), 80, 24)
	if len(v.Rows) != 102 || v.counts.Held != 100 {
		t.Errorf("%d rows, %d held", len(v.Rows), v.counts.Held)
	}
}
