package labtest

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
)

// Endpoint is one address for a primary and its replica, as managed services have. Connect with [Endpoint.Dial].
type Endpoint struct {
	URL string
	// Old is the primary at the start, and New its replica.
	Old, New *redis.Client
	// Dials counts the calls of Dial.
	Dials atomic.Int64

	hasMoved atomic.Bool
}

// StartEndpoint returns once the replica is in sync.
func StartEndpoint(t testing.TB) *Endpoint {
	t.Helper()
	args := []string{"--repl-diskless-sync-delay", "0"}
	nodes := Start(t, lab.Config{Nodes: 2, Kind: lab.Process, Args: args}).Nodes()
	e := &Endpoint{URL: nodes[0].URL(), Old: Client(t, nodes[0]), New: Client(t, nodes[1])}
	host, port, _ := net.SplitHostPort(nodes[0].Addr())
	must(t, e.New.Do(t.Context(), "replicaof", host, port).Err())
	awaitReplicationInfo(t, e.Old, "state=online")
	// The primary says so once it has sent its snapshot. A failover is aborted until the replica has loaded that.
	awaitReplicationInfo(t, e.New, "master_link_status:up")
	return e
}

// Dial connects to the server that the address leads to at present.
func (e *Endpoint) Dial(ctx context.Context, network, _ string) (net.Conn, error) {
	e.Dials.Add(1)
	server := e.Old
	if e.hasMoved.Load() {
		server = e.New
	}
	return new(net.Dialer).DialContext(ctx, network, server.Options().Addr)
}

// SwapRoles is a planned failover, which loses no write and closes no connection.
func (e *Endpoint) SwapRoles(t testing.TB) {
	t.Helper()
	err := e.Old.Do(t.Context(), "failover").Err()
	if redis.HasErrorPrefix(err, "unknown command") {
		t.Skip("FAILOVER requires Redis 6.2")
	}
	must(t, err)
	awaitReplicationInfo(t, e.Old, "master_link_status:up")
}

// MoveAddress leads new connections to New.
func (e *Endpoint) MoveAddress() { e.hasMoved.Store(true) }

func awaitReplicationInfo(t testing.TB, c *redis.Client, text string) {
	t.Helper()
	Eventually(t, text, func() bool { return strings.Contains(c.Info(t.Context(), "replication").Val(), text) })
}
