package lockcore_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"dlock/lockcore"
	"dlock/lockcore/testdata/tlstest"
)

// subscriptionsAfterAnOutage counts those of a Locker that holds "job". then runs once the server is back.
func (s *scene) subscriptionsAfterAnOutage(then func(*lockcore.Locker), opts ...lockcore.Option) int {
	l := s.process()
	_, err := l.Acquire(background, "job", append(opts, tenMinutes)...)
	s.is("the lock", err, nil)
	time.Sleep(5 * time.Second)
	s.nodes[0].site.crash()
	time.Sleep(time.Second)
	s.nodes[0].site.recover()
	time.Sleep(time.Second)
	then(l)
	return len(s.nodes[0].redis.PubSubChannels(""))
}

func holderSubscribesAgain(s *scene) bool {
	return s.subscriptionsAfterAnOutage(func(*lockcore.Locker) {}) > 0
}

func waiterLacksItsSubscription(s *scene) bool {
	wait := func(l *lockcore.Locker) { _ = l.Do(background, "job", noWork, lockcore.WithWait(time.Second)) }
	return s.subscriptionsAfterAnOutage(wait) == 0
}

// Without a watchdog there is no watch, so only the subscription checks in.
func emptyRestartWithoutAWatch(s *scene) bool {
	k := s.acquire("job", unrenewed, lockcore.WithTTL(30*time.Second))
	time.Sleep(5 * time.Second)
	s.nodes[0].site.crash()
	time.Sleep(time.Second)
	s.nodes[0].restart(noData)
	return s.overlaps(k)
}

// Only a request that queues leaves the gaps to other libraries, and it queues only with a subscription.
func sharedLockLacksItsSubscription(s *scene) bool {
	share := func(l *lockcore.Locker) {
		record := fmt.Sprintf("shared %d 0 5", time.Now().Add(time.Hour).UnixMilli())
		wait := lockcore.CompanionKey(lockcore.DefaultPrefix, lockcore.WaitCompanion, lockcore.DefaultPrefix+"shared")
		s.nodes[0].redis.HSet(wait, "shared", record)
		_, err := l.Acquire(background, "shared")
		s.is("the shared lock", err, nil)
		time.Sleep(time.Second)
	}
	return s.subscriptionsAfterAnOutage(share) == 0
}

// Eight Lockers take turns at one lock. After a stall, the watch of each gets a late handshake, and so stands in.
func waitersStarveAfterAStall(s *scene) bool {
	var lockers []*tlsHolder
	for range 8 {
		h := s.holdOverTLS(lockcore.DefaultTTL)
		defer h.close()
		s.is("the release", h.lock.Release(background), nil)
		lockers = append(lockers, h)
	}

	const healthy, stall, recovery = 2 * time.Second, 5 * time.Second, 12 * time.Second
	recovered := time.Now().Add(healthy + stall + recovery)
	work := func(context.Context, int64) error {
		time.Sleep(200 * time.Millisecond)
		return nil
	}
	var hasStarved atomic.Bool
	var turns sync.WaitGroup
	for _, h := range lockers {
		turns.Go(func() {
			for time.Since(recovered) < 5*time.Second {
				asked := time.Now()
				_ = h.locker.Do(background, "job", work) // a wait that fails is a long one too
				if asked.After(recovered) && time.Since(asked) > 2*time.Second {
					hasStarved.Store(true)
				}
			}
		})
	}

	time.Sleep(healthy)
	for _, h := range lockers {
		h.Stall(stall)
		h.Set(tlstest.Conduct{BeforeTLS: stall / 2})
	}
	time.Sleep(stall)
	for _, h := range lockers {
		h.Set(tlstest.Conduct{})
	}
	turns.Wait()
	return hasStarved.Load()
}

// The subscription begins beside a stand-in, for an acquisition that does not have to wait. The pool waits for at least
// 10 s, and each trial draws the subscription's own delay anew.
func holderSubscribesBesideItsStandIn(s *scene) bool {
	for range 8 {
		h := s.holdOnABusyServer()
		s.is("a free lock", h.locker.Do(background, "free", noWork), nil)
		time.Sleep(9 * time.Second)
		handshakes := h.newHandshakes()
		s.is("the release", h.lock.Release(background), nil)
		h.close()
		if handshakes > 1 {
			return true
		}
	}
	return false
}
