package lockview

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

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

// leakOf returns so many leaked locks of one group.
func leakOf(group string, size int) []*inspect.Lock {
	locks := deadOrders(size, evidence.FindingLeak)
	for _, l := range locks {
		l.ID.Key = strings.Replace(l.ID.Key, "order", group, 1)
	}
	return locks
}

func TestEachLargeLeakCountsItsOwnLocks(t *testing.T) {
	v := new(View)
	for second, sizes := range []map[string]int{{"cart": 12, "order": 20, "stock": 30}, {"order": 21, "stock": 31}} {
		var locks []*inspect.Lock
		for _, group := range []string{"cart", "order", "stock"} {
			locks = append(locks, leakOf(group, sizes[group])...)
		}
		show(v, snapshotAt(second, locks...), 120, 36)
		for group, size := range sizes {
			isItsRow := func(g *GroupRow) bool { return g.isLargeLeak() && g.Pattern == group+":*" && g.held == size }
			if !slices.ContainsFunc(v.groups, isItsRow) {
				t.Errorf("second %d: no row for the %d locks of %s in %s", second, size, group, rowNames(v))
			}
		}
	}
}

func BenchmarkManyLargeLeaks(b *testing.B) {
	for _, leaks := range []int{100, 1000} {
		b.Run(fmt.Sprint(leaks), func(b *testing.B) {
			var locks []*inspect.Lock
			for n := range leaks {
				name := fmt.Sprintf("job%c%c%c", 'g'+n/100, 'g'+n/10%10, 'g'+n%10)
				locks = append(locks, leakOf(name, 100)...)
			}
			s := snapshotAt(0, locks...)
			v := new(View)
			show(v, s, 120, 36)
			for b.Loop() {
				show(v, s, 120, 36)
			}
		})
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

func TestAnExportersProblemOnItsFirstLockDoesNotHideALeak(t *testing.T) {
	locks := deadOrders(12, evidence.FindingLeak)
	lead := slices.IndexFunc(locks, func(l *inspect.Lock) bool { return l.Status().Name == inspect.StatusLeak })
	blocking := inspect.StatusNamed("blocking?")
	locks[lead] = locks[lead].WithReportedProblem(&inspect.ReportedProblem{
		Status: blocking, Token: locks[lead].Owners[0].Token, Since: tuitest.Ago(time.Minute), At: tuitest.Ago(0),
	})
	if locks[lead].Status() != blocking {
		t.Fatal(locks[lead].Status())
	}
	v := new(View)
	sc := show(v, snapshotAt(0, locks...), 120, 36)
	if len(v.Rows) != 2 || !slices.ContainsFunc(v.groups, (*GroupRow).isLargeLeak) {
		t.Errorf("the rows are %s", rowNames(v))
	}
	shown := v.Render(sc)
	for _, want := range []string{"BLOCKING?", "LEAK", "is leaking"} {
		tuitest.LineWith(t, shown, want)
	}
}
