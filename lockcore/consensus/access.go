package consensus

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"dlock/lockcore/node"
)

// access holds the members' addresses and the credentials.
type access struct {
	url      URL
	options  node.Options
	requests *atomic.Int64
}

func newAccess(scheme, rawURL string, o node.Options) (access, error) {
	u, err := Parse(rawURL)
	if err != nil {
		return access{}, err
	}
	if u.Scheme != scheme {
		return access{}, fmt.Errorf("the URL must begin with %s:// or %[1]ss://", scheme)
	}

	o.Username = cmp.Or(u.Username, o.Username)
	o.Password = cmp.Or(u.Password, o.Password)
	o.TLS = u.TLS || o.TLS
	o.Timeout = cmp.Or(o.Timeout, node.DefaultTimeout)
	o.DialTimeout = cmp.Or(o.DialTimeout, node.DefaultDialTimeout)
	if u.Password != "" {
		o.PasswordSource = nil
	}
	if o.Via != nil {
		o.Dialer = o.Via
	}

	if (o.Username == "") != (o.Password == "" && o.PasswordSource == nil) {
		return access{}, fmt.Errorf("a login needs both a user and a password; use %s://user:password@host", scheme)
	}
	return access{u, o, new(atomic.Int64)}, nil
}

// Addr is the members as the URL names them, without credentials.
func (a *access) Addr() string { return a.url.Addr() }

// Patience is how long a request may take that has to try every member.
func (a *access) Patience() time.Duration {
	return time.Duration(len(a.url.Addrs)) * (a.options.DialTimeout + a.options.Timeout)
}

// Requests counts what was sent so far.
func (a *access) Requests() int { return int(a.requests.Load()) }

func (a *access) password(ctx context.Context) (string, error) {
	if a.options.PasswordSource == nil {
		return a.options.Password, nil
	}
	password, err := a.options.PasswordSource.Password(ctx)
	if err != nil {
		return "", &Error{node.Unauthorized, "password: " + err.Error(), err}
	}
	return password, nil
}

func (a *access) redact(text string) string {
	return node.NewSecrets(a.options.Password).With(a.options.PasswordSource).Redact(text)
}

// dial connects to a member. Its errors are [node.StageError]s: nothing was sent.
func (a *access) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, a.options.DialTimeout)
	defer cancel()

	dial := a.options.Dialer
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	conn, err := dial(ctx, network, addr)
	if err != nil {
		return nil, &node.StageError{Stage: node.Dial, Err: err}
	}
	if !a.options.TLS {
		return conn, nil
	}

	config := cmp.Or(a.options.TLSConfig, &tls.Config{MinVersion: tls.VersionTLS12}).Clone()
	if config.ServerName == "" {
		config.ServerName, _, _ = net.SplitHostPort(addr)
	}
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, &node.StageError{Stage: node.TLS, Err: err}
	}
	return secure, nil
}

// Error is a failed request, in words for a person.
type Error struct {
	Kind  node.Kind
	Text  string
	cause error
}

func (e *Error) Error() string { return e.Text }

// Unwrap returns what went wrong below, if that was no answer of a server.
func (e *Error) Unwrap() error { return e.cause }

// ErrGone says that the lease, key or node is not there. A lock that is gone was lost.
var ErrGone error = &Error{Kind: node.Refused, Text: "the lease, session or key is gone"}

// KindOf tells what an error of a client means.
func KindOf(err error) node.Kind {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return node.Classify(err)
}

// broken wraps a connection error in an Error.
func (a *access) broken(err error) error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		// A server objects to our certificate after our side of the handshake is over.
		err = &node.StageError{Stage: node.TLS, Err: op}
	}
	return &Error{node.Classify(err), a.redact(node.Explain(err)), err}
}

// Hold is a lock that was taken.
type Hold struct {
	Key string // the holder's own key or node
	// Fence grows from holder to holder: the key's create_revision, or the node's czxid.
	Fence int64
}
