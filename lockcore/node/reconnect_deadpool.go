package node

import (
	"context"
	"errors"
)

// A firewall that loses its state drops all open connections in silence. go-redis discards only the connection whose
// request has timed out, so a holder with a large pool would spend its lease on one timeout after the other.
// A timeout alone does not show that: a server that has stalled still has working connections, and needs no new logins.

// RetirePoolIfDead sends a PING on an idle connection, and retires the pool if that times out. Call it when the server
// has just replied on a connection that replaces a lost one, so that the silence is hardly the server's. If a stall
// begins at just that moment, the cost is new logins as the requests need them.
// It does nothing behind sentinels, for a cluster, and for a node of [FromClient], whose pools cannot be retired.
func (d *Driver) RetirePoolIfDead(ctx context.Context) {
	n := d.node
	if n.topology != Single || n.borrowed {
		return
	}
	if n.IsBusy() { // it may serve new connections long before the older ones
		return
	}
	// With one connection, the next request finds out as soon. And if that one is closed, the PING would dial early.
	if d.client.PoolStats().IdleConns < 2 {
		return
	}

	err := n.Ping(ctx)
	_, inSetup := errors.AsType[*StageError](err) // the idle connections were closed, and a new one is slow
	if Classify(err) == TimedOut && !inSetup {
		d.RetirePool()
	}
}
