package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// go-redis logs in on behalf of a request, and closes the connection if that request's time runs out. On a busy or
// distant TLS server, each attempt could end so. A PING with a long timeout logs in instead, in the background.

// backgroundLogin is one such PING.
type backgroundLogin struct {
	began time.Time
	done  chan struct{}
	err   error
}

// sharedLogin lets all requests wait for one connection.
type sharedLogin struct {
	mu      sync.Mutex
	pending *backgroundLogin // the latest, or nil
}

// IsInDoubt reports whether a TLS connection has failed or been late, and no new one has had a reply in time since.
// It is false for a cluster and for [FromClient].
func (n *Node) IsInDoubt() bool { return n.mainDialer().currentState() != serverHealthy }

// IsBusy is IsInDoubt for a server that has just taken more than a second for one step of a new connection.
func (n *Node) IsBusy() bool { return n.mainDialer().currentState() == serverBusy }

// AwaitLogin returns when the pool has a connection that replies, or ctx ends. The login goes on after that, so that
// its connection serves the next caller. No request is sent late that way, which could shorten a TTL.
func (d *Driver) AwaitLogin(ctx context.Context) error {
	login := d.joinLogin()
	select {
	case <-login.done:
		return login.err
	case <-ctx.Done():
		return &StageError{Hello, ctx.Err()}
	}
}

// joinLogin returns the pending login while that is worth waiting for, and otherwise begins one.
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

// pingPatiently takes an error reply for a success, since the caller's request gets its own.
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
