package benchmark

import (
	"context"
	"fmt"
	"testing"

	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
)

// What dlock says of another library's locks is held against the library itself,
// which stands in this module and not in the product's.
func TestTheInspectorKnowsTheLocksOfOthers(t *testing.T) {
	for library, c := range map[string]struct {
		nodes int
		open  func(connect) (locker, error)
	}{
		"redsync":   {3, openRedsync(false)},
		"redislock": {1, openRedislock},
	} {
		t.Run(library, func(t *testing.T) {
			l := labtest.Start(t, lab.Config{Nodes: c.nodes, Kind: lab.Embedded})
			var addrs []string
			for _, n := range l.Nodes() {
				addrs = append(addrs, n.Addr())
			}
			peer, err := c.open(connect{addrs: addrs, pool: 2})
			if err != nil {
				t.Fatal(err)
			}
			defer peer.close()
			held, err := peer.acquire(t.Context(), "orders:42")
			if err != nil {
				t.Fatal(err)
			}
			nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
			if err != nil {
				t.Fatal(err)
			}
			defer node.CloseAll(nodes)
			inspector := inspect.New(nodes, inspect.Config{Match: []string{peerPrefix + "*"}})
			lock := only(t, inspector)
			if lock.Library != library || lock.State != inspect.Held || lock.Votes.Agree != c.nodes {
				t.Fatalf("seen as %s of %s by %d nodes", lock.State, lock.Library, lock.Votes.Agree)
			}
			owner, _ := lock.Holder()

			// Another client's token releases nothing, the one that was seen does.
			if other, err := inspect.PlanRelease(lock, owner.Token+"x"); err == nil {
				if r := inspector.Execute(t.Context(), other, false); r.Outcome == inspect.OutReleased {
					t.Error("released with another token")
				}
			}
			plan, err := inspect.PlanRelease(lock, owner.Token)
			if err != nil {
				t.Fatal(err)
			}
			if r := inspector.Execute(t.Context(), plan, false); r.Outcome != inspect.OutReleased {
				t.Errorf("the release: %s", r.Outcome)
			}
			if err := held.release(context.Background()); err == nil {
				t.Errorf("%s still thinks that it held the lock", library)
			}
			next, err := peer.acquire(t.Context(), "orders:42")
			if err != nil {
				t.Fatalf("%s cannot take the lock again: %v", library, err)
			}
			if err := next.release(context.Background()); err != nil {
				t.Errorf("%s: %v", library, err)
			}
		})
	}
}

// A lock of rueidislock is most of several keys, and server and client tell each
// other at once when one goes.
func TestTheInspectorKnowsALockOfSeveralKeys(t *testing.T) {
	for _, majority := range []int32{2, 4, 7} {
		t.Run(fmt.Sprint(majority), func(t *testing.T) { releaseRueidislock(t, majority) })
	}
}

func releaseRueidislock(t *testing.T, majority int32) {
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	open := func() rueidislock.Locker {
		locker, err := rueidislock.NewLocker(rueidislock.LockerOption{
			KeyMajority: majority, ClientOption: rueidis.ClientOption{InitAddress: []string{l.Nodes()[0].Addr()}},
			// The library gives up a key for good after this timeout. The default of 20 ms expires on a busy machine.
			TryNextAfter: labtest.Patience,
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(locker.Close)
		return locker
	}
	first, second := open(), open()
	held, release, err := first.WithContext(t.Context(), "orders")
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	// The library takes the keys beyond the majority in the background.
	c := labtest.Client(t, l.Nodes()[0])
	labtest.Eventually(t, "all keys are taken", func() bool { return c.DBSize(t.Context()).Val() == int64(2*majority-1) })
	next := make(chan error, 1)
	go func() {
		_, release, err := second.WithContext(t.Context(), "orders")
		if err == nil {
			release()
		}
		next <- err
	}()
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	inspector := inspect.New(nodes, inspect.Config{Match: []string{"rueidislock:*"}})
	lock := only(t, inspector)
	owner, _ := lock.Holder()
	if lock.Library != "rueidislock" || lock.State != inspect.Held || lock.ID.Key != "rueidislock:0:orders" {
		t.Fatalf("%q is seen as %s of %s", lock.ID.Key, lock.State, lock.Library)
	}
	// As dlock release does, which does not scan.
	named, err := inspector.Get(t.Context(), lock.ID.Key)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := inspect.PlanRelease(*named.Locks[0], owner.Token)
	if err != nil {
		t.Fatal(err)
	}
	if r := inspector.Execute(t.Context(), plan, false); r.Outcome != inspect.OutReleased {
		t.Errorf("the release: %s %+v", r.Outcome, r.Nodes)
	}
	<-held.Done()
	if err := <-next; err != nil {
		t.Errorf("who waited: %v", err)
	}
}

func only(t *testing.T, i *inspect.Inspector) inspect.Lock {
	t.Helper()
	s, err := i.Look(t.Context())
	if err != nil || len(s.Locks) != 1 {
		t.Fatalf("%d locks, %v", len(s.Locks), err)
	}
	return *s.Locks[0]
}
