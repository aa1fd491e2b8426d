// Package access says how the stores other than Redis are reached and logged in to.
package access

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// Options are what a store is opened with, beside its URL. What the URL says goes first.
type Options struct {
	// Timeout bounds one round trip, and DialTimeout connecting with the login.
	Timeout, DialTimeout time.Duration
	User                 string
	// Password is asked at each login, and Refused is told of a login that failed. Either may be nil.
	Password func(context.Context) (string, error)
	Refused  func()
	// TLS asks for TLS with this configuration, whose ServerName may be empty. With nil the URL decides.
	TLS *tls.Config
	// Dial makes connections through a tunnel, which also looks the host names up; nil is direct.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
	// ReadOnly has every release end with [ErrReadOnly].
	ReadOnly bool
}

// Server is a store that was opened. All hosts of its URL are one server to dlock, since
// the store agrees on its locks by itself.
type Server interface {
	store.Server
	Close()
}

// Opener opens a store without I/O. Its error does not repeat the URL.
type Opener func(url string, o Options) (Server, error)

// ErrReadOnly is the answer to a release under [Options.ReadOnly].
var ErrReadOnly error = &evidence.Failure{Cause: evidence.Denied, Text: "dlock is read-only, so nothing was sent", Unsent: true}
