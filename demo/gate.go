package demo

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"

	"dlock/demo/lab"
)

// gatedLink is a link that can delay each lock request until it is let through. Unlike a delay
// of a fixed length, that gives the same order of arrival however busy the machine is.
type gatedLink struct {
	lab.Link
	gated  atomic.Bool
	turn   chan struct{} // each value lets one request through
	opened chan struct{}
	// open ends the delay, for the requests that wait and for all later ones.
	open func()
}

func newGatedLink() *gatedLink {
	l := &gatedLink{turn: make(chan struct{}), opened: make(chan struct{})}
	l.open = sync.OnceFunc(func() { close(l.opened) })
	return l
}

func (l *gatedLink) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	conn, err := l.Dial(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	return gatedConn{conn, l}, nil
}

// pass lets one request through, and reports whether one was waiting.
func (l *gatedLink) pass() bool {
	select {
	case l.turn <- struct{}{}:
		return true
	default:
		return false
	}
}

type gatedConn struct {
	net.Conn
	link *gatedLink
}

// Write delays only EVALSHA, with which each request of the lock core begins. A handshake is no
// request, and an EVAL after NOSCRIPT belongs to one that was let through.
func (c gatedConn) Write(b []byte) (int, error) {
	if c.link.gated.Load() && bytes.Contains(b, []byte("\r\nevalsha\r\n")) {
		select {
		case <-c.link.turn:
		case <-c.link.opened:
		}
	}
	return c.Conn.Write(b)
}
