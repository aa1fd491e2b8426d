package node

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"
)

const (
	// maxSpares allows one spare connection each for a Locker's pool, watch and subscription. More spares would only
	// use up connections of a server that is close to maxclients.
	maxSpares = 3
	// longestLogin is the number of replies after which a new connection is assumed to have logged in and served its
	// first request.
	longestLogin = 5
)

// keepSpare stores the connection of s for the next dial. The connection is closed if no dial takes it before
// s.expires, or at once if maxSpares are stored already.
func (d *tlsDialer) keepSpare(s *setup) {
	ctx, cancel := context.WithDeadline(d.life, s.expires)
	stop := context.AfterFunc(ctx, func() { _ = s.conn.Close() })
	s.keep = func() bool {
		defer cancel()
		return stop()
	}
	select {
	case d.spares <- s:
	default:
		cancel()
	}
}

// prepareSpare runs after a timeout has closed a connection during its login. It waits for pause, and then begins a
// setup whose connection becomes a spare, unless a dial has begun a setup by then. Without the spare, a request whose
// timeout is long enough for a handshake or for a login, but not for both, would never succeed.
func (d *tlsDialer) prepareSpare(pause time.Duration) {
	wasted := time.Now()
	select {
	case <-time.After(pause + dialEvery):
	case <-d.life.Done():
	}

	d.mu.Lock()
	c := d.latest
	isReplaced := !d.heldFrom.Before(wasted) || len(d.pending) > 0
	d.mu.Unlock()
	if isReplaced {
		return
	}
	ctx, cancel := context.WithTimeout(d.life, d.limit)
	defer cancel()
	own, _ := d.begin(ctx, c) // ignore a failure: the next request dials again and sees any error itself
	own.leave()
}

// takeSpare returns a spare connection that is still usable, or nil. It closes the unusable spares that it comes
// across.
func (d *tlsDialer) takeSpare() *setup {
	for {
		select {
		case s := <-d.spares:
			switch {
			case !s.keep():
			case s.generation != d.generation(): // retired: the spare may be connected to a former primary
			case d.mayBeLost(s):
			case isOpenAndQuiet(s.conn):
				return s
			default:
				d.recordFailure(s.accepted, io.EOF)
			}
			_ = s.raw.Close()
		default:
			return nil
		}
	}
}

// mayBeLost reports whether the older connections have been found lost since the server last replied on the spare s.
func (d *tlsDialer) mayBeLost(s *setup) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	repliedAt := s.expires.Add(-d.limit)
	return repliedAt.Before(d.lostBefore)
}

// isOpenAndQuiet reports whether the server has neither closed conn nor sent data on it. It reads through TLS, since a
// look at the raw socket would mistake the session tickets of TLS 1.3 for data.
func isOpenAndQuiet(conn net.Conn) bool {
	const patience = 2 * time.Millisecond // not 0, since Read does not look at the socket after its deadline
	if conn.SetReadDeadline(time.Now().Add(patience)) != nil {
		return false
	}
	_, err := conn.Read(make([]byte, 1))
	return errors.Is(err, os.ErrDeadlineExceeded) && conn.SetDeadline(time.Time{}) == nil
}

func (d *tlsDialer) handOut(s *setup) net.Conn {
	return withSocket(&dialedConn{Conn: s.conn, dialer: d, setup: s}, s.raw)
}

// The states of a [dialedConn].
const (
	connUnused int32 = iota
	connIdle
	connAwaitsReply
	connOverdue // a read has timed out while it awaited a reply
	connClosed  // its user has closed it; if it was never used, the socket stays open as a spare
)

// dialedConn is a connection that a [tlsDialer] has handed out, and it reports its failures to that dialer. If it is
// closed before its first use, it becomes a spare again. That saves a handshake after an outage, when go-redis dials
// just to test the server and closes the connection at once.
type dialedConn struct {
	net.Conn
	dialer *tlsDialer
	setup  *setup

	state   atomic.Int32
	replies atomic.Int64
}

// claim marks the connection as used, so that Close no longer turns it into a spare. It returns false after Close.
func (c *dialedConn) claim() bool {
	c.state.CompareAndSwap(connUnused, connIdle)
	return c.state.Load() != connClosed
}

func (c *dialedConn) Write(b []byte) (int, error) {
	if !c.claim() {
		return 0, net.ErrClosed
	}
	c.state.Store(connAwaitsReply)
	return c.Conn.Write(b)
}

func (c *dialedConn) Read(b []byte) (int, error) {
	if !c.claim() {
		return 0, net.ErrClosed
	}
	n, err := c.Conn.Read(b)
	switch {
	case n > 0:
		isReply := c.state.Swap(connIdle) != connIdle
		if isReply && c.replies.Add(1) == longestLogin {
			c.dialer.recordService()
		}
	case errors.Is(err, os.ErrDeadlineExceeded): // Close tells the dialer, unless a later Read gets the reply
		c.state.CompareAndSwap(connAwaitsReply, connOverdue)
	case err == nil, c.state.Load() == connClosed:
	case c.state.Load() == connIdle: // a reader that awaits no reply is always reading, and so sees a failure at once
		c.dialer.recordFailure(time.Now(), err)
	default:
		c.dialer.recordFailure(c.setup.accepted, err)
	}
	return n, err
}

func (c *dialedConn) Close() error {
	switch was := c.state.Swap(connClosed); {
	case was == connClosed:
		return nil
	case was == connUnused:
		c.dialer.finish(c.setup, nil, true)
		return nil
	case was != connOverdue:
	case c.replies.Load() < longestLogin:
		c.dialer.recordWaste()
	default:
		c.dialer.recordFailure(c.setup.accepted, os.ErrDeadlineExceeded)
	}
	return c.Conn.Close()
}

func (c *dialedConn) SetDeadline(t time.Time) error { return c.setDeadline(c.Conn.SetDeadline, t) }
func (c *dialedConn) SetReadDeadline(t time.Time) error {
	return c.setDeadline(c.Conn.SetReadDeadline, t)
}
func (c *dialedConn) SetWriteDeadline(t time.Time) error {
	return c.setDeadline(c.Conn.SetWriteDeadline, t)
}

func (c *dialedConn) setDeadline(set func(time.Time) error, t time.Time) error {
	if c.state.Load() == connClosed {
		return net.ErrClosed
	}
	return set(t)
}
