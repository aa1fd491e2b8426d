package trace

import (
	"slices"
	"testing"
)

func TestAnOverwrittenHoldWasNotReleased(t *testing.T) {
	const acquired = "0 1 DEL k; 10 1 SETNX k 1700000005.01;"
	waits := every(300, 100, 2000, "2 SETNX k 1700000009.#")
	for _, c := range []struct {
		name, rows               string
		isOverwritten, takenOver bool
	}{
		{"a waiter's GETSET", waits + "2100 2 GETSET k 1700000012.5", true, true},
		{"a waiter's SET", waits + "2100 2 SET k $B", true, true},
		{"the holder's new deadline", waits + "2100 1 GETSET k 1700000012.5", false, false},
		{"its next deadline", waits + "2100 1 GETSET k 1700000012.5; 2200 1 GETSET k 1700000013.5", false, false},
		{"its heartbeats", waits + "2100 1 SET k $B; 2200 1 SET k $C", false, false},
		{"a GETSET over the holder's new deadline", "2100 1 GETSET k 1700000012.5; 2200 3 GETSET k 1700000013.5", true, false},
		{"a holder that has waited for itself", waits + "2050 1 SETNX k $B; 2100 1 GETSET k $C", true, false},
		{"a client that never waited", waits + "2100 3 SET k $B", true, false},
		{"a waiter's only attempt", "2090 2 SETNX k $B; 2100 2 GETSET k $C", true, false},
		{"the same value", waits + "2100 1 GETSET k 1700000005.01", false, false},
		{"a release first", waits + "2050 1 DEL k; 2100 2 GETSET k 1700000012.5", false, false},
	} {
		log := replayed(t, acquired+c.rows).Holds(0)
		history := log.History("lock:k")
		isOverwritten := slices.ContainsFunc(history, func(h Hold) bool { return h.Overwritten && h.Ending == Unknown })
		if isOverwritten != c.isOverwritten || log.LastTakeover("lock:k").IsZero() == c.takenOver {
			t.Errorf("%s: taken over at %v, %+v", c.name, log.LastTakeover("lock:k"), history)
		}
	}
}
