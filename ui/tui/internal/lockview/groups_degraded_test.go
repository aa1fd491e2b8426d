package lockview

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/tui/internal/tuitest"
)

func degraded(l *inspect.Lock) *inspect.Lock {
	l.Flags = append(l.Flags, inspect.Degraded)
	l.Copies = append(slices.Clone(l.Copies), inspect.Copy{Node: "n9", Answer: inspect.AnswerFree})
	return l
}

// degradedLeaders returns n degraded locks, each of a different group.
func degradedLeaders(n int) (locks []*inspect.Lock) {
	for _, name := range strings.Fields("mail outbox ledger search audit export billing cache index stock")[:n] {
		locks = append(locks, degraded(heldLock(fmt.Sprint(name, ":", name, "-leader"))))
	}
	return locks
}

func TestManyDegradedLocksShareOneRowUntilFewAreLeft(t *testing.T) {
	v := new(View)
	for second, step := range []struct{ locks, rows int }{{handful, handful}, {10, 1}, {fewKeys + 1, 1}, {fewKeys, fewKeys}} {
		sc := show(v, snapshotAt(second, degradedLeaders(step.locks)...), 120, 36)
		if len(v.Rows) != step.rows {
			t.Fatalf("%d locks: %s", step.locks, rowNames(v))
		}
		if step.rows > 1 {
			continue
		}
		tuitest.LineWith(t, v.Render(sc), fmt.Sprint(step.locks, " locks are missing on a reachable node"))
		row := v.groupAt(0)
		if row.IsOfOneGroup() || row.Filter() != "state:degraded" {
			t.Errorf("%s opens %s", row.Pattern, row.Filter())
		}
	}
}

func TestMissingVotesDoNotHideALeak(t *testing.T) {
	locks := deadOrders(12, evidence.FindingLeak)
	for _, l := range locks {
		degraded(l)
	}
	v := new(View)
	show(v, snapshotAt(0, locks...), 120, 36)
	if len(v.Rows) != 1 || !v.groupAt(0).isLargeLeak() || v.groupAt(0).held != len(locks) {
		t.Error(rowNames(v))
	}
}
