package consensus

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"dlock/lockcore/node"
	"dlock/lockcore/oneline"
)

// Etcd speaks etcd's v3 API as JSON over HTTP, to one member until that member fails. It is
// safe for concurrent use.
type Etcd struct {
	access
	transport *http.Transport
	member    atomic.Int64
	token     atomic.Pointer[string] // nil: not logged in
}

// OpenEtcd makes a client. o.PoolSize is how many connections are kept for further requests.
func OpenEtcd(rawURL string, o node.Options) (*Etcd, error) {
	a, err := newAccess("etcd", rawURL, o)
	if err != nil {
		return nil, err
	}
	c := &Etcd{access: a}
	c.transport = &http.Transport{
		DialContext:         c.dial,
		MaxIdleConnsPerHost: cmp.Or(o.PoolSize, 16),
		DisableCompression:  true,
	}
	return c, nil
}

// Close drops the connections. Leases run out by themselves.
func (c *Etcd) Close() error {
	c.transport.CloseIdleConnections()
	return nil
}

// Member is the address that the next request goes to.
func (c *Etcd) Member() string { return c.url.Addrs[c.member.Load()] }

type endpoint struct {
	path   string
	reads  bool // it is permitted in read-only mode
	repeat bool // it may be sent to the next member after it got no reply
	waits  bool // it has no timeout but the caller's
}

// object is a request. Keys and values in it are []byte, which JSON writes as base64.
type object = map[string]any

// maxReplySize bounds an answer, in bytes.
const maxReplySize = 256 << 20

// call sends a request to the members in turn, until one answers.
func (c *Etcd) call(ctx context.Context, e endpoint, in object, out any) (err error) {
	if c.options.ReadOnly && !e.reads {
		return node.ErrReadOnly
	}

	first := c.member.Load()
	members := int64(len(c.url.Addrs))
	var answered error // says more than the silence of a later member
	for n := range members {
		at := (first + n) % members
		err = c.callMember(ctx, c.url.Addrs[at], e, in, out)
		if !KindOf(err).Transient() {
			return err
		}

		c.member.CompareAndSwap(at, (at+1)%members)
		_, unsent := errors.AsType[*node.StageError](err)
		mayRepeat := e.repeat || unsent || errors.Is(err, errLearner)
		if ctx.Err() != nil || !mayRepeat {
			return err
		}
		if KindOf(err) == node.NotServing && (answered == nil || !errors.Is(err, errLearner)) {
			answered = err
		}
	}
	return cmp.Or(answered, err)
}

// callMember logs in where that is needed, and again when the token has ended.
func (c *Etcd) callMember(ctx context.Context, addr string, e endpoint, in object, out any) error {
	if c.options.Username == "" {
		return c.post(ctx, addr, "", e, in, out)
	}
	if token := c.token.Load(); token != nil {
		if err := c.post(ctx, addr, *token, e, in, out); KindOf(err) != node.Unauthorized {
			return err
		}
	}

	password, err := c.password(ctx)
	if err != nil {
		return err
	}
	var login struct{ Token string }
	credentials := object{"name": c.options.Username, "password": password}
	err = c.post(ctx, addr, "", endpoint{path: "auth/authenticate"}, credentials, &login)
	if source := c.options.PasswordSource; source != nil && KindOf(err) == node.Unauthorized {
		source.Refused()
	}
	if err != nil && !errors.Is(err, errNoUsers) {
		return err
	}

	c.token.Store(&login.Token)
	return c.post(ctx, addr, login.Token, e, in, out)
}

func (c *Etcd) post(ctx context.Context, addr, token string, e endpoint, in object, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if !e.waits {
		// A tunnel connects only while the first request is under way, so a new connection has both times.
		limit := time.AfterFunc(c.options.DialTimeout+c.options.Timeout, func() { cancel(node.ErrTimeout) })
		defer limit.Stop()
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
			if got.Reused {
				limit.Reset(c.options.Timeout)
			}
		}})
	}

	// TLS is the dialer's, and the bare transport follows neither proxies nor redirects.
	to := url.URL{Scheme: "http", Host: addr, Path: "/v3/" + e.path}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	// A member without a leader is to say so at once, instead of waiting for a leader.
	req.Header.Set("Grpc-Metadata-Hasleader", "true")
	if token != "" {
		req.Header.Set("Authorization", token)
	}

	var conn net.Conn
	captureConn := &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) { conn = got.Conn }}
	req = req.WithContext(httptrace.WithClientTrace(ctx, captureConn))
	c.requests.Add(1)
	resp, err := c.transport.RoundTrip(req)
	if err != nil {
		return c.roundTripError(ctx, err)
	}

	defer func() { _ = resp.Body.Close() }()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxReplySize))
	switch {
	case err != nil:
		return c.broken(cmp.Or(context.Cause(ctx), err))
	case resp.StatusCode == http.StatusServiceUnavailable && gatewayRejected(conn, answer):
		return errGatewayRejected
	case resp.StatusCode != http.StatusOK:
		return etcdRefusal(resp.StatusCode, answer, func(s string) string {
			return node.NewSecrets(token).Redact(c.redact(s))
		})
	case !bytes.Contains(answer, []byte(`"header"`)) || json.Unmarshal(answer, out) != nil:
		return errNoEtcd
	}
	return nil
}

// roundTripError explains a request that got no HTTP reply.
func (c *Etcd) roundTripError(ctx context.Context, err error) error {
	if strings.Contains(err.Error(), "malformed HTTP") {
		return errNoEtcd
	}
	if errors.Is(err, io.EOF) && !c.options.TLS {
		const text = "the server closed the connection; it may be shutting down, require TLS (etcds://), or not be etcd"
		return &Error{node.Unreachable, text, err}
	}
	return c.broken(cmp.Or(context.Cause(ctx), err))
}

var errNoEtcd error = &Error{
	Kind: node.Unreachable,
	Text: "not a valid etcd reply; check the port, and whether it requires TLS (etcds://)",
}

var errNoUsers error = &Error{Kind: node.Refused, Text: "etcd has no users"}

var errGatewayRejected error = &Error{
	Kind: node.NotServing,
	Text: "etcd's JSON gateway cannot connect to etcd; with --client-cert-auth, " +
		"the server's certificate needs the key usage clientAuth and a CA in --trusted-ca-file",
}

// gatewayRejected reports whether the gateway, which connects to its own member with the
// server's certificate, was rejected there. Often it reports only a closed connection.
func gatewayRejected(conn net.Conn, answer []byte) bool {
	secure, ok := conn.(*tls.Conn)
	if !ok || bytes.Contains(answer, []byte("etcdserver: ")) {
		return false
	}
	if bytes.Contains(answer, []byte("remote error: tls:")) {
		return true
	}

	chain := secure.ConnectionState().PeerCertificates
	limitsUsage := len(chain) > 0 && len(chain[0].ExtKeyUsage) > 0
	return limitsUsage && !slices.Contains(chain[0].ExtKeyUsage, x509.ExtKeyUsageClientAuth)
}

// errLearner rejects a request before it has any effect.
var errLearner error = &Error{
	Kind: node.NotServing,
	Text: "this etcd member is a learner; use a voting member in the URL",
}

// etcdRefusals are matched by message text, since the codes differ between its services.
var etcdRefusals = []struct {
	words string
	err   error
}{
	{"lease not found", ErrGone},
	{"session is expired", ErrGone},
	{"authentication is not enabled", errNoUsers},
	{"user name is empty", &Error{Kind: node.Unauthorized, Text: "etcd requires a user and a password, but none was given"}},
	{"authentication failed", &Error{Kind: node.Unauthorized, Text: "wrong password, or unknown etcd user"}},
	{"invalid auth token", &Error{Kind: node.Unauthorized, Text: "the etcd login has expired; try again"}},
	{"revision of auth store is old", &Error{Kind: node.Unauthorized, Text: "etcd's users have changed; try again"}},
	{"CommonName of client", &Error{
		Kind: node.Unauthorized,
		Text: "etcd accepts a certificate with a CommonName only over gRPC; " +
			"use a certificate without one, plus a user and password",
	}},
	{"permission denied", &Error{Kind: node.Forbidden, Text: "etcd denied permission to this user; see etcdctl role grant-permission"}},
	{"no leader", &Error{Kind: node.NotServing, Text: "etcd has no leader; a majority of its members must be up"}},
	{"not supported for learner", errLearner},
	{"request timed out", &Error{Kind: node.TimedOut, Text: "etcd did not reach consensus in time"}},
	{"HTTP request to an HTTPS server", &Error{Kind: node.Unreachable, Text: "the server requires TLS; use etcds://"}},
}

func etcdRefusal(status int, answer []byte, redact func(string) string) error {
	for _, r := range etcdRefusals {
		if bytes.Contains(answer, []byte(r.words)) {
			return r.err
		}
	}
	if status == http.StatusNotFound {
		return &Error{
			Kind: node.Refused,
			Text: "etcd's JSON gateway was not found; check the port, and start etcd with --enable-grpc-gateway",
		}
	}

	var said struct{ Message string }
	_ = json.Unmarshal(answer, &said) // some refusals are no JSON
	text := oneline.Text(redact(cmp.Or(strings.TrimPrefix(said.Message, "etcdserver: "), http.StatusText(status))))
	kind := node.Refused
	if status >= http.StatusInternalServerError || status == http.StatusTooManyRequests {
		kind = node.NotServing
	}
	return &Error{Kind: kind, Text: "etcd error: " + text[:min(len(text), 200)]}
}
