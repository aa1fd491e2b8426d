package judge

import (
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestBlocking(t *testing.T) {
	now := time.Unix(1e9, 0)
	old := Lock{ID: ID{Key: "a"}, State: Held, Flags: []Flag{Stuck}}
	awaited := Lock{ID: ID{Key: "z"}, Resource: "reports", State: Held, Waiters: evidence.Known(6),
		WaiterList: []dialect.Waiter{{}, {Since: now.Add(-724 * time.Second)}, {Since: now}}}
	both := awaited
	both.Flags = old.Flags
	if old.Blocking() || awaited.Blocking() || !both.Is(WordBlocking, now) || Compare(&both, &old) >= 0 {
		t.Error("only a lock that is both stuck and awaited blocks, and it stands first")
	}
	c := Case{History: &History{now: now}, lock: &both}
	if got := c.waitingText(); got != "6 clients are waiting for reports, longest wait 12m04s." {
		t.Error(got)
	}
}
