package node_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func openPatiently(t *testing.T, o node.Options, urls ...string) []*node.Node {
	t.Helper()
	o.Timeout = labtest.Patience
	o.DialTimeout = labtest.Patience
	nodes, err := node.OpenAll(urls, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.CloseAll(nodes) })
	return nodes
}

func pollRole(t *testing.T, n *node.Node) (role string, moved bool) {
	t.Helper()
	sent := time.Now()
	info, err := n.Client().Info(t.Context(), "replication").Result()
	if err != nil {
		t.Fatal(err)
	}
	role = node.InfoField(info, "role")
	return role, n.FollowPrimary(t.Context(), role, sent)
}

func TestAReaderMovesOnceItsAddressLeadsToTheNewPrimary(t *testing.T) {
	t.Parallel()
	e := labtest.StartEndpoint(t)
	withoutSocket := func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := e.Dial(ctx, network, addr)
		return struct{ net.Conn }{conn}, err
	}
	n := openPatiently(t, node.Options{Dialer: withoutSocket, ReadOnly: true}, e.URL)[0]
	pollRole(t, n)
	e.SwapRoles(t)

	demoted := time.Now()
	for range 50 {
		if role, moved := pollRole(t, n); role != "slave" || moved {
			t.Fatalf("before the address has followed: %s, moved: %t", role, moved)
		}
	}
	allowed := 2 + int64(time.Since(demoted).Seconds())
	if e.Dials.Load() > allowed || n.Connections() != 1 {
		t.Errorf("%d connections, %d of them in the pool", e.Dials.Load(), n.Connections())
	}

	e.MoveAddress()
	labtest.Eventually(t, "the move", func() bool {
		_, moved := pollRole(t, n)
		return moved
	})
	if !n.FollowPrimary(t.Context(), "slave", demoted) {
		t.Error("another caller's reply from before the move is not outdated")
	}
	if role, moved := pollRole(t, n); role != "master" || moved {
		t.Errorf("after the move: %s, moved again: %t", role, moved)
	}
}

func TestAReplicaThatWasChosenIsKept(t *testing.T) {
	t.Parallel()
	e := labtest.StartEndpoint(t)
	e.SwapRoles(t)
	n := openPatiently(t, node.Options{Dialer: e.Dial}, e.URL)[0]
	pollRole(t, n)
	e.MoveAddress()
	if role, moved := pollRole(t, n); role != "slave" || moved || e.Dials.Load() != 1 {
		t.Errorf("%s, moved: %t, %d connections", role, moved, e.Dials.Load())
	}
}

func TestOneRejectedWriteRetiresAllConnections(t *testing.T) {
	t.Parallel()
	e := labtest.StartEndpoint(t)
	client := openPatiently(t, node.Options{Dialer: e.Dial}, e.URL)[0].Client()
	write := func() error { return client.Incr(t.Context(), "a").Err() }
	taken := client.(*redis.Client).Conn()
	if taken.Ping(t.Context()).Err() != nil || write() != nil || taken.Close() != nil || e.Dials.Load() != 2 {
		t.Fatalf("want two working connections, made %d", e.Dials.Load())
	}
	e.SwapRoles(t)
	e.MoveAddress()
	if err := write(); node.Classify(err) != node.Replica {
		t.Fatalf("on the old primary: %v", err)
	}
	if err := write(); err != nil {
		t.Error(err)
	}
}
