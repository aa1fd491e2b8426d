package lockcore_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"testing"
	"time"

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
	const timeout = 400 * time.Millisecond
	p := restartPlan(3, nil)
	p.bubble(t, func(b *bubble) {
		c := b.actor(0) // for its links
		defer c.close()
		var nodes []*node.Node
		for i, link := range c.links {
			dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
				conn, err := link.connect(ctx)
				return lazyConn{conn, timeout / 3}, err
			}
			url := fmt.Sprintf("redis://127.0.0.1:%d", 7001+i)
			n, err := node.Open(url, node.Options{Timeout: timeout, DialTimeout: time.Minute, Dialer: dial})
			if err != nil {
				panic(err) // Fatal would leave the bubble's goroutines behind
			}
			defer n.Close()
			nodes = append(nodes, n)
		}
		l, err := lockcore.New(nodes, lockcore.WithNodeTimeout(patient))
		if err != nil {
			panic(err)
		}
		defer l.Close()
		if err := l.Do(background, "job", noWork); err != nil {
			t.Error(err)
		}
	})
}
