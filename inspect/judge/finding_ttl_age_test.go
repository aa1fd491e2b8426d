package judge

import (
	"testing"
	"time"
)

func TestAgeInAFindingIsRoundedDownAsInTheRow(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for age, want := range map[time.Duration]string{
		5900 * time.Millisecond:         "at least 5s",
		68900 * time.Millisecond:        "at least 1m08s",
		72*time.Minute + 59*time.Second: "at least 1h12m",
	} {
		c := Case{lock: &Lock{State: Held, HeldSince: now.Add(-age), HeldIsMinimum: true}}
		c.History = new(History)
		c.now = now
		if got := c.heldFor(); got != want {
			t.Errorf("%v: %q, want %q", age, got, want)
		}
	}
}
