package lockcore_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/tlstest"
)

const (
	largePool     = 14
	poolRoundTrip = 80 * time.Millisecond
)

// pooledHolder holds "job" on all nodes of a scene, and has a large pool of connections to each.
type pooledHolder struct {
	proxies []*tlstest.Proxy
	nodes   []*node.Node
	locker  *lockcore.Locker
	lock    *lockcore.Lock
}

// holdWithLargePools uses the timeouts of Open.
func (s *scene) holdWithLargePools(ttl time.Duration) *pooledHolder {
	h := new(pooledHolder)
	for i, link := range s.newClient().links {
		proxy := tlstest.New(s.t, link.connect)
		proxy.Set(tlstest.Conduct{RoundTrip: poolRoundTrip})
		n, err := node.Open(fmt.Sprint("rediss://127.0.0.1:", i+1), node.Options{
			Dialer: proxy.Dial, TLSConfig: proxy.Client, Timeout: time.Second, DialTimeout: time.Second, PoolSize: 20,
		})
		s.is("the node", err, nil)
		h.proxies = append(h.proxies, proxy)
		h.nodes = append(h.nodes, n)
	}

	var err error
	h.locker, err = lockcore.New(h.nodes, s.plan.mutation, lockcore.WithTTL(ttl), lockcore.WithNodeTimeout(time.Second))
	s.is("the Locker", err, nil)
	h.lock, err = h.locker.Acquire(background, "job")
	s.is("the lock", err, nil)
	for _, n := range h.nodes {
		s.fillPool(n)
	}
	time.Sleep(time.Second)
	return h
}

func (s *scene) fillPool(n *node.Node) {
	var requests sync.WaitGroup
	for range largePool {
		requests.Go(func() { s.is("a PING", n.Ping(background), nil) })
	}
	requests.Wait()
}

func (h *pooledHolder) close() {
	_ = h.locker.Close()
	node.CloseAll(h.nodes)
}

// hasLostItsPool sends a request first, since only that discards some of the retired connections.
func (h *pooledHolder) hasLostItsPool() bool {
	_ = h.nodes[0].Ping(background)
	return h.nodes[0].Client().PoolStats().IdleConns < largePool
}

// isStoppedBySilentDrop lets a firewall forget all open connections, at the given time into the hold.
func (s *scene) isStoppedBySilentDrop(at time.Duration) bool {
	h := s.holdWithLargePools(lockcore.DefaultTTL)
	defer h.close()
	time.Sleep(at)
	for _, proxy := range h.proxies {
		proxy.Stall(tlstest.Never)
	}
	time.Sleep(2 * lockcore.DefaultTTL)
	return !h.lock.Valid()
}

func deadPoolStopsAHolder(s *scene) bool { return s.isStoppedBySilentDrop(time.Second) }

// The drop comes at each point between two renewals, and between two PINGs of the watch or the subscriptions.
func TestAHolderWithALargePoolOutlastsASilentDrop(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	step := time.Duration(labtest.Size(2300, 170)) * time.Millisecond
	for _, nodes := range []int{1, 3} {
		for at := time.Duration(0); at < 9*time.Second; at += step {
			playRestarts(t, nodes, nil, func(s *scene) {
				if s.isStoppedBySilentDrop(at) {
					t.Errorf("on %d nodes, a drop after %v stops the holder", nodes, at)
				}
			})
		}
	}
}

// The stall ends at each point of the watch's attempts to reconnect.
func stallCostsThePool(s *scene) bool {
	for stall := time.Second; stall < 6*time.Second; stall += 700 * time.Millisecond {
		h := s.holdWithLargePools(time.Minute)
		s.nodes[0].site.hung.close()
		time.Sleep(stall)
		s.nodes[0].site.hung.open()
		time.Sleep(3 * time.Second)
		isBroken := h.hasLostItsPool()
		s.is("the release", h.lock.Release(background), nil)
		h.close()
		if isBroken {
			return true
		}
	}
	return false
}

// The server replies to late handshakes before it returns to its older connections.
func busyServerCostsThePool(s *scene) bool {
	h := s.holdWithLargePools(time.Minute)
	defer h.close()
	h.proxies[0].Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
	h.proxies[0].Stall(9 * time.Second)
	time.Sleep(10 * time.Second)
	return h.hasLostItsPool()
}

// The pool's connection is retired, so that it is discarded before a request, as a closed socket is.
func poolCheckDialsForASmallPool(s *scene) bool {
	h := s.holdOverTLS(time.Minute)
	defer h.close()
	node.DriverOf(h.node).RetirePool()
	s.refuseFor(h, time.Second, tlstest.Conduct{})
	time.Sleep(2 * time.Second)
	return h.newHandshakes() > 1
}

// Only the watch's handshake is quick. The next one outlasts the PING that has begun it.
func poolCheckWastesAHandshake(s *scene) bool {
	const roundTrip = 20 * time.Millisecond // so that the dial times out before the holder would add a handshake
	h := s.holdOverTLS(time.Minute)
	defer h.close()
	s.fillPool(h.node)
	h.before = len(h.Handshakes())
	node.DriverOf(h.node).RetirePool()
	s.refuseFor(h, time.Second, tlstest.Conduct{RoundTrip: roundTrip})
	for h.newHandshakes() == 0 {
		time.Sleep(time.Millisecond)
	}
	h.Set(tlstest.Conduct{BeforeTLS: 1200 * time.Millisecond, RoundTrip: roundTrip})
	time.Sleep(3 * time.Second)
	_ = h.lock.Extend(background)
	return h.newHandshakes() > 2
}
