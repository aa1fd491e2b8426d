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
