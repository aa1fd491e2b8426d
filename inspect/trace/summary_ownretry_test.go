package trace

import (
	"slices"
	"testing"
)

func TestAWaiterWithTheStoredTokenIsTheHolder(t *testing.T) {
	tries := func(host, value string) string { return every(200, 400, 1400, host+" SET k "+value+" NX EX 60") }
	for name, c := range map[string]struct {
		rows string
		want bool
	}{
		"its own token":      {"200 1 SET k $A NX EX 60;" + tries("1", "$A"), true},
		"another connection": {"200 1 SET k $A NX EX 60;" + tries("1:2", "$A"), true},
		"one repetition":     {"200 1 SET k $A NX EX 60; 400 1 SET k $A NX EX 60", false},
		"another token":      {"200 1 SET k $A NX EX 60;" + tries("1", "$B"), false},
		"a constant":         {"200 1 SET k 1 NX EX 60;" + tries("1", "1"), false},
	} {
		waiters := replayed(t, "0 9 DEL k;"+c.rows).Locks()[0].Waiters
		if slices.ContainsFunc(waiters, func(w Waiter) bool { return w.IsHolder }) != c.want {
			t.Errorf("%s: %+v", name, waiters)
		}
	}
}
