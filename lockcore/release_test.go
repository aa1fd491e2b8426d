package lockcore_test

import (
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

func TestReleaseReachesTheNewPrimaryBeforeItReturns(t *testing.T) {
	t.Parallel()
	e := labtest.StartEndpoint(t)
	n, err := node.Open(e.URL, node.Options{Dialer: e.Dial, Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	l, err := lockcore.New([]*node.Node{n}, lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(labtest.Patience))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	lock, err := l.TryAcquire(t.Context(), "job")
	if err != nil {
		t.Fatal(err)
	}

	e.SwapRoles(t)
	e.MoveAddress()
	if err := lock.Release(t.Context()); err != nil {
		t.Error(err)
	}
	if e.New.Exists(t.Context(), lock.Key()).Val() != 0 || len(l.Unreleased()) > 0 {
		t.Errorf("the lock is left: %v", l.Unreleased())
	}
}

func TestCloseFinishesTheReleaseOnAFarNode(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		c := s.newClient()
		c.links[2].latency = 30 * time.Millisecond
		s.is("the first lock", c.locker.Do(background, "other", noWork), nil)
		time.Sleep(time.Second)
		s.is("the second lock", c.locker.Do(background, "job", noWork, rarelyRenewed), nil)
		s.exit()
		time.Sleep(time.Second)
		if got := s.stored(2, "lock:job"); got != "" || s.stored(2, jobCounter) == "" {
			t.Errorf("the far node has %q, or never granted the lock", got)
		}
	})
}
