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
// in the background first, and leaves a logged-in connection in the pool. No PING is needed while a request that has
// timed out still has its connection (reconnect_latereply.go).

// backgroundRequest is a request on the pool that goes on when its caller has timed out, and so keeps its connection.
type backgroundRequest struct {
	began   time.Time
	timeout time.Duration
	done    chan struct{}
	err     error
}

// sharedRequest lets concurrent requests wait for the same [backgroundRequest], instead of each opening a connection.
type sharedRequest struct {
	mu      sync.Mutex
	pending *backgroundRequest // the latest, or nil
}

// begin runs send in the background, as the pending request. The caller holds s.mu.
func (s *sharedRequest) begin(timeout time.Duration, send func() error) *backgroundRequest {
	r := &backgroundRequest{began: time.Now(), timeout: timeout, done: make(chan struct{})}
	s.pending = r
	go func() {
		defer close(r.done)
		r.err = send()

		s.mu.Lock()
		defer s.mu.Unlock()
		if s.pending == r {
			s.pending = nil
		}
	}()
	return r
}

// IsInDoubt reports whether the node has yet to recover from a TLS connection that failed or was slow. It has recovered
// once the server replies to a new connection within a second and [Node.IsBusy] is false. IsInDoubt is always false for
// a cluster and for a node of [FromClient].
func (n *Node) IsInDoubt() bool { return n.mainDialer().currentState() != serverHealthy }

// IsBusy reports whether the TLS server seems overloaded: within the last 10 s, it has taken more than a second to
// reply to the handshake or the PING of a new connection. IsBusy implies [Node.IsInDoubt].
func (n *Node) IsBusy() bool { return n.mainDialer().currentState() == serverBusy }

// AwaitLogin returns when the pool has a connection that replies, or when ctx ends. If ctx ends first, the login goes
// on, and the next caller gets its connection. The login ends with a PING, and not with the caller's request: a renewal
// that was sent late could shorten a TTL that has been extended since.
// AwaitLogin does nothing without TLS, for a cluster, and for a node of [FromClient].
func (d *Driver) AwaitLogin(ctx context.Context) error {
	if d.node.mainDialer() == nil {
		return nil
	}
	for login := d.joinLogin(); ; {
		select {
		case <-login.done:
			// An error reply shows that the connection works. If the error matters, the caller's request gets it too.
			if _, isReply := errors.AsType[redis.Error](login.err); isReply {
				return nil
			}
			return login.err
		case <-time.After(dialEvery):
			if !d.awaits(login) {
				login = d.joinLogin()
			}
		case <-ctx.Done():
			return &StageError{Hello, ctx.Err()}
		}
	}
}

// joinLogin returns the pending background request. It sends a PING with a long timeout instead if none is pending, or
// if the pending one is no longer awaited.
func (d *Driver) joinLogin() *backgroundRequest {
	d.background.mu.Lock()
	defer d.background.mu.Unlock()
	if r := d.background.pending; r != nil && d.awaits(r) {
		return r
	}
	return d.background.begin(d.node.timeout+d.node.options.DialTimeout, func() error {
		return d.patientClient().Ping(d.node.life).Err()
	})
}

// awaits reports whether r is still worth waiting for. A busy TLS server gets longer than the timeout of r.
func (d *Driver) awaits(r *backgroundRequest) bool {
	return time.Since(r.began) <= r.timeout || d.node.mainDialer().keepsWaiting(r.began)
}

// patientClient shares the pool and the hooks of the node's client. The node must have a main dialer, so that it is no
// cluster.
func (d *Driver) patientClient() *redis.Client {
	return d.client.(*redis.Client).WithTimeout(max(setupLimit, d.node.timeout))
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
