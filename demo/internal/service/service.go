// Package service acquires the demo's locks in PostgreSQL, etcd and ZooKeeper. In all three a
// lock belongs to a session, waiters queue on the server, and each acquisition has a
// fencing token. All names are in the demo's own namespace, so a server may be shared.
package service

import (
	"context"
	"net"
	"time"

	"dlock/lockcore/consensus"
	"dlock/lockcore/node"
)

// Hold is a lock that was taken.
type Hold = consensus.Hold

// Service is a server, or the members of one, that hands out locks.
type Service interface {
	// Prepare finds out whether the service can be used, and makes what locks need there.
	Prepare(ctx context.Context) error
	// Evict removes a lock without notifying its holder.
	Evict(ctx context.Context, h Hold) error
	// Clean removes what sessions have left behind.
	Clean(ctx context.Context) error

	connect(ctx context.Context, o Options) (conn, error)
}

// Options are those of one session.
type Options struct {
	Owner string
	// TTL is how long a session keeps its locks without a renewal. PostgreSQL has no such limit.
	TTL  time.Duration
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
}

// client leaves time to ask another member before the lease ends.
func (o Options) client() node.Options {
	patience := min(max(o.TTL/6, 400*time.Millisecond), 2*time.Second)
	return node.Options{Dialer: o.Dial, Timeout: patience, DialTimeout: patience}
}

// operator are the options for Prepare, Evict and Clean.
var operator = node.Options{Timeout: 5 * time.Second, DialTimeout: 3 * time.Second}

// conn is one service's implementation of a session. Only renew and close may run concurrently with other calls.
type conn interface {
	// lease is how long the session can be relied on after a renewal was sent, 0 for as long as it is connected.
	lease() time.Duration
	// renew returns consensus.ErrGone when the session is over.
	renew(ctx context.Context) error
	lock(ctx context.Context, name string, patience time.Duration) (Hold, error)
	unlock(ctx context.Context, h Hold) error
	close(ctx context.Context)
}
