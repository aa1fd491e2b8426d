package lockcore_test

import (
	"fmt"
	"time"

	"dlock/lockcore"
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
