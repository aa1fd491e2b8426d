package node_test

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// stallingConn delays one reply to WATCH for longer than any timeout, once it is armed.
type stallingConn struct {
	net.Conn
	armed    *atomic.Bool
	stalls   bool
	deadline time.Time
	resumed  chan struct{}
}

func (c *stallingConn) Write(b []byte) (int, error) {
	c.stalls = bytes.Contains(b, []byte("watch")) && c.armed.Swap(false)
	return c.Conn.Write(b)
}

func (c *stallingConn) SetReadDeadline(t time.Time) error {
	c.deadline = t
	return c.Conn.SetReadDeadline(t)
}

func (c *stallingConn) Read(b []byte) (int, error) {
	if c.stalls {
		c.stalls = false
		defer close(c.resumed)
		if !c.deadline.IsZero() {
			_ = c.Conn.SetReadDeadline(time.Now())
		}
	}
	return c.Conn.Read(b)
}

func TestAStallBetweenTwoChecksDoesNotEndAWatch(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	var armed atomic.Bool
	resumed := make(chan struct{})
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &stallingConn{Conn: conn, armed: &armed, resumed: resumed}, nil
	}
	conn, err := node.DriverOf(openPatient(t, l.URLs()[0], node.Options{Dialer: dial})).WatchKey(t.Context(), "lock:a")
	if err != nil {
		t.Fatal(err)
	}

	armed.Store(true)
	select {
	case <-resumed:
	case <-time.After(labtest.Patience):
		t.Fatal("the connection stayed idle")
	}
	if written, err := node.Rewatch(t.Context(), conn, []string{"lock:a"}); written || err != nil {
		t.Errorf("written %v, error %v", written, err)
	}
}
