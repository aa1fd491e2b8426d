package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"syscall"
)

// tlsFor is how connections to the target are encrypted, nil for not at all.
func (o Options) tlsFor(t target) *tls.Config {
	if t.network == "unix" || t.tls == nil && !o.TLS {
		return nil
	}
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if o.TLSConfig != nil {
		c = o.TLSConfig.Clone()
	}
	c.InsecureSkipVerify = c.InsecureSkipVerify || t.insecure
	return c
}

// dialing settles TLS for a target, and returns options whose dialer does it.
func (n *Node) dialing(o Options, t *target) Options {
	c := o.tlsFor(*t)
	t.tls, o.Dialer = c, n.dialer(o.Dialer, c)
	if o.Via != nil {
		o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
			return n.tunnel(ctx, network, addr, c)
		}
	}
	return o
}

// dialer makes connections and says at which stage one failed. It does TLS
// itself, since go-redis' own way to do it does not heed a context, and since
// the certificate has to be for the address that is dialed: of a cluster or
// behind sentinels that is not the one of the URL.
func (n *Node) dialer(dial dialFunc, c *tls.Config) dialFunc {
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		if c != nil {
			return n.dialerTo(addr).connectPoolFirst(ctx, connector{
				node:    n,
				dial:    func(ctx context.Context) (net.Conn, error) { return dial(ctx, network, addr) },
				encrypt: func(ctx context.Context, raw net.Conn) (net.Conn, error) { return handshake(ctx, raw, addr, c) },

				serverName: serverName(addr, c),
			})
		}
		raw, err := dial(ctx, network, addr)
		if err != nil {
			return nil, &StageError{Dial, err}
		}
		return raw, nil
	}
}

// wrappedSocket lets go-redis check the socket under a wrapper, such as TLS, before it uses the connection again.
// The end of the stream or an unread record, such as close_notify, discards the connection.
type wrappedSocket struct {
	net.Conn
	socket syscall.Conn
}

func (c wrappedSocket) SyscallConn() (syscall.RawConn, error) { return c.socket.SyscallConn() }

func withSocket(conn, raw net.Conn) net.Conn {
	if socket, ok := raw.(syscall.Conn); ok {
		return wrappedSocket{conn, socket}
	}
	return conn
}

// handshake begins TLS with the server at addr.
func handshake(ctx context.Context, raw net.Conn, addr string, c *tls.Config) (net.Conn, error) {
	if c.ServerName == "" {
		c = c.Clone()
		c.ServerName = serverName(addr, c)
	}
	conn := tls.Client(raw, c)
	err := conn.HandshakeContext(ctx)
	if ClosedByPeer(err) {
		err = redisHandshakeError{err}
	}
	return &tlsConn{conn}, err
}

func serverName(addr string, c *tls.Config) string {
	host, _, _ := net.SplitHostPort(addr) // an address without a port is the name
	return cmp.Or(c.ServerName, host, addr)
}

// noting has a dialer remember whether the server is on this machine.
func (n *Node) noting(dial func(ctx context.Context, network, addr string) (net.Conn, error)) func(ctx context.Context, network, addr string) (net.Conn, error) {
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err == nil {
			remote, ok := conn.RemoteAddr().(*net.TCPAddr)
			n.nearby.Store(ok && remote.IP.IsLoopback())
		}
		return conn, err
	}
}

// tlsConn tells why a server hangs up. What it objects to in our certificate
// comes after our side of the handshake is over; if the connection is broken by
// then, a write only finds that, and the reason is still there to be read.
type tlsConn struct{ *tls.Conn }

func (c *tlsConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if hasErrno(err, systemErrnos.closed) {
		var remote *net.OpError
		if _, why := c.Conn.Read(make([]byte, 1)); errors.As(why, &remote) && remote.Op == "remote error" {
			err = why
		}
	}
	return n, err
}
