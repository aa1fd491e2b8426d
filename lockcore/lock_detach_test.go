package lockcore_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"dlock/lockcore"
)

func TestADetachedLockGoesOnWithItsReceiver(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		playRestarts(t, nodes, nil, func(s *scene) {
			ended := make(chan error, 2)
			sent := s.acquire("job", lockcore.WithObserver(lockcore.Observer{
				Ended:         func(_ string, _ time.Duration, cause error) { ended <- cause },
				ReleaseFailed: func(_ string, err error) { ended <- err },
			}))
			s.is("Detach", sent.Detach(), nil)
			s.is("Detach again", sent.Detach(), nil)
			s.is("the context", context.Cause(sent.Context()), lockcore.ErrDetached)
			s.is("Extend", sent.Extend(background), lockcore.ErrDetached)
			s.is("a deferred Release", sent.Release(background), nil)

			received, err := s.process().Attach(background, "job", sent.Token(), sent.Fence())
			s.is("Attach", err, nil)
			time.Sleep(time.Minute)
			s.is("another client", s.try("job"), lockcore.ErrNotAcquired)
			s.is("the receiver's release", received.Release(background), nil)
			time.Sleep(s.plan.ttl)
			s.is("the observer", <-ended, lockcore.ErrDetached)
			if len(ended) > 0 || sent.Renewals() > 0 {
				t.Errorf("%d more events, and %d renewals", len(ended), sent.Renewals())
			}
		})
	}
}

func TestADetachedLockExpiresWithoutAReceiver(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		k := s.acquire("job")
		s.is("Detach", k.Detach(), nil)
		time.Sleep(k.Remaining())
		s.is("within its lease", s.try("job"), lockcore.ErrNotAcquired)
		time.Sleep(s.plan.ttl / 10)
		s.is("afterwards", s.try("job"), nil)
	})
}

func TestDetachReportsALockThatHasEnded(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		released := s.acquire("released")
		s.is("Release", released.Release(background), nil)
		s.is("after a release", released.Detach(), lockcore.ErrReleased)

		expired := s.acquire("expired", unrenewed)
		time.Sleep(s.plan.ttl)
		s.is("after an expiry", expired.Detach(), lockcore.ErrLost)
		s.is("its release", expired.Release(background), lockcore.ErrLost)
	})
}

// The sender's renewal is still on its way when the receiver attaches with a longer TTL.
func lateRenewalShortensTheReceiversLease(s *scene) bool {
	sent := s.holdJob(lockcore.WithoutWait(), lockcore.WithNodeTimeout(900*time.Millisecond))
	s.is("the first renewal", sent.Extend(background), nil) // loads the script
	link := sent.client.links[0]
	link.frozen.close()
	time.AfterFunc(500*time.Millisecond, link.frozen.open)
	go func() { _ = sent.Extend(background) }()
	time.Sleep(10 * time.Millisecond)

	s.is("Detach", sent.Detach(), nil)
	received, err := s.process().Attach(background, "job", sent.Token(), sent.Fence(), tenMinutes, unrenewed)
	s.is("Attach", err, nil)
	time.Sleep(2 * s.plan.ttl)
	return s.granted("job", 0) && received.Valid()
}

// losesToALateHandover has a Locker receive the grant of a lock again, and reports whether that frees it.
func (s *scene) losesToALateHandover(l *lockcore.Locker, k *lockcore.Lock) bool {
	l.Hear(0, fmt.Sprintf("granted +%d %s %s", k.Fence(), k.Token(), k.Key()))
	time.Sleep(100 * time.Millisecond)
	return s.granted("job", 0) && k.Valid()
}

func lateHandoverFreesADetachedLock(s *scene) bool {
	sent := s.holdJob()
	s.is("Detach", sent.Detach(), nil)
	received, err := s.process().Attach(background, "job", sent.Token(), sent.Fence(), unrenewed)
	s.is("Attach", err, nil)
	return s.losesToALateHandover(sent.client.locker, received)
}

// The sender's own Locker takes the lock again, and keeps it for longer than the detached handle is remembered.
func lateHandoverFreesAReattachedLock(s *scene) bool {
	sent := s.holdJob()
	s.is("Detach", sent.Detach(), nil)
	received, err := sent.client.locker.Attach(background, "job", sent.Token(), sent.Fence(), tenMinutes, unrenewed)
	s.is("Attach", err, nil)
	time.Sleep(time.Minute)
	return s.losesToALateHandover(sent.client.locker, received)
}
