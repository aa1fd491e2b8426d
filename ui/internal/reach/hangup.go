package reach

import (
	"context"
	"io"
	"net"
	"time"

	"dlock/lockcore/node"
	"dlock/ui/internal/shell"
)

// DialRedis is [Tunnel.Dial] that also pauses after a connection was closed without a reply, as by a load
// balancer without a backend. The command reports no failure then. Other stores cannot use this:
// PostgreSQL closes the connection of a cancel request in the same way.
func (t *Tunnel) DialRedis(ctx context.Context, _, addr string) (net.Conn, error) {
	if _, paused := t.hungUp.Load(addr); paused {
		// A connection instead of an error, so that the node reports the same cause as the first time.
		ours, theirs := net.Pipe()
		return closedConn{ours}, theirs.Close()
	}
	conn, err := t.dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return &hangUpConn{Conn: conn, tunnel: t, addr: addr}, nil
}

// hangUpConn starts a pause if the other end closes the connection before its first byte.
type hangUpConn struct {
	*shell.Conn
	tunnel *Tunnel
	addr   string
}

func (c *hangUpConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.check(err)
	return n, err
}

func (c *hangUpConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.check(err)
	return n, err
}

func (c *hangUpConn) check(err error) {
	if node.ClosedByPeer(err) && c.Pending() {
		c.tunnel.hungUp.Store(c.addr, true)
		time.AfterFunc(pause, func() { c.tunnel.hungUp.Delete(c.addr) })
	}
}

// closedConn is a connection that the other end has closed.
type closedConn struct{ net.Conn }

func (closedConn) Write([]byte) (int, error) { return 0, io.EOF }
