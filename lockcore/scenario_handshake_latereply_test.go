package lockcore_test

import (
	"context"
	"crypto/tls"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/tlstest"
)

// connectLate makes the server busy. The pool is left with a single connection, whose handshake was late.
func (s *scene) connectLate(h *tlsHolder) *tlsHolder {
	s.refuseFor(h, 0, tlstest.Conduct{Refuses: true})
	for range 2 { // the first finds the pool's connection closed
		_ = h.lock.Extend(background)
	}
	h.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
	h.timeToRenew()
	s.is("the late connection", h.lock.Extend(background), nil)
	h.Set(tlstest.Conduct{})
	time.Sleep(100 * time.Millisecond)
	h.before = len(h.Handshakes())
	return h
}

// timeToRenew returns how long it takes until a renewal succeeds.
func (h *tlsHolder) timeToRenew() time.Duration {
	began := time.Now()
	for h.lock.Extend(background) != nil && time.Since(began) < time.Minute {
		time.Sleep(100 * time.Millisecond)
	}
	return time.Since(began)
}

// The other clients' second handshakes fill the server's queue again, when the refusal is long past.
func secondQueueCostsAHandshake(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.refuseFor(h, time.Second, tlstest.Conduct{BeforeTLS: 8 * time.Second})
	time.Sleep(8500 * time.Millisecond)
	h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
	h.Stall(7 * time.Second)
	time.Sleep(8 * time.Second)
	return h.newHandshakes() > 1
}

// The first handshake after the restart is lost, and no probe can show that.
func ignoredProbesStopAHolder(s *scene) bool {
	h := s.holdOverTLS(lockcore.DefaultTTL)
	defer h.close()
	s.refuseFor(h, time.Second, tlstest.Conduct{BeforeTLS: tlstest.Never})
	time.Sleep(500 * time.Millisecond)
	h.Set(tlstest.Conduct{IgnoresProbes: true})
	time.Sleep(lockcore.DefaultTTL)
	return !h.lock.Valid()
}

// The connections are lost in silence, the server stays slow, and no probe gets a reply.
func slowProbesStopAHolder(s *scene) bool {
	h := s.connectLate(s.holdOverTLS(lockcore.DefaultTTL))
	defer h.close()
	h.Set(tlstest.Conduct{BeforeTLS: 2 * time.Second, IgnoresProbes: true})
	h.Stall(tlstest.Never)
	time.Sleep(2 * lockcore.DefaultTTL)
	return !h.lock.Valid()
}

// The server dies in silence, and its successor is too slow for a quick reply to the first probe.
func slowSuccessorHidesALostWatch(s *scene) bool {
	h := s.holdOnABusyServer()
	defer h.close()
	h.Stall(tlstest.Never)
	go func() { _ = h.lock.Extend(background) }()
	time.Sleep(10 * time.Millisecond)
	return s.timeToCheckIn(h, tlstest.Conduct{BeforeTLS: 400 * time.Millisecond}) > 3*time.Second
}

func verySlowServerHidesALostScript(s *scene) bool {
	h := s.connectLate(s.holdWithoutWatch())
	defer h.close()
	h.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
	h.Stall(tlstest.Never)
	time.Sleep(time.Millisecond)
	return h.timeToRenew() > 7*time.Second
}

// The server dies in silence, while the dialer keeps a spare connection to it.
func deadSpareReplacesTheWatch(s *scene) bool {
	h := s.connectLate(s.holdWithoutWatch())
	defer h.close()
	watch := s.openWatch(h.node)
	defer watch.Close()
	_ = h.dial(2 * time.Second).Close()
	time.Sleep(time.Millisecond)

	before := h.newHandshakes()
	h.Stall(tlstest.Never)
	_, _ = watch.Info()
	return h.newHandshakes() == before
}

// slowestCheckIn lets the server die in silence at each point between two requests of the watch.
func (s *scene) slowestCheckIn(hold func() *tlsHolder) (slowest time.Duration) {
	for at := time.Duration(0); at < 3*time.Second; at += 350 * time.Millisecond {
		h := hold()
		time.Sleep(at)
		h.Stall(tlstest.Never)
		slowest = max(slowest, s.timeToCheckIn(h, tlstest.Conduct{}))
		h.close()
		time.Sleep(10 * time.Minute) // until the lock has expired
	}
	s.t.Log("the slowest check-in took", slowest)
	return slowest
}

// After an outage, the subscription has stayed away.
func loneWatchNoticesADeathLate(s *scene) bool {
	hold := func() *tlsHolder {
		h := s.holdOverTLS(5 * time.Minute)
		s.refuseFor(h, time.Second, tlstest.Conduct{})
		time.Sleep(20 * time.Second)
		return h
	}
	return s.slowestCheckIn(hold) > 2700*time.Millisecond
}

// A message shifts the subscription's PINGs, so that they may time out before the watch's requests.
func subscriptionLeavesADeathToTheWatch(s *scene) bool {
	hold := func() *tlsHolder {
		h := s.holdOverTLS(5 * time.Minute)
		_, _ = h.locker.Acquire(background, "job", lockcore.WithWait(100*time.Millisecond)) // it begins the subscription
		time.Sleep(5400 * time.Millisecond)
		for _, channel := range s.nodes[0].redis.PubSubChannels("") {
			s.nodes[0].redis.Publish(channel, "")
		}
		return h
	}
	return s.slowestCheckIn(hold) > 3300*time.Millisecond
}

func busyWatchNoticesADeathLate(s *scene) bool {
	return s.slowestCheckIn(s.holdOnABusyServer) > 2*time.Second
}

// The server replies to probes, so the watch's connection seems lost. But only that connection will ever be served.
func watchEndsBeforeItsReplacement(s *scene) bool {
	h := s.holdOnABusyServer()
	defer h.close()
	h.Set(tlstest.Conduct{BeforeLogin: tlstest.Never})
	h.Stall(5 * time.Second)
	return h.timeToRenew() > 6*time.Second
}

// openWatch opens a connection as the watch does, but lets it carry no requests of the pool.
func (s *scene) openWatch(n *node.Node) *node.DedicatedConn {
	watch, err := node.DriverOf(n).OpenDedicatedConn(background, node.DedicatedOptions{
		Login:    n.Client().(*redis.Client).Options(),
		Timeout:  time.Second,
		IsUrgent: func() bool { return false },
	})
	s.is("the watch", err, nil)
	watch.Settle(false)
	return watch
}

// Another dial waits while the watch replaces a lost connection, and for the watch's pause after that.
func poolTakesTheWatchsReplacement(s *scene) bool {
	const handshake, pause = 500 * time.Millisecond, 100 * time.Millisecond
	h := s.connectLate(s.holdWithoutWatch())
	defer h.close()
	watch := s.openWatch(h.node)
	defer watch.Close()

	h.Set(tlstest.Conduct{BeforeTLS: handshake})
	h.Stall(tlstest.Never)
	go func() { _, _ = watch.Info() }()
	for before := h.newHandshakes(); h.newHandshakes() == before && h.node.IsBusy(); {
		time.Sleep(10 * time.Millisecond)
	}
	h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
	conn := h.dial(handshake + pause)
	if conn != nil {
		_ = conn.Close()
	}
	return conn != nil
}

func lateScriptCostsItsConnection(s *scene) bool {
	h := s.connectLate(s.holdWithoutWatch())
	defer h.close()
	h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
	h.Stall(2500 * time.Millisecond)
	return h.timeToRenew() > 3*time.Second || h.newHandshakes() > 0
}

// The request gets a new connection at once, but its login outlasts the request.
func timedOutRequestIsSentLater(s *scene) bool {
	h := s.connectLate(s.holdWithoutWatch())
	defer h.close()
	driver := node.DriverOf(h.node)
	driver.RetirePool()
	_ = h.dial(time.Second).Close()
	time.Sleep(time.Millisecond)
	h.Stall(2 * time.Second)

	if driver.SparingClient().Set(background, "late", 1, 0).Err() == nil {
		s.t.Error("the request has outlasted its timeout")
	}
	time.Sleep(5 * time.Second)
	return s.nodes[0].redis.Exists("late")
}

// A pool has room for one connection behind a tunnel.
func lostScriptBlocksThePool(s *scene) bool {
	h := &tlsHolder{Proxy: tlstest.New(s.t, s.newClient().links[0].connect)}
	s.holdWith(h, "rediss://127.0.0.1:1", node.Options{Dialer: h.Dial, PoolSize: 1}, 30*time.Second)
	s.connectLate(s.dropWatch(h))
	defer h.close()
	h.Stall(tlstest.Never)
	time.Sleep(time.Millisecond)
	return h.timeToRenew() > 3*time.Second
}

// openBehindSentinel returns a node whose sentinel names the port. Only port 1 is behind the proxy that it returns.
func (s *scene) openBehindSentinel(port *atomic.Int64) (*node.Node, *tlstest.Proxy) {
	err := s.nodes[0].redis.Server().Register("SENTINEL", func(c *server.Peer, _ string, args []string) {
		if args[0] == "get-master-addr-by-name" {
			c.WriteStrings([]string{"127.0.0.1", strconv.FormatInt(port.Load(), 10)})
		} else {
			c.WriteStrings(nil)
		}
	})
	s.is("the sentinel", err, nil)

	backend := s.newClient().links[0].connect
	first := tlstest.New(s.t, backend)
	others := tlstest.New(s.t, backend)
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr == "127.0.0.1:1" {
			return first.Dial(ctx, network, addr)
		}
		return others.Dial(ctx, network, addr)
	}
	n, err := node.Open("rediss+sentinel://127.0.0.1:9/primary", node.Options{
		DialTimeout: 2 * time.Second, Dialer: dial, TLSConfig: &tls.Config{InsecureSkipVerify: true},
	})
	s.is("the node", err, nil)
	return n, first
}

// The busy primary hangs, and the sentinel names another. No lock is renewed, since fake time stands still while
// concurrent dials wait for go-redis's mutex on the sentinel.
func watchAwaitsTheFormerPrimary(s *scene) bool {
	var port atomic.Int64
	port.Store(1)
	n, primary := s.openBehindSentinel(&port)
	defer n.Close()
	locker, err := lockcore.New([]*node.Node{n}, s.plan.mutation)
	s.is("the Locker", err, nil)
	defer locker.Close()
	n.AddLeases(1)
	n.RecordTTL(30 * time.Second)

	primary.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
	watch := s.openWatch(n)
	defer watch.Close()
	time.Sleep(2 * time.Second) // until no setup is pending, whose failure would end the wait too

	primary.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
	primary.Stall(tlstest.Never)
	port.Store(2)
	began := time.Now()
	_, _ = watch.Info()
	return time.Since(began) > 2*time.Second
}

// Each length of a stall gives every call its own reply or a timeout, and holds up neither a caller nor Close.
func TestAScriptThatKeepsItsConnectionDelaysNobody(t *testing.T) {
	t.Parallel()
	const longestCall = 2 * time.Second
	stalls := []time.Duration{500 * time.Millisecond, 1500 * time.Millisecond, 4 * time.Second, tlstest.Never}
	for _, stall := range stalls {
		playRestarts(t, 1, nil, func(s *scene) {
			h := s.connectLate(s.holdWithoutWatch())
			defer h.close()
			h.Stall(stall)
			time.Sleep(time.Millisecond)

			began := time.Now()
			_ = h.lock.Extend(background)
			if took := time.Since(began); took > longestCall {
				t.Errorf("a stall of %v holds up a renewal for %v", stall, took)
			}
			if took := h.timeToRenew(); took > time.Second {
				t.Errorf("after a stall of %v, the lock is renewed %v later", stall, took)
			}
			_, err := h.locker.TryAcquire(background, "job")
			s.is("the held lock", err, lockcore.ErrNotAcquired)

			h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
			h.Stall(tlstest.Never)
			_ = h.lock.Extend(background)
			began = time.Now()
			_ = h.locker.Close()
			if took := time.Since(began); took > longestCall {
				t.Errorf("Close takes %v", took)
			}
		})
	}
}
