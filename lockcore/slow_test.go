package lockcore_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// What a node answers after the node timeout counts for whoever still waits.
func TestALinkSlowerThanTheNodeTimeout(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			p := plan{nodes: nodes, ttl: 10 * time.Second, nodeTimeout: 50 * time.Millisecond, latency: time.Millisecond, calm: true}
			p.bubble(t, func(b *bubble) {
				c := b.newClient(0, rand.New(rand.NewPCG(1, 1)))
				defer c.close()
				for _, l := range c.links {
					l.latency = 26 * time.Millisecond // there and back 52 to 104
				}
				for i := range 5 {
					tokens := lockcore.WithObserver(lockcore.Observer{Acquired: func(a lockcore.Acquisition) {
						if i > 0 && a.Attempts != 1 { // the first waits for connections
							t.Errorf("lock %d took %d tokens", i, a.Attempts)
						}
					}})
					k, err := c.locker.Acquire(context.Background(), fmt.Sprint(i), lockcore.WithWait(3*time.Second), tokens)
					if err != nil {
						t.Errorf("lock %d: %v", i, err)
						continue
					}
					if err := k.Release(context.Background()); err != nil {
						t.Errorf("release %d: %v", i, err)
					}
				}
			})
		})
	}
}

// lazyConn is a connection on which each request leaves late.
type lazyConn struct {
	net.Conn
	by time.Duration
}

func (c lazyConn) Write(b []byte) (int, error) {
	time.Sleep(c.by)
	return c.Conn.Write(b)
}

// To set up a connection takes several round trips, which together may take
// longer than one command.
func TestConnectionsThatTakeLongerThanACommand(t *testing.T) {
	t.Parallel()
	d := deploy(t, lab.Embedded, 3)
	const timeout = 400 * time.Millisecond
	nodes, err := node.OpenAll(d.lab.URLs(), node.Options{Timeout: timeout, DialTimeout: time.Minute, Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, network, addr)
		return lazyConn{c, timeout / 3}, err
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	l, err := lockcore.New(nodes, lockcore.WithNodeTimeout(patient))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	eventually(t, "a release within the timeout", func() bool { // a stall may exceed it
		k, err := l.Acquire(background, "job", lockcore.WithWait(labtest.Patience))
		if err != nil {
			t.Fatal(err)
		}
		return k.Release(background) == nil
	})
}
