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

// After a planned failover behind one address, only new connections reach the new primary. The open connections stay on
// the old server, which has been demoted to a replica. The node then retires those connections.
//
// A write notices the demotion by the error READONLY, and the next request dials the address again. Reads succeed on a
// replica, so code that only reads must pass the server's role to [Node.FollowPrimary]. In that case the node keeps its
// connections until a test connection has reached a primary.

// The address may be switched to the new primary late, or never. So the pause between two test connections is a quarter
// of the time since the demotion, within these bounds.
const shortestRedialPause, longestRedialPause = time.Second, time.Minute

// demotion retires a node's connections when their server has become a replica. It is a go-redis hook, and also has the
// state of [Node.FollowPrimary].
type demotion struct {
	generation atomic.Int64 // adding 1 retires all connections that were dialed before

	mu         sync.Mutex
	wasPrimary bool
	noticedAt  time.Time // zero while the server is a primary
	redialAt   time.Time
	movedAt    time.Time
}

// FollowPrimary moves the node to a new primary at the same address. role is from the server's reply to ROLE, INFO or
// HELLO, and sent is when that command was sent. If a server that was a primary now reports that it is a replica,
// FollowPrimary opens a test connection, with backoff. If that reaches a primary, the old connections are retired. The
// result is true if the node has moved since sent; the caller's reply then came from the old server.
//
// It does nothing if the server has been a replica from the start, or if the node is borrowed. It also does nothing for
// the servers of sentinels and clusters, since those announce the new primary's address.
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

// RetirePool retires all connections of the node's pool. Call it when the node's address may now lead to another server
// than the one that they are connected to. It has no effect on a node of [FromClient].
func (d *Driver) RetirePool() { d.node.endpoint.demotion.generation.Add(1) }

func redialPause(demotedFor time.Duration) time.Duration {
	return min(max(shortestRedialPause, demotedFor/4), longestRedialPause)
}

// leadsToPrimary reports whether a new connection reaches a primary.
func (n *Node) leadsToPrimary(ctx context.Context) bool {
	fresh := n.duplicate(n.options)
	defer fresh.Close()
	fresh.nameless.Store(true) // skip CLIENT SETNAME, which saves a round trip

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

// ProcessHook is written out instead of using [relay], which would allocate memory for each command of a lock.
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

// retireIfReadOnly returns err, and retires all of the node's connections if err is READONLY. go-redis discards only
// the connection that got this error, so each other pooled connection would fail one write too.
func (d *demotion) retireIfReadOnly(generation int64, err error) error {
	if err != nil && Classify(err) == Replica {
		d.generation.CompareAndSwap(generation, generation+1)
	}
	return err
}

var errRetired = fmt.Errorf("another server may have this address now: %w", net.ErrClosed)

// retirableConn is a connection that can be retired. go-redis calls SyscallConn to check a pooled connection before it
// reuses it. For a retired connection that call fails, and go-redis discards the connection. Closing retired
// connections at once would be unsafe: one may already lead to the new primary, and be waiting for the reply to a
// write.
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
	if runtime.GOOS == "windows" && c.isRetired() { // go-redis does not call SyscallConn on Windows
		return 0, errRetired
	}
	return c.Conn.Write(b)
}

// noSocket is a [syscall.RawConn] that does nothing. It lets a connection without a socket, such as a pipe to a tunnel,
// pass the check that go-redis makes before it reuses a connection.
type noSocket struct{}

func (noSocket) Control(func(uintptr)) error    { return nil }
func (noSocket) Read(func(uintptr) bool) error  { return nil }
func (noSocket) Write(func(uintptr) bool) error { return nil }
