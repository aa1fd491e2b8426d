package lockview

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/fn"
)

// showOrders shows a group in which two locks end and two begin each second, and returns the names of the rows.
func showOrders(v *View, second, held int, others ...*inspect.Lock) []string {
	orders := groupOfLocks("order", 200)[2*second:][:held]
	for _, l := range orders {
		l.HeldSince = after(second)
	}
	s := snapshotAt(second, slices.Concat(orders, others)...)
	s.Groups = inspect.Groups{{Pattern: "order:*", P50: time.Second, Endings: inspect.Endings{Released: int64(2 * second)}}}
	show(v, s, 120, 36)
	return fn.Map(v.rowsBetween(0, len(v.Rows)), func(r row) string { return string(r.name("")) })
}

func TestSpareRowsShowTheHeldLocksOfAGroupWithoutLanes(t *testing.T) {
	flag := heldLock("user:1:lock")
	flag.Flags = []inspect.Flag{inspect.Perhaps}
	for _, held := range []int{4, 30} {
		v := new(View)
		var rows []string
		for second := range 11 {
			rows = showOrders(v, second, held, heldLock("stock"), flag, withWaiters("wanted", 3))
		}
		_, height := v.Place()
		got := strings.Join(rows, " ")
		isInOrder := strings.HasPrefix(got, "wanted stock order:* order:1020 order:1021 order:1022 order:1023 ")
		if !isInOrder || !strings.HasSuffix(got, "user:1:lock") || len(rows) > height-leastLaneLines {
			t.Errorf("%d held, in %d lines: %s", held, height, got)
		}
		if len(v.laneRows(mostLanes)) != 3 || v.groups[0].held != held {
			t.Errorf("%d held: %d lanes, and the group counts %d", held, len(v.laneRows(mostLanes)), v.groups[0].held)
		}
	}
}

func TestTheSelectionStaysAmongSpareRows(t *testing.T) {
	for _, name := range []string{"order:*", "order:1025"} {
		v := new(View)
		var rows []string
		for second := range 11 {
			rows = showOrders(v, second, 6)
		}
		v.SelectID(v.IDs[slices.Index(rows, name)])
		v.MovedAt = after(10)
		rows = showOrders(v, 11, 6)
		if rows[v.Cursor] != name || !slices.IsSorted(rows) || v.groups[0].held != 6 {
			t.Errorf("%s was selected, and now row %d of %s", name, v.Cursor, rows)
		}
	}
}

func TestALaterLockDoesNotComeBetweenAGroupAndItsSpareRows(t *testing.T) {
	v := new(View)
	for second := range 11 {
		showOrders(v, second, 2)
	}
	got := strings.Join(showOrders(v, 11, 2, heldLock("stock")), " ")
	if got != "stock order:* order:1022 order:1023" {
		t.Error(got)
	}
}

func TestTheLaneOfTheNodesDoesNotReplaceTheLegend(t *testing.T) {
	for locks := 1; locks < 10; locks++ {
		hasLegend := func(state inspect.NodeState) bool {
			v := new(View)
			s := snapshotAt(10, groupOfLocks("job", locks)...)
			s.Target.Nodes = []inspect.NodeStatus{{Name: "n1", State: state, Since: after(5)}}
			section := v.laneSection(show(v, s, 120, 36), 116)
			return section != nil && len(section.legend) > 0
		}
		if hasLegend(inspect.NodeUp) && !hasLegend(inspect.NodeDown) {
			t.Errorf("%d locks: no legend during an outage", locks)
		}
	}
}
