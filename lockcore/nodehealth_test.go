package lockcore_test

import (
	"slices"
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
