package lockview

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestNodesAndWaitersGetRoomBeforeTheCounts(t *testing.T) {
	l := tuitest.PlainLock("lock:inventory:sku:55-0192", "hhhhh", time.Minute)
	l.Owners[0].Name = "checkout-work-10"
	l.Waiters = inspect.Known(2)
	s := snapshotAt(0, l)
	s.Target = tuitest.Fresh(5).Target
	for w := 80; w <= 200; w++ {
		for _, waiters := range []usage{inFewRows, inMostRows} {
			v := new(View)
			sc := show(v, s, w, 36)
			v.seen.use[waitersColumn] = waiters
			v.seen.use[refusedColumn] = inMostRows
			head := tableLines(v, sc)[0]
			hasCounts := strings.Contains(head, "REFUSED")
			lacksNodes := w >= 120 && w < 160 && !strings.Contains(head, "n1 n2 n3 n4 n5")
			if lacksNodes || hasCounts && !strings.Contains(head, "WAITERS") {
				t.Errorf("in %d columns: %s", w, head)
			}
		}
	}
}

func TestANameIsWholeWhileItsRowHasRoom(t *testing.T) {
	held := tuitest.PlainLock("lock:inventory:sku:55-0192", "hhhhh", time.Minute)
	held.Owners[0].Name = "worker-3"
	free := tuitest.PlainLock("lock:mail:digest:tue", "hhhhh", time.Minute)
	free.Owners[0].Name = "worker-7"
	free.Owners[0].Votes = nil
	free.State = inspect.Expired
	s := snapshotAt(0, held, free)
	free.GoneAt = s.At.Add(-2 * time.Second)
	s.Target = tuitest.Fresh(5).Target
	v := new(View)
	sc := show(v, s, 80, 24)
	sc.Now = s.At
	lines := tableLines(v, sc)
	row := tuitest.LineWith(t, lines, "last: worker-7, 2s ago")
	if []rune(row)[strings.Index(lines[0], "VOTES")] != '◇' {
		t.Errorf("the name has moved the later columns:\n%s", strings.Join(lines, "\n"))
	}

	held.Owners[0].Name = "billing-worker-7f9c6d5b8-x2k4q.production.internal"
	s = snapshotAt(0, held)
	s.Target = tuitest.Fresh(1).Target
	v = new(View)
	tuitest.LineWith(t, tableLines(v, show(v, s, 158, 36)), held.Owners[0].Name)
}

func TestTheSelectedLockHasOneLane(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {120, 36}, {120, 60}, {200, 50}} {
		v := new(View)
		s := snapshotAt(0, heldLock("lock:a"))
		s.Target = tuitest.Fresh(1).Target
		sc := show(v, s, size[0], size[1])
		v.MovedAt = s.At
		view := strings.Join(v.Render(sc), "\n")
		if !strings.Contains(view, "─ Holds ") || strings.Contains(view, " holds  ") || strings.Contains(view, "Holders of") {
			t.Error(view)
		}
	}
}

func TestTheBarGoesBeforeANameIsShortened(t *testing.T) {
	for _, holder := range []string{"worker-1", "checkout-worker-10"} {
		for length := 1; length < 50; length++ {
			name := strings.Repeat("k", length)
			l := tuitest.PlainLock("lock:"+name, "hhhhh", time.Minute)
			l.Owners[0].Name = holder
			s := snapshotAt(0, l)
			s.Target = tuitest.Fresh(5).Target
			v := new(View)
			row := tableLines(v, show(v, s, 80, 24))[1]
			isWhole := strings.Contains(row, name) && strings.Contains(row, holder)
			hasBar := strings.Contains(row, "━")
			if hasBar && !isWhole || length == 1 && !hasBar {
				t.Error(row)
			}
		}
	}
}

func TestANarrowTableKeepsThePrefixBeforeItNamesTheNodes(t *testing.T) {
	s := snapshotAt(0, tuitest.PlainLock("lock:order:10", "hhhhh", time.Minute))
	s.Target = tuitest.Fresh(5).Target
	v := new(View)
	tuitest.LineWith(t, tableLines(v, show(v, s, 80, 24)), "lock:order:10")
}

func TestAWideTableKeepsItsBarsBesideTheHoldersOfASplitLock(t *testing.T) {
	split := tuitest.LockOf("lock:split", "hhooo", inspect.Split, time.Minute)
	split.Owners = []inspect.Owner{
		{Name: "worker-a", Token: "a", Votes: []string{"n1", "n2"}},
		{Name: "worker-b", Token: "b", Votes: []string{"n3", "n4"}},
		{Name: "worker-c", Token: "c", Votes: []string{"n5"}},
	}
	traced := tuitest.PlainLock("lock:job:1", "hhhhh", time.Minute).WithTraceResult(inspect.TraceResult{
		At:      tuitest.Now,
		Waiters: []inspect.TracedClient{{Addr: "127.0.0.20:4000", Certain: true, Count: 1, At: tuitest.Now}},
	})
	traced.Refused = 300
	s := snapshotAt(0, traced, &split)
	s.Target = tuitest.Fresh(5).Target
	v := new(View)
	lines := tableLines(v, show(v, s, 120, 36))
	tuitest.LineWith(t, lines, "worker-a + worker-b +1")
	tuitest.LineWith(t, lines, "━")
}

func TestALongKeyTakesNothingFromTheHoldersOrTheColumns(t *testing.T) {
	const holder = "checkout-worker-10:4711"
	locks := groupOfLocks("lock:order", 3)
	locks[0].Owners[0].Name = holder
	long := heldLock("lock:schedule:" + strings.Repeat("9f", 30))
	for _, w := range []int{80, 100, 120, 200} {
		v := new(View)
		without := tableLines(v, show(v, snapshotAt(0, locks...), w, 36))
		v = new(View)
		with := tableLines(v, show(v, snapshotAt(0, append(locks, long)...), w, 36))
		tuitest.LineWith(t, with, holder)
		if !slices.Equal(strings.Fields(with[0]), strings.Fields(without[0])) {
			t.Errorf("in %d columns:\n%s\n%s", w, without[0], with[0])
		}
	}
}

func TestAWideTableAlwaysHasWaiters(t *testing.T) {
	for w, want := range map[int]bool{80: false, 100: true, 120: true} {
		v := new(View)
		head := tableLines(v, show(v, snapshotAt(0, heldLock("lock:a")), w, 36))[0]
		if strings.Contains(head, "WAITERS") != want {
			t.Errorf("in %d columns: %s", w, head)
		}
	}
}

func TestAUUIDInANameIsAsShortAsAToken(t *testing.T) {
	l := heldLock("lock:a")
	l.Owners[0].Name = "ledger-5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	v := new(View)
	tuitest.LineWith(t, tableLines(v, show(v, snapshotAt(0, l), 80, 24)), "ledger-5d02…e8aa ")
}
