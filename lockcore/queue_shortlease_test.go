package lockcore_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dlock/lockcore"
)

// await has a new process wait for "job", and returns once it is queued. What comes is nil after an error.
func (s *scene) await(opts ...lockcore.Option) (*client, <-chan *lockcore.Lock) {
	queued := func(i int) int {
		tokens, _ := s.nodes[i].redis.ZMembers(queueKey("lock:job")) // an empty queue has no key
		return len(tokens)
	}
	c, got, before := s.newClient(), make(chan *lockcore.Lock, 1), queued(0)
	go func() {
		k, _ := c.locker.Acquire(background, "job", append(opts, lockcore.WithWait(time.Minute))...)
		got <- k
	}()
	s.until("the waiter in the queue", 100*time.Millisecond, func(i int) bool { return queued(i) > before })
	return c, got
}

// The first waiter has been frozen for 6 s at the release, which is less than its TTL.
func silentWaiter(s *scene) bool {
	ttl := lockcore.WithTTL(lockcore.DefaultTTL)
	k := s.acquire("job", ttl)
	frozen, got := s.await(ttl)
	go frozen.doze(8*time.Second, false, false)
	time.Sleep(6 * time.Second)
	s.is("the release", k.Release(background), nil)
	blocked := s.try("job") != nil
	if <-got == nil {
		s.t.Error("the waiter did not get the lock after it woke")
	}
	return blocked
}

func unclaimedCounts(s *scene) bool {
	k := s.acquire("job")
	_, got := s.await(tenMinutes, unrenewed)
	s.is("the release", k.Release(background), nil)
	next := <-got
	return s.granted("job", 20*time.Second) && next.Valid()
}

func TestAnUnclaimedHandoverPassesOn(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		playRestarts(t, nodes, nil, func(s *scene) {
			k := s.acquire("job", tenMinutes)
			frozen, late := s.await(tenMinutes)
			_, next := s.await(tenMinutes)
			go frozen.doze(20*time.Second, false, false)
			synctest.Wait() // until it is frozen
			s.is("the release", k.Release(background), nil)
			released := time.Now()
			second := <-next
			took := time.Since(released)
			if second == nil || took > 6*time.Second {
				t.Errorf("%d nodes: the second waiter got %v after %v", nodes, second, took)
			}
			time.Sleep(20 * time.Second)
			if len(late) > 0 {
				t.Errorf("%d nodes: the waiter that woke has stopped waiting", nodes)
			}
			s.is("the second release", second.Release(background), nil)
			third := <-late
			if third == nil || third.Fence() <= second.Fence() {
				t.Errorf("%d nodes: the waiter that woke got %v", nodes, third)
			}
		})
	}
}

func TestALongHandoverIsClaimedOnAllNodes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		nodes int
		lag   time.Duration // of the release on the last node
	}{{1, 0}, {3, 0}, {3, 4 * time.Millisecond}, {3, 30 * time.Millisecond}, {5, 30 * time.Millisecond}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			playRestarts(t, c.nodes, nil, func(s *scene) {
				k := s.acquire("job", tenMinutes)
				link := s.clients[0].links[c.nodes-1]
				_, got := s.await(tenMinutes, unrenewed)
				link.frozen.close()
				time.AfterFunc(c.lag, link.frozen.open)
				released := time.Now()
				s.is("the release", k.Release(background), nil)
				next := <-got
				took := time.Since(released)
				if took > 15*time.Millisecond {
					t.Errorf("the handover took %v", took)
				}
				time.Sleep(9 * time.Minute)
				if !next.Valid() || s.carrying(next) != c.nodes {
					t.Errorf("valid: %v, on %d nodes", next.Valid(), s.carrying(next))
				}
			})
		})
	}
}

// A waiter whose clock is behind has queued before the retirement, so its record is below the floor.
func retiredWhileQueued(s *scene) bool {
	s.plan.retiring = true
	l, waiter := s.process(), s.skewed(-time.Minute)
	first, err := l.Acquire(background, "job")
	s.is("the first use", err, nil)
	// From this wait on the waiter corrects its tickets, and so keeps its first token.
	_, err = waiter.Acquire(background, "job", lockcore.WithWait(200*time.Millisecond))
	s.is("the first wait", err, lockcore.ErrNotAcquired)
	// Acquire returns before it has left the queues, and a handover to it would raise a counter.
	s.until("an empty queue", 10*time.Millisecond, func(i int) bool { return !s.nodes[i].redis.Exists(queueKey("lock:job")) })
	s.is("the release", first.Release(background), nil)
	s.untilFree("job")
	dead := lockcore.Token{Ticket: 1, Owner: "dead:1"}
	for _, n := range s.nodes {
		s.is("an entry without a grant", n.redis.Set("lock:job", dead.String()), nil)
	}
	releaser := s.process()
	time.AfterFunc(20*time.Millisecond, func() {
		s.remove("job")
		s.moveOn(l)
		if err := releaser.ReleaseToken(background, "job", dead); !errors.Is(err, lockcore.ErrLost) {
			s.t.Errorf("the release that serves the waiter: %v", err)
		}
	})
	return s.run(waiter) <= first.Fence()
}
