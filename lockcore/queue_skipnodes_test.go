package lockcore_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// A waiter that skips a node is granted the lock without it, and that makes the other
// waiters skip the node in turn. This must end soon after the node is back.
func TestGrantsReturnToAllNodesAfterARestart(t *testing.T) {
	t.Parallel()
	const hold = 700 * time.Millisecond
	cases := []struct{ nodes, clients int }{{3, 2}, {3, 3}, {5, 3}}
	for _, c := range labtest.Size(cases[:1], cases) {
		t.Run(fmt.Sprintf("%d nodes, %d clients", c.nodes, c.clients), func(t *testing.T) {
			t.Parallel()
			playRestarts(t, c.nodes, nil, func(s *scene) {
				const counted = 12
				// The quarantine lasts one TTL, and the longest skip about as long.
				settled := time.Now().Add(time.Second + 3*s.plan.ttl)
				var grants, partial atomic.Int32
				work := func(_ context.Context, held []*lockcore.Lock) error {
					time.Sleep(20 * time.Millisecond) // after the last hand-over, before a put-back
					if time.Now().After(settled) && grants.Add(1) <= counted && s.carrying(held[0]) < c.nodes {
						partial.Add(1)
					}
					time.Sleep(hold)
					return nil
				}
				var working sync.WaitGroup
				for range c.clients {
					l := s.process()
					working.Go(func() {
						for grants.Load() < counted && !t.Failed() {
							s.is("the work", l.DoLocks(background, []string{"job"}, work, lockcore.WithWait(time.Minute)), nil)
						}
					})
					time.Sleep(50 * time.Millisecond)
				}
				time.Sleep(600 * time.Millisecond)
				s.forget(0)
				working.Wait()
				if got := partial.Load(); got > 0 {
					t.Errorf("%d of %d grants lacked a node", got, counted)
				}
			})
		})
	}
}

// Each request to a node that the holder cannot regain takes the waiter out of the other
// queues for a moment, so those requests must stay rare.
func TestWaitersRarelyAskANodeThatStaysFree(t *testing.T) {
	labtest.NotQuick(t)
	playRestarts(t, 3, nil, func(s *scene) {
		const waiters, most = 3, 10 // about one token in 2 s
		k := s.acquire("job", unrenewed, lockcore.WithTTL(time.Minute))
		s.nodes[0].redis.Del(k.Key())
		count := lockcore.WithObserver(lockcore.Observer{Acquired: func(a lockcore.Acquisition) {
			if a.Attempts > most {
				t.Errorf("a waiter used %d tokens in 10 s, want at most %d", a.Attempts, most)
			}
		}})
		var waiting sync.WaitGroup
		for range waiters {
			l := s.process()
			waiting.Go(func() {
				_, err := l.Acquire(background, "job", count, lockcore.WithWait(10*time.Second))
				s.is("the waiter", err, lockcore.ErrNotAcquired)
			})
		}
		waiting.Wait()
		s.is("the release", k.Release(background), nil)
	})
}

// Clients that start together split the votes. If those that yield skipped their nodes, each grant would
// lack a node from then on: it would take two attempts, and wait for a distant node.
func TestSplitVotesMakeNoWaiterSkipANode(t *testing.T) {
	t.Parallel()
	const clients, each = 3, 10
	p := restartPlan(3, nil)
	p.latency = 100 * time.Microsecond
	p.play(t, func(s *scene) {
		var attempts atomic.Int64
		count := lockcore.WithObserver(lockcore.Observer{Acquired: func(a lockcore.Acquisition) { attempts.Add(int64(a.Attempts)) }})
		for i := range clients {
			c := s.newClient()
			for _, link := range c.links {
				link.latency = p.latency
			}
			if i == 0 {
				c.links[2].latency = 5 * p.latency / 2 // the second client is there first
			}
			s.is("the connections", c.locker.Do(background, "other", noWork), nil)
		}
		time.Sleep(time.Second)
		work := func(context.Context, int64) error { time.Sleep(10 * time.Millisecond); return nil }
		var working sync.WaitGroup
		for _, c := range s.clients {
			working.Go(func() {
				for range each {
					s.is("the work", c.locker.Do(background, "job", work, count), nil)
				}
			})
			time.Sleep(10 * time.Microsecond)
		}
		working.Wait()
		if got := attempts.Load(); got > clients*each*3/2 {
			t.Errorf("%d attempts for %d grants", got, clients*each)
		}
	})
}
