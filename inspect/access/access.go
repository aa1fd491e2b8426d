// Package access has the connection options and the server interface of the stores other than Redis.
// Its Go API is for dlock itself, and may change in any release.
package access

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// Options configure the connection to a store. Settings in the URL take precedence.
type Options struct {
	// Timeout bounds one round trip, and DialTimeout connecting with the login.
	Timeout, DialTimeout time.Duration
	User                 string
	// Password is called for each login, and Refused after a rejected login. Either may be nil.
	Password func(context.Context) (string, error)
	Refused  func()
	// TLS enables TLS with this configuration, whose ServerName may be empty. With nil the URL decides.
	TLS *tls.Config
	// Dial connects through a tunnel, which also resolves host names; nil connects directly.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
	// ReadOnly makes every release fail with [ErrReadOnly].
	ReadOnly bool
}

// Server is an open store. All hosts of its URL count as one server, since the store replicates its
// locks itself.
type Server interface {
	store.Server
	Close()
}

// Opener opens a store without I/O. Its error does not repeat the URL.
type Opener func(url string, o Options) (Server, error)

// ErrReadOnly is the result of a release under [Options.ReadOnly].
var ErrReadOnly error = &evidence.Failure{
	Cause:  evidence.Denied,
	Text:   "dlock is read-only, so nothing was sent",
	Unsent: true,
}
