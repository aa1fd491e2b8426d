package node

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// connState is how far a [newConn] has come.
type connState int

const (
	connUnused      connState = iota
	connAwaitsLogin           // one command of the login was sent, and no byte of its reply has come
	connLoggingIn             // all commands so far belong to the login, and have their replies
	connAwaitsFirst           // something else was sent, so the connection is its user's for good
	connServing
	connGone // closed, or back with the gate
)

// newConn is a connection from a [gate]. go-redis closes a connection whose login times out, and one that it has
// dialed only as a test. Both go back to the gate instead.
//
// No reply can reach the wrong request that way. Only a connection that has carried nothing but the login goes back,
// with at most one reply outstanding, which the gate discards. Its former user can no longer read or write.
type newConn struct {
	net.Conn
	gate  *gate
	setup *setup

	isServing atomic.Bool // spares requests the mutex
	mu        sync.Mutex
	state     connState
}

func (c *newConn) Write(b []byte) (int, error) {
	if c.isServing.Load() {
		return c.Conn.Write(b)
	}

	c.mu.Lock()
	isInLogin := c.state == connUnused || c.state == connLoggingIn
	switch {
	case c.state == connGone:
		c.mu.Unlock()
		return 0, net.ErrClosed
	case isInLogin && time.Now().Before(c.setup.expires) && isLoginCommand(b):
		c.state = connAwaitsLogin
		c.setup.asked = time.Now()
	case c.state != connServing:
		c.state = connAwaitsFirst
	}
	c.mu.Unlock()
	return c.Conn.Write(b)
}

func (c *newConn) Read(b []byte) (int, error) {
	if c.isServing.Load() {
		n, err := c.Conn.Read(b)
		if err != nil {
			c.gate.pace.noteTrouble(err)
		}
		return n, err
	}
	if !c.beginRead() {
		return 0, net.ErrClosed
	}

	n, err := c.Conn.Read(b)
	hasTimedOut := errors.Is(err, os.ErrDeadlineExceeded)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.state == connAwaitsLogin && n > 0:
		c.state = connLoggingIn
		c.gate.pace.noteLogin(c.setup)
	case c.state == connAwaitsLogin && hasTimedOut:
		c.state = connGone
		c.gate.awaitLogin(c.setup)
	case c.state == connAwaitsFirst && n > 0:
		c.state = connServing
		c.isServing.Store(true)
		c.gate.pace.noteServed()
	case c.state == connAwaitsFirst && hasTimedOut:
		c.gate.pace.noteWasted()
	case c.state != connGone && err != nil && !hasTimedOut:
		c.gate.pace.noteTrouble(err)
	}
	return n, err
}

// beginRead reports whether the connection is still its user's.
func (c *newConn) beginRead() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state == connUnused {
		c.state = connAwaitsFirst // Close has to end this read
	}
	return c.state != connGone
}

// stopHoldingIfIdle is for a connection that lies in the pool unused, since its request has ended or found another.
func (c *newConn) stopHoldingIfIdle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state != connAwaitsLogin && c.state != connGone {
		c.gate.pace.finish(c.setup, nil)
	}
}

func (c *newConn) Close() error {
	c.mu.Lock()
	was := c.state
	c.state = connGone
	c.mu.Unlock()
	switch was {
	case connGone:
		return nil
	case connUnused:
		c.gate.keepSpare(c.setup)
		return nil
	}
	c.gate.pace.finish(c.setup, nil)
	return c.Conn.Close()
}

func (c *newConn) SetDeadline(t time.Time) error     { return c.setDeadline(c.Conn.SetDeadline, t) }
func (c *newConn) SetReadDeadline(t time.Time) error { return c.setDeadline(c.Conn.SetReadDeadline, t) }
func (c *newConn) SetWriteDeadline(t time.Time) error {
	return c.setDeadline(c.Conn.SetWriteDeadline, t)
}

func (c *newConn) setDeadline(set func(time.Time) error, t time.Time) error {
	if !c.isServing.Load() && c.isGone() {
		return net.ErrClosed
	}
	return set(t)
}

func (c *newConn) isGone() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state == connGone
}

// isLoginCommand reports whether a write is exactly one command, which leaves no state that the next login would mind.
func isLoginCommand(b []byte) bool {
	rest := bytes.NewReader(b)
	m := monitor{Reader: bufio.NewReader(rest)}
	_, words, err := m.readReply() // a command has the form of a reply
	if err != nil || len(words) == 0 || m.Buffered()+rest.Len() > 0 {
		return false
	}
	switch strings.ToLower(words[0]) {
	case "hello", "auth", "select", "ping", "eval", "info": // the last two are a Locker's check-in
		return true
	case "client":
		return len(words) > 1 && strings.EqualFold(words[1], "setname")
	}
	return false
}

// discardReply reads the one reply that is outstanding. An error reply will do, since the login is repeated.
func discardReply(ctx context.Context, s *setup) error {
	if err := s.conn.SetDeadline(time.Time{}); err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = s.raw.Close() })
	m := monitor{Reader: bufio.NewReader(s.conn)}
	kind, _, err := m.readReply()
	switch {
	case !stop():
		return ctx.Err()
	case m.Buffered() > 0:
		return errNoReply
	case kind == '-':
		return nil
	}
	return err
}
