package lockview

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// deadOrders returns locks of the group that showOrders shows. Without a finding they are suspects.
func deadOrders(n int, finding string) (locks []*inspect.Lock) {
	for i := range n {
		key := fmt.Sprint("order:", 9000+i)
		switch {
		case finding == "":
			locks = append(locks, withWaiters(key, 1))
		case finding == evidence.FindingLeak && i > 0:
			locks = append(locks, withFinding(oldLock(key), evidence.FindingLeaked, inspect.Low))
		default:
			locks = append(locks, withFinding(oldLock(key), finding, inspect.Medium))
		}
	}
	return locks
}

func countDeadOrders(rows []string) int { return strings.Count(strings.Join(rows, " "), "order:9") }

func TestStuckLocksGetTheFreeLinesFirst(t *testing.T) {
	for finding, want := range map[string]int{
		"":                      6,
		evidence.FindingOverdue: 6,
		evidence.FindingLeak:    6,
		evidence.FindingRetaken: fewKeys,
	} {
		v := new(View)
		var rows []string
		for second := range 11 {
			rows = showOrders(v, second, 6, deadOrders(6, finding)...)
		}
		if countDeadOrders(rows) != want || rows[want] != "order:*" || v.groups[0].held != 6 {
			t.Errorf("%q: the group counts %d, and the rows are %s", finding, v.groups[0].held, rows)
		}
	}
}

func TestTheRowsOfManyStuckLocksHoldStillAndLeaveTheGroupOnTheScreen(t *testing.T) {
	const stuck = 20
	v := new(View)
	for second := range 30 {
		others := slices.Concat(deadOrders(stuck, evidence.FindingOverdue), groupOfLocks("job", second%4))
		rows := showOrders(v, second, 4+second%3, others...)
		if second < 10 {
			continue
		}
		_, height := v.Place()
		want := height - 5 // three jobs, the group, and the other stuck locks
		if countDeadOrders(rows) != want || len(rows) > height || v.groupAt(want).held != stuck-want {
			t.Fatalf("after %d s, in %d lines: %s", second, height, rows)
		}
		v.SelectID(v.IDs[second%want])
		v.MovedAt = after(second)
	}
}

func TestFreeLinesAddNoSuspectToTheLocksThatAreMarkedTogether(t *testing.T) {
	for finding, want := range map[string]int{"": fewKeys, evidence.FindingOverdue: 6, evidence.FindingLeak: 6} {
		v := new(View)
		for second := range 11 {
			showOrders(v, second, 6, deadOrders(6, finding)...)
		}
		marked := 0
		for i := range v.Rows {
			if v.LockAt(i) != nil && !v.OnlyFillsLine(i) {
				marked++
			}
		}
		if marked != want {
			t.Errorf("%q: %d locks, want %d", finding, marked, want)
		}
	}
}
