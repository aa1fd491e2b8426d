package lockcore_test

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// usedLocker has open connections to the endpoint and to the other nodes.
func usedLocker(t *testing.T, e *labtest.Endpoint, others ...*node.Node) *lockcore.Locker {
	t.Helper()
	n, err := node.Open(e.URL, node.Options{Dialer: e.Dial, Timeout: stallTimeout, DialTimeout: stallTimeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	d := &deployment{t: t, nodes: append([]*node.Node{n}, others...)}
	l := d.stallProofLocker(lockcore.WithDurable()) // or the new primary would begin in quarantine
	k := d.acquire(l, "earlier")
	eventually(t, "the first lock on all nodes", func() bool { return allEqual(d.stored(k.Key()), k.Token().String()) })
	return l
}

func TestAnAcquisitionWithoutAWaitReachesTheNewPrimary(t *testing.T) {
	t.Parallel()
	for _, noWait := range []lockcore.Option{lockcore.WithoutWait(), lockcore.WithWait(0)} {
		e := labtest.StartEndpoint(t)
		l := usedLocker(t, e)
		e.SwapRoles(t)
		e.MoveAddress()

		k, err := l.Acquire(t.Context(), "job", noWait)
		if err != nil {
			t.Fatal(err)
		}
		if stored := e.New.Get(t.Context(), k.Key()).Val(); stored != k.Token().String() {
			t.Errorf("the new primary has %q", stored)
		}
	}
}

func TestALoneReplicaFailsAfterOneNewConnection(t *testing.T) {
	t.Parallel()
	e := labtest.StartEndpoint(t)
	l := usedLocker(t, e)
	e.SwapRoles(t)

	var attempts atomic.Int64
	_, err := l.Acquire(t.Context(), "job", lockcore.WithoutWait(), countingFailedPolls(&attempts))
	if !errors.Is(err, lockcore.ErrNoQuorum) || attempts.Load() != 2 {
		t.Errorf("after %d attempts: %v", attempts.Load(), err)
	}
}

// Of three nodes one is down, and only the second grants the first attempt. Another client then takes that node or
// the new primary, so the attempts have two grants together, and no quorum.
func TestARetryCountsNoVoteOfTheFirstAttempt(t *testing.T) {
	t.Parallel()
	for _, taken := range []string{"the new primary", "the node that has granted"} {
		t.Run(taken, func(t *testing.T) {
			e := labtest.StartEndpoint(t)
			d := deployWithTimeout(t, lab.Process, 3, stallTimeout)
			l := usedLocker(t, e, d.nodes[1:]...)
			d.kill(2)
			e.SwapRoles(t)
			e.MoveAddress()

			second := labtest.Client(t, d.lab.Nodes()[1])
			servers := map[string]*redis.Client{"the new primary": e.New, "the node that has granted": second}
			interfere := sync.OnceFunc(func() {
				if second.Exists(t.Context(), "lock:job").Val() != 1 {
					t.Error("the first attempt has no vote")
				}
				servers[taken].Set(t.Context(), "lock:job", "other", stallProofTTL)
			})
			betweenAttempts := lockcore.Observer{Refused: func(string, error) { interfere() }}

			_, err := l.TryAcquire(t.Context(), "job", lockcore.WithObserver(betweenAttempts))
			refusal, ok := errors.AsType[*lockcore.NotAcquiredError](err)
			if !ok || refusal.Votes != 1 {
				t.Errorf("got %v, want a refusal with one vote", err)
			}
		})
	}
}
