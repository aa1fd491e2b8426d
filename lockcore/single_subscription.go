package lockcore

import (
	"context"
	"sync/atomic"
	"time"
)

// subscriptionNeed spares a restarted single server the subscriptions of Lockers that only hold locks.
// A subscription's check-in can begin the quarantine, so it stays away only while the watch does that instead.
type subscriptionNeed struct {
	// isWatched is set while the watch is connected, or reconnects without delay.
	isWatched atomic.Bool
	queuedAt  atomic.Pointer[time.Time] // when an acquisition last wanted to queue
	watchedAt atomic.Pointer[time.Time] // when the watch made its connection; nil while it has none
	changed   chan struct{}
}

func (n *subscriptionNeed) setWatched(isWatched bool) {
	n.isWatched.Store(isWatched)
	notify(n.changed)
}

// isNeeded takes the time at which the subscription failed.
func (n *subscriptionNeed) isNeeded(failedAt time.Time) bool {
	watchedAt := n.watchedAt.Load()
	isWatchUnaware := watchedAt != nil && watchedAt.Before(failedAt) // its connection may have died in silence too
	if isWatchUnaware {
		return true
	}
	return !n.isWatched.Load() || n.hasWaiter()
}

func (n *subscriptionNeed) hasWaiter() bool {
	last := n.queuedAt.Load()
	return last != nil && time.Since(*last) < 2*longestPoll
}

// hasWaiter reports whether an acquisition wants to queue. s may be nil.
func (s *singleServer) hasWaiter() bool { return s != nil && s.need.hasWaiter() }

// requestSubscription is for an acquisition that wants to queue.
func (s *singleServer) requestSubscription() {
	s.need.queuedAt.Store(new(time.Now()))
	notify(s.need.changed)
}

// awaitNeed returns when a broken subscription is to be replaced, or ctx ends. s may be nil.
func (s *singleServer) awaitNeed(ctx context.Context, failedAt time.Time) {
	for s != nil && !s.need.isNeeded(failedAt) && ctx.Err() == nil {
		select {
		case <-s.need.changed:
		case <-ctx.Done():
		}
	}
}
