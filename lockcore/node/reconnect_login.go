package node

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// go-redis logs a new connection in as part of the first request, and closes the connection if that request times out.
// On a busy or distant TLS server, every request could time out during the login. So a PING with a long timeout is sent
// in the background first, and leaves a logged-in connection in the pool.

// backgroundLogin is a PING in the background that makes the pool connect and log in.
type backgroundLogin struct {
	began time.Time
	done  chan struct{}
	err   error
}

// sharedLogin lets concurrent requests wait for the same [backgroundLogin], instead of each opening a connection.
type sharedLogin struct {
	mu      sync.Mutex
	pending *backgroundLogin // the latest, or nil
}

// IsInDoubt reports whether the node has yet to recover from a TLS connection that failed or was slow. It has recovered
// once the server replies to a new connection within a second and [Node.IsBusy] is false. IsInDoubt is always false for
// a cluster and for a node of [FromClient].
func (n *Node) IsInDoubt() bool { return n.mainDialer().currentState() != serverHealthy }

// IsBusy reports whether the TLS server seems overloaded: within the last 10 s, it has taken more than a second to
// reply to the handshake or the PING of a new connection. IsBusy implies [Node.IsInDoubt].
func (n *Node) IsBusy() bool { return n.mainDialer().currentState() == serverBusy }

// AwaitLogin returns when the pool has a connection that replies, or when ctx ends. If ctx ends first, the login goes
// on, and the next caller gets its connection. Only a PING stays pending, and never the caller's own request: a renewal
// that reached the server late could shorten a TTL that has been extended since.
func (d *Driver) AwaitLogin(ctx context.Context) error {
	login := d.joinLogin()
	select {
	case <-login.done:
		return login.err
	case <-ctx.Done():
		return &StageError{Hello, ctx.Err()}
	}
}

// joinLogin returns the running background login. It begins a new one if none is running, or if the running one has
// taken longer than the timeouts of a dial and a command together. A busy TLS server gets longer.
func (d *Driver) joinLogin() *backgroundLogin {
	d.login.mu.Lock()
	defer d.login.mu.Unlock()
	if login := d.login.pending; login != nil {
		isOverdue := time.Since(login.began) > d.node.timeout+d.node.options.DialTimeout
		if !isOverdue || d.node.mainDialer().keepsWaiting(login.began) {
			return login
		}
	}

	login := &backgroundLogin{began: time.Now(), done: make(chan struct{})}
	d.login.pending = login
	go func() {
		defer close(login.done)
		login.err = d.pingPatiently()

		d.login.mu.Lock()
		defer d.login.mu.Unlock()
		if d.login.pending == login {
			d.login.pending = nil
		}
	}()
	return login
}

// pingPatiently sends a PING with a long timeout. An error reply counts as success: it shows that the connection works,
// and if the error matters, the caller's request will get it too.
func (d *Driver) pingPatiently() error {
	client, isOneServer := d.client.(*redis.Client)
	if !isOneServer {
		return nil
	}
	err := client.WithTimeout(setupLimit).Ping(d.node.life).Err()
	if _, isReply := errors.AsType[redis.Error](err); isReply {
		return nil
	}
	return err
}

// connectPoolFirst is [tlsDialer.connect], but a [Yielding] dial of a holder can first offer its connection to the pool
// if the server is busy. The renewals would otherwise need a second handshake, at the end of the server's queue.
func (d *tlsDialer) connectPoolFirst(ctx context.Context, c connector) (net.Conn, error) {
	conn, err := d.connect(ctx, c)
	mayPoolNeedIt := d == c.node.mainDialer() && c.node.hasLeases() && c.node.IsBusy()
	yield, _ := ctx.Value(yieldingKey{}).(Yield)
	if err != nil || yield.Offer == 0 || !mayPoolNeedIt {
		return conn, err
	}

	_ = conn.Close() // it is unused, and so becomes a spare
	DriverOf(c.node).joinLogin()
	select {
	case <-time.After(yield.Offer):
	case <-ctx.Done():
	}
	return d.connect(ctx, c) // it takes the spare again if the pool has left that
}
