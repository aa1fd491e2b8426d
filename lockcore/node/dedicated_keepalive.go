package node

import (
	"context"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// keepAliveInterval is below the idle timeouts of servers and proxies.
const keepAliveInterval = 2 * time.Second

// keepAlive keeps a connection that has sent WATCH from being closed as idle. It regularly repeats the WATCH for one
// key, which changes nothing. WATCH is better than PING here: it needs no further ACL permission, and a proxy cannot
// answer it without asking the server.
type keepAlive struct {
	timeout time.Duration
	// turn is a lock that each request holds until it has its reply. It also guards isWatching.
	turn       chan struct{}
	isWatching bool // the last command was WATCH, so no transaction is open
	// isPending says that a repeated WATCH is waiting for its reply, which it does without a timeout. A timeout would
	// close the connection and so lose the watched keys, although the server may recover before the caller's next
	// command.
	isPending atomic.Bool
}

type keepAliveKey struct{}

func newKeepAlive(timeout time.Duration) *keepAlive {
	return &keepAlive{timeout: timeout, turn: make(chan struct{}, 1), isWatching: true}
}

// start begins to repeat the WATCH of key on conn, until ctx ends.
func (k *keepAlive) start(ctx context.Context, conn *redis.Conn, key string) {
	conn.AddHook(relay(k.inTurn))
	own := context.WithValue(context.WithoutCancel(ctx), keepAliveKey{}, true)
	go func() {
		tick := time.NewTicker(keepAliveInterval)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				k.repeat(own, conn, key)
			}
		}
	}()
}

func (k *keepAlive) repeat(ctx context.Context, conn *redis.Conn, key string) {
	k.turn <- struct{}{}
	defer func() { <-k.turn }()
	if k.isWatching {
		k.isPending.Store(true)
		defer k.isPending.Store(false)
		_ = conn.Do(ctx, "watch", key) // ignore an error: if the connection is lost, the caller's next request fails too
	}
}

// inTurn is a hook that makes every other request wait until a repeated WATCH has its reply. The request times out if
// that reply does not come.
func (k *keepAlive) inTurn(ctx context.Context, r request, next sender) error {
	if ctx.Value(keepAliveKey{}) != nil {
		return next(ctx, r)
	}
	select {
	case k.turn <- struct{}{}:
	case <-ctx.Done():
		return r.fail(ctx.Err())
	case <-time.After(k.timeout):
		return r.fail(os.ErrDeadlineExceeded)
	}
	defer func() { <-k.turn }()
	k.isWatching = r.cmds[len(r.cmds)-1].Name() == "watch"
	return next(ctx, r)
}

// patientDialing is a hook that makes [patientConn] connections.
type patientDialing struct{ alive *keepAlive }

func (h patientDialing) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := next(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return patientConn{conn, h.alive}, nil
	}
}

func (patientDialing) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (patientDialing) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

// patientConn drops the read deadline that go-redis sets while a repeated WATCH awaits its reply, since a timeout would
// close the connection. go-redis has no option to turn off the timeout for a single command.
type patientConn struct {
	net.Conn
	alive *keepAlive
}

func (c patientConn) SetReadDeadline(t time.Time) error {
	if c.alive.isPending.Load() {
		t = time.Time{}
	}
	return c.Conn.SetReadDeadline(t)
}
