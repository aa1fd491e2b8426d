package lockcore_test

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// usedLocker has open connections to the endpoint and to the other nodes.
func usedLocker(t *testing.T, url string, dial redis.DialHook, others ...*node.Node) *lockcore.Locker {
	t.Helper()
	n, err := node.Open(url, node.Options{Dialer: dial, Timeout: stallTimeout, DialTimeout: stallTimeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	d := &deployment{t: t, nodes: append([]*node.Node{n}, others...)}
	l := d.stallProofLocker(lockcore.WithDurable()) // or the new primary would begin in quarantine
	k := d.acquire(l, "earlier", lockcore.WithWait(0))
	eventually(t, "the first lock on all nodes", func() bool { return allEqual(d.stored(k.Key()), k.Token().String()) })
	return l
}

func TestAnAcquisitionWithoutAWaitReachesTheNewPrimary(t *testing.T) {
	t.Parallel()
	for _, noWait := range []lockcore.Option{lockcore.WithoutWait(), lockcore.WithWait(0)} {
		e := labtest.StartEndpoint(t)
		l := usedLocker(t, e.URL, e.Dial)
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
	l := usedLocker(t, e.URL, e.Dial)
	e.SwapRoles(t)

	var attempts atomic.Int64
	_, err := l.Acquire(t.Context(), "job", lockcore.WithoutWait(), countingFailedPolls(&attempts))
	if !errors.Is(err, lockcore.ErrNoQuorum) || attempts.Load() != 2 {
		t.Errorf("after %d attempts: %v", attempts.Load(), err)
	}
}

// Of three nodes one is down, and only the second grants the first attempt. If another client then takes that node or
// the new primary, the attempts have two grants together, and no quorum.
func TestARetryCountsNoVoteOfTheFirstAttempt(t *testing.T) {
	t.Parallel()
	for _, taken := range []string{"none", "the new primary", "the second node"} {
		t.Run(taken, func(t *testing.T) {
			e := labtest.StartEndpoint(t)
			d := deployWithTimeout(t, lab.Process, 3, stallTimeout)
			var link gatedLink
			l := usedLocker(t, e.URL, link.through(e.Dial), d.nodes[1:]...)
			d.kill(2)
			e.SwapRoles(t)
			e.MoveAddress()

			// The first attempt stays open while its request to the old primary is held up.
			link.gate.close()
			defer link.gate.open()
			result := make(chan waiterTurn, 1)
			go func() {
				k, err := l.TryAcquire(t.Context(), "job")
				result <- waiterTurn{lock: k, err: err}
			}()
			second := labtest.Client(t, d.lab.Nodes()[1])
			var firstToken string
			eventually(t, "the first attempt's vote", func() bool {
				firstToken = second.Get(t.Context(), "lock:job").Val()
				return firstToken != ""
			})
			server := map[string]*redis.Client{"the new primary": e.New, "the second node": second}[taken]
			if server != nil {
				server.Set(t.Context(), "lock:job", "other", stallProofTTL)
			}
			link.gate.open()

			got := <-result
			refusal, isRefused := errors.AsType[*lockcore.NotAcquiredError](got.err)
			if server != nil && (!isRefused || refusal.Votes != 1) {
				t.Errorf("got %v, want a refusal with one vote", got.err)
			}
			if server == nil && (got.err != nil || got.lock.Token().String() == firstToken) {
				t.Errorf("got %v, want a lock with a new token", got.err)
			}
		})
	}
}

// gatedLink holds up requests while its gate is closed.
type gatedLink struct{ gate barrier }

func (g *gatedLink) through(dial redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return gatedConn{conn, &g.gate}, nil
	}
}

type gatedConn struct {
	net.Conn
	gate *barrier
}

func (c gatedConn) Write(request []byte) (int, error) {
	c.gate.pass(nil)
	return c.Conn.Write(request)
}
