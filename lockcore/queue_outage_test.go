package lockcore_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore"
)

func ticketsOf(tokens []string) (tickets []int64) {
	for _, value := range tokens {
		token, _ := lockcore.ParseToken(value)
		tickets = append(tickets, token.Ticket)
	}
	return tickets
}

// tickets returns those in the first node's queue for "job".
func (s *scene) tickets() []int64 {
	tokens, _ := s.nodes[0].redis.ZMembers(queueKey("lock:job")) // an empty queue has no key
	return ticketsOf(tokens)
}

// The test does not call Parallel, since its waiters have a short node timeout.
func TestServersGiveWaitersTheirTicketsBackAfterAStall(t *testing.T) {
	const waiters = 4
	d := deployWithTimeout(t, lab.Process, 1, stallTimeout)
	key := d.acquire(d.stallProofLocker(), "job").Key()
	queued := func() []string { return d.nodes[0].Client().ZRange(background, queueKey(key), 0, -1).Val() }

	var failedPolls [waiters]atomic.Int64
	var asked []int64 // a waiter's ticket is not older than its time here, and older than the next waiter's
	for i := range waiters {
		l := d.stallProofLocker(lockcore.WithNodeTimeout(300*time.Millisecond), countingFailedPolls(&failedPolls[i]))
		asked = append(asked, time.Now().UnixMicro())
		go func() { _, _ = l.Acquire(t.Context(), "job", lockcore.WithWait(time.Hour)) }()
		eventually(t, "the next waiter", d.waitingEverywhere(key, i+1))
	}
	before := queued()

	d.pause(0)
	asked = append(asked, time.Now().UnixMicro())
	for i := range waiters {
		failedPolls[i].Store(0)
	}
	for i := range waiters {
		eventually(t, "so many failed polls that the waiter has left the queue", func() bool { return failedPolls[i].Load() > 4 })
	}
	d.resume(0)

	eventually(t, "new tokens with the tickets from before the stall", func() bool {
		after := queued()
		if len(after) != waiters {
			return false
		}
		for i, ticket := range ticketsOf(after) {
			isOriginal := asked[i] <= ticket && ticket <= asked[i+1]
			if !isOriginal || slices.Contains(before, after[i]) {
				return false
			}
		}
		return true
	})
}

func TestAWaiterKeepsItsTurnOnlyIfNoNodeReplied(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		nodes, silent int
		keeps         bool
	}{{1, 1, true}, {3, 3, true}, {5, 5, true}, {3, 2, false}} {
		playRestarts(t, c.nodes, nil, func(s *scene) {
			held := s.acquire("job")
			cutOff, first := s.await()
			_, second := s.await()
			for _, l := range cutOff.links[:c.silent] {
				l.frozen.close()
			}
			time.Sleep(3 * time.Second)
			for _, l := range cutOff.links[:c.silent] {
				l.frozen.open()
			}
			time.Sleep(2 * time.Second)

			if !c.keeps {
				first, second = second, first
			}
			for _, turn := range []<-chan *lockcore.Lock{first, second} {
				s.is("the release", held.Release(background), nil)
				held = <-turn
				if held == nil {
					t.Errorf("%+v: the other waiter was served first", c)
				}
			}
		})
	}
}

// The first waiter's requests arrive, and their replies are lost.
func staysFirstWithoutReplies(s *scene) (isFirst bool) {
	held := s.acquire("job")
	cutOff, got := s.await()
	original := s.tickets()[0]
	for _, l := range cutOff.links {
		l.deaf.close()
	}
	time.Sleep(5 * time.Second)
	for range 300 {
		time.Sleep(10 * time.Millisecond)
		isFirst = isFirst || slices.Contains(s.tickets(), original)
	}

	for _, l := range cutOff.links {
		l.deaf.open()
	}
	s.is("the release", held.Release(background), nil)
	<-got
	return isFirst
}
