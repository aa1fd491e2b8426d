package node

import (
	"context"
	"net"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
)

// go-redis 9.19 to 9.22 drop a connection whose setup fails without closing it (their issue
// 3982). Each attempt on a server that is loading or rejects the password would leave one
// more client there, and one more process for a tunnel. go-redis does not reveal which
// connection failed, so a connection closes itself unless its setup is reported complete.

// setupMarker is the command that reports a complete setup. It is never sent to the server.
const (
	setupWord   = "dlock-setup-complete"
	setupMarker = "*2\r\n$4\r\nping\r\n$20\r\n" + setupWord + "\r\n"
	setupReply  = "+OK\r\n"
)

// setupPause is the longest pause between two commands of a setup. It leaves time for the
// password source of a sentinel.
const setupPause = 3 * time.Second

type connectFunc = func(context.Context, *redis.Conn) error

// closingFailedSetups returns the dialer and the OnConnect function for a client of go-redis.
func (n *Node) closingFailedSetups(o Options, connected connectFunc) (Options, connectFunc) {
	dial := o.Dialer
	o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		c := &setupConn{Conn: conn, life: n.life}
		c.closeIfDropped()
		if socket, ok := conn.(syscall.Conn); ok {
			return setupSocket{c, socket}, nil
		}
		return c, nil
	}
	return o, func(ctx context.Context, cn *redis.Conn) error {
		if err := connected(ctx, cn); err != nil {
			return err
		}
		return cn.Do(context.WithoutCancel(ctx), "ping", setupWord).Err()
	}
}

// setupConn closes itself if it is left unused in the middle of its setup. Until the setup
// is complete, one goroutine uses it.
type setupConn struct {
	net.Conn
	life     context.Context
	keep     func() // cancels the pending close
	reply    []byte // the unread part of setupReply
	complete atomic.Bool
	limits   replyLimits
}

// setupSocket lets go-redis check whether the server has closed an idle connection.
type setupSocket struct {
	*setupConn
	syscall.Conn
}

func (c *setupConn) Write(b []byte) (int, error) {
	if c.complete.Load() {
		return c.Conn.Write(b)
	}
	c.keep()
	if string(b) == setupMarker {
		c.reply = []byte(setupReply)
		return len(b), nil
	}
	defer c.closeLater()
	return c.Conn.Write(b)
}

func (c *setupConn) Read(b []byte) (int, error) {
	if c.complete.Load() {
		return c.readChecked(b)
	}
	if len(c.reply) > 0 {
		n := copy(b, c.reply)
		c.reply = c.reply[n:]
		c.complete.Store(len(c.reply) == 0)
		return n, nil
	}
	c.keep()
	defer c.closeLater()
	return c.readChecked(b)
}

func (c *setupConn) readChecked(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err := c.limits.check(b[:n]); err != nil {
		_ = c.Close() // a subscription would read on
		return 0, err
	}
	return n, err
}

// closeLater closes the connection after setupPause, or with its node.
func (c *setupConn) closeLater() {
	ctx, cancel := context.WithTimeout(c.life, setupPause)
	stop := context.AfterFunc(ctx, func() { _ = c.Close() })
	c.keep = func() {
		stop()
		cancel()
	}
}

// closeIfDropped closes the connection if go-redis drops it before its first command, as it
// does when the password source fails. Until then it may wait in the pool for any time.
func (c *setupConn) closeIfDropped() {
	// The cleanup only sets a flag, since it runs outside any synctest bubble, where closing
	// a pipe of that bubble is fatal.
	var used, dropped atomic.Bool
	cleanup := runtime.AddCleanup(c, func(dropped *atomic.Bool) { dropped.Store(true) }, &dropped)
	c.keep = func() {
		used.Store(true)
		cleanup.Stop()
	}

	// The timer must not keep c reachable.
	conn := c.Conn
	life := c.life
	var check func()
	check = func() {
		switch {
		case used.Load():
		case dropped.Load() || life.Err() != nil:
			_ = conn.Close()
		default:
			time.AfterFunc(setupPause, check)
		}
	}
	time.AfterFunc(setupPause, check)
}
