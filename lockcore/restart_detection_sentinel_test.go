package lockcore_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// One server is listed by its address and through its sentinel, and the third node is down.
func TestServersTakeNoSentinelForTheNode(t *testing.T) {
	t.Parallel()
	set := labtest.StartSentinel(t)
	sentinel := labtest.ClientAt(t, set.Sentinel)
	urls := []string{set.URL, set.Lab.Nodes()[0].URL(), labtest.FreeAddr(t)}
	for want, mutation := range lockcore.Outcomes(t, "sentinel run", lockcore.ErrNoQuorum, nil) {
		// A second connection to the server would correct the run ID.
		nodes, err := node.OpenAll(urls, node.Options{Timeout: stallTimeout, DialTimeout: stallTimeout, PoolSize: 1})
		if err != nil {
			t.Fatal(err)
		}
		d := &deployment{t: t, nodes: nodes}
		l := d.stallProofLocker(lockcore.WithDurable(), mutation)
		d.do([]int{1, 0}, "FLUSHALL")

		var hasReconnected atomic.Bool
		node.DriverOf(nodes[0]).OnConnect(func(context.Context, *redis.Conn) error {
			hasReconnected.Store(true)
			return nil
		})
		eventually(t, "a subscription on the sentinel", func() bool {
			return strings.Contains(sentinel.ClientList(t.Context()).Val(), "flags=P")
		})
		sentinel.ClientKillByFilter(t.Context(), "type", "pubsub")
		eventually(t, "a new connection to the sentinel", hasReconnected.Load)

		if _, err := l.TryAcquire(t.Context(), "job"); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
		_ = l.Close()
		node.CloseAll(nodes)
	}
}
