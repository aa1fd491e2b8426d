package lockcore_test

import (
	"time"

	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/tlstest"
)

// tlsHolder holds "job" through a TLS proxy, with the timeouts of Open.
type tlsHolder struct {
	*tlstest.Proxy
	node   *node.Node
	locker *lockcore.Locker
	lock   *lockcore.Lock
	before int // handshakes
}

func (s *scene) holdOverTLS(ttl time.Duration) *tlsHolder {
	h := &tlsHolder{Proxy: tlstest.New(s.t, s.newClient().links[0].connect)}
	var err error
	h.node, err = node.Open("rediss://127.0.0.1:1", node.Options{
		Timeout: time.Second, DialTimeout: time.Second, Dialer: h.Dial, TLSConfig: h.Client,
	})
	s.is("the node", err, nil)
	h.locker, err = lockcore.New([]*node.Node{h.node}, s.plan.mutation, lockcore.WithTTL(ttl), lockcore.WithNodeTimeout(2*time.Second))
	s.is("the Locker", err, nil)
	h.lock, err = h.locker.TryAcquire(background, "job")
	s.is("the lock", err, nil)
	time.Sleep(2 * time.Second)
	h.before = len(h.Handshakes())
	return h
}

func (h *tlsHolder) close() {
	_ = h.locker.Close()
	_ = h.node.Close()
}

func (h *tlsHolder) newHandshakes() int { return len(h.Handshakes()) - h.before }

// restartBehind empties the server while its proxy has the conduct, which lasts for d.
func (s *scene) restartBehind(h *tlsHolder, c tlstest.Conduct, d time.Duration) {
	h.Set(c)
	s.nodes[0].restart(noData)
	time.Sleep(d)
	h.Set(tlstest.Conduct{})
}

// isOverlapped reports whether a client that comes a second later is granted the lock, or the holder has lost it.
// An empty server that has just started waits for longer than that by itself.
func (s *scene) isOverlapped(h *tlsHolder) bool {
	time.Sleep(time.Second)
	isGranted := s.grantedTo(s.process(), "job", lockcore.WithWait(4*time.Second))
	return isGranted || !h.lock.Valid()
}

func slowHandshakesStopAHolder(s *scene) bool {
	return s.slowSetupStopsAHolder(tlstest.Conduct{BeforeTLS: 4 * time.Second})
}

func slowLoginsStopAHolder(s *scene) bool {
	return s.slowSetupStopsAHolder(tlstest.Conduct{BeforeLogin: 4 * time.Second})
}

func (s *scene) slowSetupStopsAHolder(slow tlstest.Conduct) bool {
	h := s.holdOverTLS(20 * time.Second)
	defer h.close()
	h.Set(slow)
	s.nodes[0].restart(s.nodes[0].save())
	time.Sleep(25 * time.Second)
	return !h.lock.Valid()
}

// The proxy never replies on a connection that it has accepted during the stall, before or after TLS.
func silentProxyLetsANewClientIn(s *scene) bool {
	const stall = 3500 * time.Millisecond
	for _, silent := range []tlstest.Conduct{{BeforeTLS: tlstest.Never}, {BeforeLogin: tlstest.Never}} {
		h := s.holdOverTLS(10 * time.Second)
		s.restartBehind(h, silent, stall)
		isBroken := s.isOverlapped(h)
		_ = h.lock.Release(background)
		h.close()
		if isBroken {
			return true
		}
		time.Sleep(time.Minute)
	}
	return false
}

// The server was busy just before its restart.
func earlierLoadLetsANewClientIn(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	h.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
	s.net.sites[0].cutAll()
	time.Sleep(3 * time.Second)
	s.restartBehind(h, tlstest.Conduct{BeforeTLS: tlstest.Never}, 500*time.Millisecond)
	s.nodes[0].addUptime(time.Minute) // so that a new client pauses only briefly
	return s.isOverlapped(h)
}

func eachRequestBeginsAHandshake(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
	s.nodes[0].restart(s.nodes[0].save())
	for range 10 {
		time.Sleep(50 * time.Millisecond)
		go func() { _ = h.node.Ping(background) }()
	}
	time.Sleep(100 * time.Millisecond)
	return h.newHandshakes() > 1
}

// Handshakes take 1.5 s, and the logins behind them hang, as on a server that does nothing but accept connections.
func busyServerGetsAHandshakeEachSecond(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	h.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond, BeforeLogin: tlstest.Never})
	s.nodes[0].restart(s.nodes[0].save())
	time.Sleep(8 * time.Second)
	return h.newHandshakes() > 3
}

func endedLockKeepsTheHurry(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.is("the release", h.lock.Release(background), nil)
	h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
	s.nodes[0].restart(s.nodes[0].save())
	time.Sleep(8 * time.Second)
	return h.newHandshakes() > 3
}

// A HELLO is still unanswered when a later request wants a connection.
func lateReplyReachesTheNextRequest(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.is("the release", h.lock.Release(background), nil)
	_ = h.locker.Close()
	h.Set(tlstest.Conduct{BeforeLogin: 1500 * time.Millisecond})
	s.net.sites[0].cutAll()
	for range 5 { // the pool's connections are closed, and the new one is late
		got, err := h.node.Client().Echo(background, "mine").Result()
		if err == nil {
			return got != "mine"
		}
		if !node.Classify(err).Unanswered() {
			return true
		}
	}
	return true
}
