package locktest

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"dlock/lockcore"
	"dlock/lockcore/internal/rig"
	"dlock/lockcore/locktest/embedded"
	"dlock/lockcore/locktest/port"
	"dlock/lockcore/node"
)

const (
	mostNodes = 64
	// precision is less than lockcore.DriftFloor, so that no key ends before its holder's lease.
	precision = time.Millisecond
	// poolSize is large for a side effect. After that many refused connections go-redis
	// tries only once a second, and would miss a node that has just been restarted.
	poolSize = 4096
)

// Nodes are the Redis nodes of one test, numbered from 0. The methods may be called from
// any goroutine, except for [Nodes.Locker]. A change is complete when its method returns.
// A change that is not possible fails the test. Changes after the test's end do nothing.
type Nodes struct {
	t     testing.TB
	ports []*port.Port

	mu      sync.Mutex
	servers []*embedded.Server
	over    bool
}

// Start starts count independent nodes, 1 to 64, on free ports of 127.0.0.1. The nodes
// end with the test.
func Start(t testing.TB, count int) *Nodes {
	t.Helper()
	if count < 1 || count > mostNodes {
		t.Fatalf("locktest: cannot start %d nodes; use 1 to %d", count, mostNodes)
	}
	scripts, err := compiled()
	if err != nil {
		t.Fatalf("locktest: the scripts could not be compiled: %v", err)
	}

	n := &Nodes{t: t}
	t.Cleanup(n.close)
	for i := range count {
		p, s, err := startServer(scripts)
		if err == nil {
			n.ports = append(n.ports, p)
			n.servers = append(n.servers, s)
			rig.AddNode(port.Addr(p.Number))
		}
		if err == nil && count > 1 {
			err = markAsNew(p)
		}
		if err != nil {
			t.Fatalf("locktest: node %d could not be started: %v", i, err)
		}
	}
	return n
}

func startServer(scripts map[string]string) (p *port.Port, s *embedded.Server, err error) {
	p, err = port.Take(func(number int) error {
		s = embedded.New(embedded.Config{Port: number, Precision: precision, Scripts: scripts})
		return s.Start(context.Background(), true)
	})
	return p, s, err
}

func (n *Nodes) close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.over = true
	for i, s := range n.servers {
		s.Kill()
		rig.RemoveNode(port.Addr(n.ports[i].Number))
		n.ports[i].Release()
	}
}

// Addrs returns 127.0.0.1:port for each node, as go-redis takes it. A node keeps its
// address while it is down.
func (n *Nodes) Addrs() []string {
	addrs := make([]string, len(n.ports))
	for i, p := range n.ports {
		addrs[i] = port.Addr(p.Number)
	}
	return addrs
}

// URLs returns redis://127.0.0.1:port for each node, for code that opens its own locker.
func (n *Nodes) URLs() []string {
	urls := n.Addrs()
	for i := range urls {
		urls[i] = "redis://" + urls[i]
	}
	return urls
}

// Locker returns a locker over all nodes, which is closed when the test ends. Each locker
// has its own connections, so two lockers stand for two processes. Options that make no
// sense end the test, so call Locker from the goroutine of the test that called [Start].
func (n *Nodes) Locker(opts ...lockcore.Option) *lockcore.Locker {
	n.t.Helper()
	life, hangUp := context.WithCancel(context.Background())
	defer n.t.Cleanup(hangUp) // runs before Close, which would wait for paused nodes
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		if err == nil {
			context.AfterFunc(life, func() { conn.Close() })
		}
		return conn, err
	}

	nodes, err := node.OpenAll(n.URLs(), node.Options{PoolSize: poolSize, Dialer: dial})
	if err != nil {
		n.t.Fatalf("locktest: %v", err)
	}
	locker, err := lockcore.New(nodes, opts...)
	if err != nil {
		node.CloseAll(nodes)
		n.t.Fatalf("locktest: %v", err)
	}

	n.t.Cleanup(func() {
		locker.Close()
		node.CloseAll(nodes)
	})
	return locker
}

// Kill ends node i as kill -9 does: connections break, and further connections are refused.
// The keys are kept for [Nodes.Restart], and go on expiring.
func (n *Nodes) Kill(i int) {
	n.t.Helper()
	n.change(i, "killed", func(s *embedded.Server) error {
		s.Kill()
		return nil
	})
}

// Restart kills node i if it is not down, and starts the node again with its keys.
// The node votes at once.
func (n *Nodes) Restart(i int) {
	n.t.Helper()
	n.change(i, "restarted", func(s *embedded.Server) error {
		s.Kill()
		ctx := context.Background() // the test's context is over in a cleanup
		return port.WhenFree(ctx, func() error { return s.Start(ctx, false) })
	})
}

// Pause makes node i hang: the node accepts connections, but runs and answers nothing
// until [Nodes.Resume]. The node must not be down.
func (n *Nodes) Pause(i int) {
	n.t.Helper()
	n.change(i, "paused", unlessDown((*embedded.Server).Pause))
}

// Resume ends a pause of node i, which then runs what it was sent meanwhile. The node
// must not be down.
func (n *Nodes) Resume(i int) {
	n.t.Helper()
	n.change(i, "resumed", unlessDown((*embedded.Server).Resume))
}

// Empty deletes all keys of node i, whether the node is up, paused or down. As one of
// several, the node then grants nothing for the longest TTL in use, since it may have
// forgotten a lock.
func (n *Nodes) Empty(i int) {
	n.t.Helper()
	n.change(i, "flushed", func(s *embedded.Server) error {
		s.Empty()
		return nil
	})
}

func unlessDown(do func(*embedded.Server)) func(*embedded.Server) error {
	return func(s *embedded.Server) error {
		if s.State() == embedded.Down {
			return errors.New("the node is down; restart it first")
		}
		do(s)
		return nil
	}
}

// change reports with Errorf, since Fatalf is for the test's own goroutine only.
func (n *Nodes) change(i int, what string, do func(*embedded.Server) error) {
	n.t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.over {
		return
	}
	if i < 0 || i >= len(n.servers) {
		n.t.Errorf("locktest: there is no node %d; the nodes are 0 to %d", i, len(n.servers)-1)
	} else if err := do(n.servers[i]); err != nil {
		n.t.Errorf("locktest: node %d could not be %s: %v", i, what, err)
	}
}
