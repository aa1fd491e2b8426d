package words

import (
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
)

func TestWaitersThatAreNotCountedAreNotZero(t *testing.T) {
	unreachable := inspect.Votes{Need: 1, Of: 1, Unreachable: 1}
	for _, c := range []struct {
		lock inspect.Lock
		want text.Safe
	}{
		{inspect.Lock{State: inspect.Held, Waiters: inspect.Known(3)}, "3 waiters"},
		{inspect.Lock{State: inspect.Held, Waiters: inspect.Known(0)}, "0 waiters"},
		{inspect.Lock{State: inspect.Held}, "waiters unknown"},
		{inspect.Lock{State: inspect.Unknown, Waiters: inspect.Known(3), Votes: unreachable}, "waiters unknown"},
		{inspect.Lock{State: inspect.Held, Findings: []inspect.Finding{{ID: evidence.FindingLikelyWaiters}}}, "waiters likely"},
	} {
		got := Waiters(&c.lock)
		if got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}
