package who

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestAKeyThatClientsOnlyFailToAcquireIsListed(t *testing.T) {
	state := heldLock(tokenA, time.Hour, 0)
	state.ID.Key, state.Flags = "smartcharge/primary", []inspect.Flag{inspect.Perhaps}
	for name, c := range map[string]struct {
		acquired, failed int
		later            time.Duration
		scanned          []*inspect.Lock
		want             int
	}{
		"wanted":           {failed: 9, want: 1},
		"listed by a scan": {failed: 9, scanned: []*inspect.Lock{state}, want: 1},
		"not tried":        {},
		"acquired":         {failed: 9, acquired: 1},
		"an old sample":    {failed: 9, later: time.Minute},
	} {
		l := Lock{Key: state.ID.Key, State: state, At: epoch}
		l.Acquisitions, l.FailedAttempts = c.acquired, c.failed
		var r Results
		r.Set(Report{Locks: []Lock{l}})
		got := r.AddWanted(inspect.Snapshot{At: epoch.Add(c.later), Locks: c.scanned})
		if len(got.Locks) != c.want {
			t.Errorf("%s: %d locks, want %d", name, len(got.Locks), c.want)
		}
	}
}
