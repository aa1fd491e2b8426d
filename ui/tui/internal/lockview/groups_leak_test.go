package lockview

import (
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/tui/internal/tuitest"
)

func TestOnlyALargeLeakIsOneRow(t *testing.T) {
	for leaked, ownRows := range map[int]int{handful: handful, handful + 1: 0, 300: 0} {
		v := new(View)
		var rows []string
		for second := range 11 {
			rows = showOrders(v, second, 2, deadOrders(leaked, evidence.FindingLeak)...)
		}
		if countDeadOrders(rows) != ownRows || ownRows == 0 && v.groupAt(0).held != leaked {
			t.Errorf("a leak of %d: %s", leaked, rows)
		}
	}
}

func TestALargeLeakHasOneRowInAGroupWithLongHolds(t *testing.T) {
	awaited := withWaiters("order:7", 2)
	locks := slices.Concat(deadOrders(12, evidence.FindingLeak), []*inspect.Lock{awaited, heldLock("order:8")})
	v := new(View)
	sc := show(v, snapshotAt(0, locks...), 120, 36)
	got := strings.Join(rowNames(v), " ")
	if got != "order:* order:7 order:8" {
		t.Error(got)
	}
	shown := slices.Concat(sc.Header(), v.Render(sc))
	for _, want := range []string{"1 LEAK", "12 locks", "is leaking", "enter: open"} {
		tuitest.LineWith(t, shown, want)
	}

	show(v, snapshotAt(1, locks[:5]...), 120, 36)
	if len(v.Rows) != 1 {
		t.Errorf("while it is being released: %s", rowNames(v))
	}
}
