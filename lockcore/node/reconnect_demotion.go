package node

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
)

// After a planned failover behind one address, only new connections reach the new primary. The open ones stay on the
// old server, which is now a replica. A node then retires them: each finishes its request, and is not used again.
//
// A write shows the demotion by READONLY, and the next request tries the address again. Reads succeed on a replica,
// so a reader reports the role, and keeps its connections until a new one has reached a primary.

// The address may follow late, or never. The pause between attempts is a quarter of the time since the demotion,
// within these bounds.
const shortestRedialPause, longestRedialPause = time.Second, time.Minute

// demotion is the hook and the state with which a node leaves a server that has become a replica.
type demotion struct {
	generation atomic.Int64 // connections of an earlier one are retired

	mu         sync.Mutex
	wasPrimary bool
	noticedAt  time.Time // zero while the server is a primary
	redialAt   time.Time
	movedAt    time.Time
}

// FollowPrimary takes the role in a reply to ROLE, INFO or HELLO, and the time at which that command was sent.
// If the node's address has led to a primary and the reply is a replica's, it tries a new connection, with backoff.
// It reports whether the node has moved to a new primary, so that the reply is outdated.
//
// A server that has been a replica from the start is left alone. So are those of sentinels and clusters, which
// announce the new primary, and a client that was given to [FromClient].
func (n *Node) FollowPrimary(ctx context.Context, role string, sent time.Time) (moved bool) {
	if n.topology != Single || n.borrowed || n.endpoint.isAnnounced {
		return false
	}
	d := &n.endpoint.demotion
	d.mu.Lock()
	defer d.mu.Unlock()
	if role == "master" {
		d.wasPrimary = true
		d.noticedAt = time.Time{}
	}
	isReplica := role == "replica" || role == "slave"
	switch {
	case !isReplica || !d.wasPrimary:
		return false
	case d.movedAt.After(sent):
		return true
	case d.noticedAt.IsZero():
		d.noticedAt = time.Now()
	case time.Now().Before(d.redialAt):
		return false
	}

	moved = n.leadsToPrimary(ctx)
	d.redialAt = time.Now().Add(redialPause(time.Since(d.noticedAt)))
	if moved {
		d.generation.Add(1)
		d.movedAt = time.Now()
	}
	return moved
}

// RetirePool has the node replace the connections of its pool, which may lead to a server that has lost the address.
// It leaves the pool of [FromClient] alone.
func (d *Driver) RetirePool() { d.node.endpoint.demotion.generation.Add(1) }

func redialPause(demotedFor time.Duration) time.Duration {
	return min(max(shortestRedialPause, demotedFor/4), longestRedialPause)
}

// leadsToPrimary reports whether a new connection reaches a primary.
func (n *Node) leadsToPrimary(ctx context.Context) bool {
	fresh := n.duplicate(n.options)
	defer fresh.Close()
	fresh.nameless.Store(true) // saves a round trip

	// No ACL can deny HELLO, but servers before Redis 6 lack it.
	hello, err := fresh.Client().Do(ctx, "hello", 2).Result()
	if isRejection(err) {
		return InfoField(fresh.Client().Info(ctx, "replication").Val(), "role") == "master"
	}
	return replyFields(hello)["role"] == "master"
}

func (d *demotion) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		generation := d.generation.Load()
		conn, err := next(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &retirableConn{conn, d, generation}, nil
	}
}

// ProcessHook is no [relay], which would allocate for each command of a lock.
func (d *demotion) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		generation := d.generation.Load()
		return d.retireIfReadOnly(generation, next(ctx, cmd))
	}
}

func (d *demotion) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		generation := d.generation.Load()
		return d.retireIfReadOnly(generation, next(ctx, cmds))
	}
}

// retireIfReadOnly passes on the result of a request. go-redis discards only the connection that got READONLY, so
// each of the others would fail a write too.
func (d *demotion) retireIfReadOnly(generation int64, err error) error {
	if err != nil && Classify(err) == Replica {
		d.generation.CompareAndSwap(generation, generation+1)
	}
	return err
}

var errRetired = fmt.Errorf("another server may have this address now: %w", net.ErrClosed)

// retirableConn fails the check that go-redis makes before it reuses a connection, once it is retired.
// Closing it instead could lose the reply to a write on the new primary.
type retirableConn struct {
	net.Conn
	of         *demotion
	generation int64
}

func (c *retirableConn) isRetired() bool { return c.generation != c.of.generation.Load() }

func (c *retirableConn) SyscallConn() (syscall.RawConn, error) {
	if c.isRetired() {
		return nil, errRetired
	}
	if socket, ok := c.Conn.(syscall.Conn); ok {
		return socket.SyscallConn()
	}
	return noSocket{}, nil
}

func (c *retirableConn) Write(b []byte) (int, error) {
	if runtime.GOOS == "windows" && c.isRetired() { // go-redis makes no check there
		return 0, errRetired
	}
	return c.Conn.Write(b)
}

// noSocket passes the check of a connection that has no socket, such as a pipe to a tunnel.
type noSocket struct{}

func (noSocket) Control(func(uintptr)) error    { return nil }
func (noSocket) Read(func(uintptr) bool) error  { return nil }
func (noSocket) Write(func(uintptr) bool) error { return nil }
