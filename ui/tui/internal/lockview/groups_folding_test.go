package lockview

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

func TestEachLongHoldHasARowBelowTheProblems(t *testing.T) {
	for _, n := range []int{20, 300, 2 * mostAssessed} {
		locks := append(groupOfLocks("order", n), heldLock("z"))
		locks[15].Flags = []inspect.Flag{inspect.NoExpiry}
		locks[15].Expiry = inspect.Expiry{Never: true}
		v := new(View)
		rows := strings.Fields(orderAt(v, 0, locks...))
		if len(rows) != len(locks) || !slices.Equal(rows[:3], []string{"order:1015", "z", "order:1000"}) {
			t.Fatalf("%d locks have %d rows: %s", len(locks), len(rows), rows[:3])
		}

		before := *v
		orderAt(v, 1, locks...)
		if &v.Rows[0] != &before.Rows[0] || &v.IDs[0] != &before.IDs[0] {
			t.Errorf("%d unchanged rows were copied", len(rows))
		}
	}
}

func TestUntimedHoldsFoldAGroupOnlyIfItsLocksAreSoonReplaced(t *testing.T) {
	all := groupOfLocks("lock:order", 400)
	for name, c := range map[string]struct {
		held, ends, begins int // at first, and in each second
		folds              bool
	}{
		"released by hand":       {held: 20, ends: 1},
		"long jobs, joined late": {held: 300, ends: 1, begins: 1},
		"shorter than a refresh": {held: 20, ends: 20, begins: 20, folds: true},
		"holds of a few seconds": {held: 20, ends: 4, begins: 4, folds: true},
	} {
		v := new(View)
		for second := range 18 {
			ended := second * c.ends
			s := snapshotAt(second, all[ended:c.held+second*c.begins]...)
			s.Groups = inspect.Groups{{Pattern: "lock:order:*", Endings: inspect.Endings{Released: int64(ended)}}}
			show(v, s, 120, 36)
			if second > 0 && (len(v.groups) > 0) != c.folds {
				t.Errorf("%s: %d rows after %d s", name, len(v.Rows), second)
				break
			}
		}
	}
}

func TestAGroupStaysFoldedForTwoMinutesAfterItsHoldsWereShort(t *testing.T) {
	all := groupOfLocks("lock:order", 60)
	v := new(View)
	isFoldedAt := func(second, ended int, median time.Duration) bool {
		s := snapshotAt(second, all[ended:ended+20]...)
		s.Groups = inspect.Groups{{Pattern: "lock:order:*", P50: median, Endings: inspect.Endings{Released: int64(ended)}}}
		show(v, s, 120, 36)
		return len(v.groups) > 0
	}
	isFoldedAt(0, 0, time.Second)
	isFoldedAt(1, 20, time.Second)
	got := []bool{isFoldedAt(2, 40, time.Hour), isFoldedAt(100, 40, time.Hour), isFoldedAt(130, 40, time.Hour)}
	if !slices.Equal(got, []bool{true, true, false}) {
		t.Errorf("folded after 2, 100 and 130 s: %v", got)
	}
}

func TestManyQuietLocksOfAGroupStayBelowTheOtherRows(t *testing.T) {
	locks := []*inspect.Lock{oldLock("report"), heldLock("stock"), withWaiters("order:7", 2)}
	for _, l := range groupOfLocks("order", 20) {
		locks = append(locks, oldLock(l.ID.Key))
	}
	got := orderAt(new(View), 0, locks...)
	if !strings.HasPrefix(got, "order:7 report stock order:1000 order:1001 ") {
		t.Error(got)
	}
}
