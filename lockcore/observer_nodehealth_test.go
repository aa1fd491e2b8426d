package lockcore_test

import (
	"bytes"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"dlock/lockcore"
)

func TestEachOutageOfANodeIsReportedOnce(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		events := make(chan string, 1000)
		c := s.newClient()
		_ = c.locker.Close()
		var err error
		c.locker, err = lockcore.New(c.nodes, lockcore.WithTTL(s.plan.ttl), lockcore.WithObserver(lockcore.Observer{
			NodeFailed:   func(e lockcore.NodeError) { events <- e.Node + " failed" },
			NodeReturned: func(node string) { events <- node + " returned" },
		}))
		s.is("the Locker", err, nil)
		k, err := c.locker.Acquire(background, "job")
		s.is("the lock", err, nil)

		third := s.nodes[2]
		for _, step := range []func(){
			third.site.crash, third.site.recover,
			func() { third.refuse(outOfMemory) }, func() { third.refuse("") },
			third.site.crash, third.site.recover,
		} {
			step()
			time.Sleep(10 * time.Second)
		}
		s.is("the release", k.Release(background), nil)

		var got []string
		for len(events) > 0 {
			got = append(got, <-events)
		}
		name := c.nodes[2].Name()
		if want := slices.Repeat([]string{name + " failed", name + " returned"}, 2); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// One request to the third node hangs, and times out after the node has replied to a later one.
func lateTimeoutFailsAHealthyNode(s *scene) bool {
	var hasFailed, isHolding atomic.Bool
	c := s.newClient()
	_ = c.locker.Close()
	link := c.links[2]
	link.holdsUp = func(request []byte) bool {
		return bytes.Contains(request, []byte("lock:slow")) && !isHolding.Swap(true)
	}
	var err error
	c.locker, err = lockcore.New(c.nodes, s.plan.mutation, tenMinutes, lockcore.WithObserver(lockcore.Observer{
		NodeFailed: func(lockcore.NodeError) { hasFailed.Store(true) },
	}))
	s.is("the Locker", err, nil)
	s.is("the first lock", c.locker.Do(background, "job", noWork, lockcore.WithoutWait()), nil)
	time.Sleep(100 * time.Millisecond)

	link.heldUp.close()
	defer link.heldUp.open()
	_, err = c.locker.TryAcquire(background, "slow", unrenewed)
	s.is("the lock whose request hangs", err, nil)
	time.Sleep(100 * time.Millisecond)
	s.is("a later lock", c.locker.Do(background, "job", noWork, lockcore.WithoutWait()), nil)
	time.Sleep(10 * time.Second)
	return hasFailed.Load()
}
