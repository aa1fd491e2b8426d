package releasecmd

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/cmdutil"
)

// oneRetried has locks that were all accessed at one time. A client keeps trying lock:wanted.
type oneRetried struct {
	cmdutil.Inspector
	accessed time.Time
}

func (r oneRetried) Get(_ context.Context, keys ...string) (inspect.Snapshot, error) {
	var locks []inspect.Lock
	for _, key := range keys {
		l := clitest.Lock(key, clitest.Never, clitest.TokenA)
		l.Idle = inspect.Known(time.Since(r.accessed))
		if key == "lock:wanted" {
			l.Idle.Value = 0
		}
		locks = append(locks, l)
	}
	return clitest.Snapshot(1, locks), nil
}

func TestASecondReadTellsARetriedLockFromNewHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keys := []string{"lock:wanted"}
		for n := range 20 {
			keys = append(keys, fmt.Sprint("lock:new:", n))
		}
		server := oneRetried{accessed: time.Now()}
		first, _ := server.Get(t.Context(), keys...)
		var left leftovers
		for _, l := range first.Locks {
			left.omit(l, release.Unprovable)
		}

		left.findWaiters(t.Context(), server)

		undecided := left.omitted.Undecided()
		key := undecided.Named[0].Lock.ID.Key
		if key != "lock:wanted" {
			t.Errorf("%s is named first", key)
		}
		suggested := undecided.Suggested()
		if len(suggested) != 1 || suggested[0].Lock.ID.Key != "lock:wanted" {
			t.Errorf("suggested: %+v", suggested)
		}
	})
}
