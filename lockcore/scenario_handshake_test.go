package lockcore_test

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net"
	"time"

	"github.com/redis/go-redis/v9"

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
	return s.holdAt("rediss://127.0.0.1:1", tls.VersionTLS13, ttl)
}

func (s *scene) holdAt(url string, version uint16, ttl time.Duration) *tlsHolder {
	return s.holdFrom(0, url, version, ttl)
}

func (s *scene) holdFrom(roundTrip time.Duration, url string, version uint16, ttl time.Duration) *tlsHolder {
	h := &tlsHolder{Proxy: tlstest.New(s.t, s.newClient().links[0].connect)}
	h.Set(tlstest.Conduct{RoundTrip: roundTrip})
	h.Client.MaxVersion = version
	return s.holdWith(h, url, node.Options{Dialer: h.Dial}, ttl)
}

func (s *scene) holdWith(h *tlsHolder, url string, o node.Options, ttl time.Duration) *tlsHolder {
	h.Client.InsecureSkipVerify = true // the URL may have any name
	o.TLSConfig = h.Client
	o.Timeout = time.Second
	o.DialTimeout = time.Second
	var err error
	h.node, err = node.Open(url, o)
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

// dial makes a connection outside the pool. It is nil if that takes longer than limit.
func (h *tlsHolder) dial(limit time.Duration) net.Conn {
	ctx, cancel := context.WithTimeout(background, limit)
	defer cancel()
	conn, _ := h.node.Client().(*redis.Client).Options().Dialer(ctx, "tcp", "127.0.0.1:1")
	return conn
}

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

func slowLoginsStopAHolderOrAReader(s *scene) bool {
	slow := tlstest.Conduct{BeforeLogin: 4 * time.Second}
	if s.slowSetupStopsAHolder(slow) {
		return true
	}
	time.Sleep(time.Minute)

	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	_ = h.locker.Close()
	s.refuseFor(h, 0, slow)
	for began := time.Now(); time.Since(began) < 30*time.Second; time.Sleep(100 * time.Millisecond) {
		if h.node.Ping(background) == nil {
			return false
		}
	}
	return true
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
	h.Set(tlstest.Conduct{BeforeTLS: 400 * time.Millisecond}) // too slow for a probe
	s.nodes[0].addUptime(time.Minute)                         // so that a new client pauses only briefly
	return s.isOverlapped(h)
}

// The server is busy, and then restarts empty. Its proxy keeps the connections on which the holder awaits its login.
func lostLoginLetsANewClientIn(s *scene) bool { return s.loseLoginsBehind("") }

func routedProbeLetsANewClientIn(s *scene) bool { return s.loseLoginsBehind("redis.example") }

// loseLoginsBehind takes the server name by which the proxy routes, or "".
func (s *scene) loseLoginsBehind(name string) bool {
	const roundTrip = 80 * time.Millisecond
	for restartAt := 3 * time.Second; restartAt < 5*time.Second; restartAt += 150 * time.Millisecond {
		h := s.holdAt("rediss://"+cmp.Or(name, "127.0.0.1")+":1", tls.VersionTLS13, 30*time.Second)
		h.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond, BeforeLogin: tlstest.Never, RoundTrip: roundTrip})
		s.net.sites[0].cutAll()
		time.Sleep(restartAt)

		s.nodes[0].restart(noData)
		h.Set(tlstest.Conduct{RoundTrip: roundTrip, RoutesBy: name})
		isBroken := s.grantedTo(s.process(), "job", lockcore.WithWait(4*time.Second)) || !h.lock.Valid()
		_ = h.lock.Release(background)
		h.close()
		if isBroken {
			return true
		}
		time.Sleep(time.Minute)
	}
	return false
}

// handshakesBesideProbes counts those of one dial to a busy server. Its first connection has a reply after pending.
// The server replies at once to connections from the next second on, for the time idle, and never to later ones.
func (s *scene) handshakesBesideProbes(pending, idle time.Duration) int {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()

	h.node.AddLeases(-1) // so that the server becomes busy by a single connection
	h.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
	defer h.dial(2 * time.Second).Close()
	h.node.AddLeases(1)
	time.Sleep(100 * time.Millisecond) // until it holds nobody back
	before := h.newHandshakes()

	h.Set(tlstest.Conduct{BeforeTLS: pending})
	time.AfterFunc(time.Second/2, func() { h.Set(tlstest.Conduct{RoundTrip: 10 * time.Millisecond}) })
	silence := time.AfterFunc(time.Second+idle, func() { h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never}) })
	defer silence.Stop()
	if second := h.dial(2900 * time.Millisecond); second != nil {
		_ = second.Close()
	}
	return h.newHandshakes() - before
}

// The server replies to probes just before it gets to an older connection, as Redis does when its queue runs empty.
func probesRefillTheQueue(s *scene) bool {
	return s.handshakesBesideProbes(1100*time.Millisecond, time.Second) > 1
}

func unansweredProbesAddAHandshake(s *scene) bool {
	return s.handshakesBesideProbes(tlstest.Never, -100*time.Millisecond) > 1
}

func oneLuckyProbeAddsAHandshake(s *scene) bool {
	return s.handshakesBesideProbes(2*time.Second, 10*time.Millisecond) > 1
}

// The server replies to both probes, but not to the handshake that follows them.
func luckyProbesAddAHandshakeEachSecond(s *scene) bool {
	return s.handshakesBesideProbes(tlstest.Never, 100*time.Millisecond) != 2
}

// The login is the longest that the margin allows for, and the server starts at each point between two dials.
func longLoginLetsANewClientIn(s *scene) bool {
	for downtime := time.Second; downtime < 1500*time.Millisecond; downtime += 70 * time.Millisecond {
		h := s.holdAt("rediss://127.0.0.1:1/2", tls.VersionTLS12, 30*time.Second)
		h.Set(tlstest.Conduct{Refuses: true, RoundTrip: distantRoundTrip})
		s.net.sites[0].cutAll()
		time.Sleep(downtime)

		s.nodes[0].restart(noData)
		h.Set(tlstest.Conduct{RoundTrip: distantRoundTrip})
		time.Sleep(2 * time.Second) // the pause of a new client
		isLate := len(s.nodes[0].redis.DB(2).Keys()) == 0
		h.close()
		if isLate {
			return true
		}
		time.Sleep(time.Minute)
	}
	return false
}

func eachRequestBeginsAHandshake(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	_ = h.locker.Close() // requests would wait for its watch anyway
	s.refuseFor(h, 0, tlstest.Conduct{Refuses: true})
	for range 2 { // the first finds the pool's connection closed
		_ = h.node.Ping(background)
	}
	h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
	for range 10 {
		time.Sleep(50 * time.Millisecond)
		go func() { _ = h.node.Ping(background) }()
	}
	time.Sleep(100 * time.Millisecond)
	return h.newHandshakes() > 1
}

// Each attempt has a pool of its own, and ends before its handshake.
func eachWatchBeginsAHandshake(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.is("the release", h.lock.Release(background), nil)
	h.Set(tlstest.Conduct{BeforeTLS: 2500 * time.Millisecond})
	for range 3 {
		if _, err := node.DriverOf(h.node).WatchKey(background, "key"); err == nil {
			return h.newHandshakes() > 1
		}
	}
	return true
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

// A HELLO is still unanswered when its connection is closed, and a later request wants one.
func lateReplyReachesTheNextRequest(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.is("the release", h.lock.Release(background), nil)
	_ = h.locker.Close()
	h.Set(tlstest.Conduct{BeforeLogin: 1500 * time.Millisecond})
	first := h.dial(time.Second)
	_, _ = io.WriteString(first, "*1\r\n$5\r\nHELLO\r\n")
	_ = first.Close()

	h.Set(tlstest.Conduct{})
	second := h.dial(time.Second)
	defer second.Close()
	_, _ = io.WriteString(second, "*1\r\n$4\r\nPING\r\n")
	reply, _ := bufio.NewReader(second).ReadString('\n')
	return reply != "+PONG\r\n"
}
