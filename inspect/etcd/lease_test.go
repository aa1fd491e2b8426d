package etcd

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect/evidence"
)

func TestTheEndOfALeaseMovesWithRenewalsOnly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		upTo := func(ms int) time.Duration {
			return time.Duration(rapid.IntRange(0, ms).Draw(t, "ms")) * time.Millisecond
		}
		var ends leaseEnds
		now := time.Unix(1e9, 0)
		end := now.Add(5*time.Second + upTo(9000))
		ask := func() time.Time {
			sent := now.Add(upTo(900))
			answered := sent.Add(upTo(100))
			now = answered.Add(time.Millisecond + upTo(100))
			return ends.update(1, max(0, end.Sub(answered).Truncate(time.Second)), evidence.Trip{Sent: sent, Received: now})
		}
		first := ask()
		for range 30 {
			if got := ask(); !got.Equal(first) || got.After(end) {
				t.Fatalf("first %v, then %v, truly %v", first, got, end)
			}
		}
		end = now.Add(time.Minute)
		if got := ask(); got.After(end) || end.Sub(got) > 1100*time.Millisecond {
			t.Fatalf("renewed until %v, told %v", end, got)
		}
	})
}
