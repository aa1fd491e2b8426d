package lockcore_test

import (
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// waitBehind has a waiter queue for a held lock at an endpoint.
func waitBehind(t *testing.T, e *labtest.Endpoint, mutation lockcore.Option) *observedWaiter {
	n, err := node.Open(e.URL, node.Options{Dialer: e.Dial, Timeout: stallTimeout, DialTimeout: stallTimeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	d := &deployment{t: t, nodes: []*node.Node{n}}
	d.acquire(d.stallProofLocker(), "job")
	w := d.startWaiter(mutation)
	awaitTracking(t, e.Old) // an earlier failover could not be proven lossless
	return w
}

func TestASubscriptionFollowsThePrimary(t *testing.T) {
	t.Parallel()
	for _, mutation := range lockcore.Variants(t, "subscription stays") {
		e := labtest.StartEndpoint(t)
		w := waitBehind(t, e, mutation)
		_, channel := queuedWaiter(t, e.Old)
		e.SwapRoles(t)
		e.MoveAddress()

		hasMoved := func() bool { return e.New.PubSubNumSub(t.Context(), channel).Val()[channel] == 1 }
		if mutation == nil {
			eventually(t, "the subscription on the new primary", hasMoved)
		} else if w.isGrantedWithin(10) || hasMoved() {
			t.Error("the mutation was not noticed")
		}
	}
}

func TestAWaiterKeepsItsTicketUntilTheAddressMoves(t *testing.T) {
	t.Parallel()
	for _, mutation := range lockcore.Variants(t, "new ticket") {
		e := labtest.StartEndpoint(t)
		w := waitBehind(t, e, mutation)
		before, _ := queuedWaiter(t, e.Old)
		e.SwapRoles(t)
		if w.isGrantedWithin(6) {
			t.Fatal("a replica has granted the lock")
		}
		e.New.Del(t.Context(), queueKey("lock:job")) // so that the queue shows the next request
		e.MoveAddress()

		after, _ := queuedWaiter(t, e.New)
		if (after == before) != (mutation == nil) {
			t.Errorf("mutated: %v: queued as %s, and then as %s", mutation != nil, before, after)
		}
	}
}

func TestASubscriptionThatIsNeverCountedIsReplacedWithBackoff(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		server := s.nodes[0].redis
		k := s.acquire("job", tenMinutes)
		_, got := s.await()
		connectionsIn := func(d time.Duration) int {
			before := server.TotalConnectionCount()
			time.Sleep(d)
			return server.TotalConnectionCount() - before
		}
		connectionsIn(2 * time.Second)
		whileCounted := connectionsIn(10 * time.Second)

		// With a receiver on the unused channel alone, the scripts take the waiter's subscription for a pattern.
		other := server.NewSubscriber()
		other.Psubscribe("*-")
		defer other.Close()
		defer other.Punsubscribe("*-")
		go func() {
			for range other.Pmessages() {
				continue
			}
		}()
		whileUncounted := connectionsIn(40 * time.Second)
		if whileCounted > 1 || whileUncounted < 5 || whileUncounted > 15 {
			t.Errorf("%d new connections while the subscription counts, and %d afterwards", whileCounted, whileUncounted)
		}

		s.is("the release", k.Release(background), nil)
		if <-got == nil {
			t.Error("the waiter has not found the free lock")
		}
	})
}
