package who

import (
	"context"
	"maps"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

// rereadAfter is the time between two reads of a value that seems unchanged. Each may reset the idle time, so other
// dlock processes would take more frequent ones for the retries of a waiter.
const rereadAfter = 5 * time.Second

// withoutSameHolds returns the keys whose values need a read between two samples. It leaves out the locks that still
// have the expiry of their last such read, which the caller adds to s.gapReadings.
func (s *server) withoutSameHolds(ctx context.Context, keys []string) []string {
	held := make(map[string]trace.Reading)
	for _, key := range keys {
		last, wasRead := s.gapReadings[key]
		// Without a TTL, only the value shows that a waiter has taken over.
		mayHideHandover := expiryOf(last).IsZero() && s.replayed[key].FailedAttempts > 0
		if wasRead && !last.Free && !mayHideHandover {
			held[key] = last
		}
	}
	s.gapReadings = held

	current := s.expiries(ctx, slices.Collect(maps.Keys(held)))
	return slices.DeleteFunc(keys, func(key string) bool {
		now, isTimed := current[key]
		last := held[key]
		slack := evidence.ServerClockSlack + max(now.To.Sub(now.From), last.To.Sub(last.From))
		hasSameExpiry := expiryOf(now).Sub(expiryOf(last)).Abs() <= slack
		return isTimed && !now.Free && hasSameExpiry && now.From.Sub(last.From) < rereadAfter
	})
}
