package lockcore_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/tlstest"
)

// refuseFor closes all connections, and refuses new ones for d. Later ones meet the conduct, at its distance.
func (s *scene) refuseFor(h *tlsHolder, d time.Duration, then tlstest.Conduct) {
	h.Set(tlstest.Conduct{Refuses: true, RoundTrip: then.RoundTrip})
	s.net.sites[0].cutAll()
	time.Sleep(d)
	h.Set(then)
}

// holdOnABusyServer returns a holder whose watch has just connected late. Its renewals were due in the outage.
func (s *scene) holdOnABusyServer() *tlsHolder {
	h := s.holdOverTLS(30 * time.Second)
	s.refuseFor(h, 9*time.Second, tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
	time.Sleep(1700 * time.Millisecond)
	h.Set(tlstest.Conduct{})
	time.Sleep(300 * time.Millisecond)
	return h
}

// holdWithoutWatch holds a lock whose Locker has only its pool.
func (s *scene) holdWithoutWatch() *tlsHolder { return s.dropWatch(s.holdOverTLS(30 * time.Second)) }

func (s *scene) dropWatch(h *tlsHolder) *tlsHolder {
	s.is("the release", h.lock.Release(background), nil)
	_ = h.locker.Close()

	var err error
	h.locker, err = lockcore.New([]*node.Node{h.node}, s.plan.mutation, lockcore.WithNodeTimeout(2*time.Second))
	s.is("the Locker", err, nil)
	h.lock, err = h.locker.TryAcquire(background, "job", tenMinutes, unrenewed)
	s.is("the lock", err, nil)
	time.Sleep(time.Second)
	h.before = len(h.Handshakes())
	return h
}

// timeToCheckIn restarts the server empty, and returns how long the holder takes to begin the quarantine.
func (s *scene) timeToCheckIn(h *tlsHolder, then tlstest.Conduct) time.Duration {
	s.nodes[0].restart(noData)
	h.Set(then)
	began := time.Now()
	for len(s.nodes[0].redis.Keys()) == 0 && time.Since(began) < time.Minute {
		time.Sleep(10 * time.Millisecond)
	}
	return time.Since(began)
}

// isLateAfterRefusalAndSilence tries each point between two probes. The proxy never replies on a connection that it
// has accepted during the silence.
func (s *scene) isLateAfterRefusalAndSilence(silence, then tlstest.Conduct, limit time.Duration) bool {
	for length := 2 * time.Second; length < 3200*time.Millisecond; length += 130 * time.Millisecond {
		h := s.holdFrom(silence.RoundTrip, "rediss://127.0.0.1:1", tls.VersionTLS13, 30*time.Second)
		s.refuseFor(h, time.Second, silence)
		time.Sleep(length)
		took := s.timeToCheckIn(h, then)
		h.close()
		if took > limit {
			return true
		}
		time.Sleep(time.Minute)
	}
	return false
}

func startingServerGetsAHandshakeEachSecond(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.refuseFor(h, time.Second, tlstest.Conduct{BeforeTLS: 6 * time.Second})
	time.Sleep(5 * time.Second)
	return h.newHandshakes() > 1
}

// A request finds a connection from before the restart closed, at each point of the server's queue. So does a renewal
// where go-redis cannot check the socket beforehand, as on Windows.
func oldConnectionEndsTheWait(s *scene) bool {
	for at := 200 * time.Millisecond; at < 4*time.Second; at += 900 * time.Millisecond {
		h := s.holdOverTLS(30 * time.Second)
		old := h.dial(time.Second)
		time.Sleep(time.Millisecond) // until the proxy has connected it to the server
		h.before = len(h.Handshakes())
		s.refuseFor(h, time.Second, tlstest.Conduct{BeforeTLS: 6 * time.Second})
		time.Sleep(at)
		_ = old.SetDeadline(time.Now().Add(time.Millisecond))
		_, _ = fmt.Fprint(old, "PING\r\n")
		_, _ = old.Read(make([]byte, 1))
		_ = old.Close()
		time.Sleep(5900*time.Millisecond - at)
		handshakes := h.newHandshakes()
		h.close()
		if handshakes > 1 {
			return true
		}
		time.Sleep(time.Minute)
	}
	return false
}

// A proxy refuses one dial while it reloads, and keeps its connections. Then the server restarts empty.
func earlierRefusalHidesARestart(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	h.Set(tlstest.Conduct{Refuses: true})
	h.dial(time.Second)
	time.Sleep(2 * time.Second)
	time.AfterFunc(500*time.Millisecond, func() { h.Set(tlstest.Conduct{IgnoresProbes: true}) })
	return s.timeToCheckIn(h, tlstest.Conduct{BeforeTLS: tlstest.Never}) > 2*time.Second
}

func probeDelaysADistantHolder(s *scene) bool {
	const roundTrip = 150 * time.Millisecond
	silence := tlstest.Conduct{BeforeTLS: tlstest.Never, RoundTrip: roundTrip}
	return s.isLateAfterRefusalAndSilence(silence, tlstest.Conduct{RoundTrip: roundTrip}, 2*time.Second)
}

func TestAHolderChecksInInTimeAfterARefusalAndSilence(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for _, silence := range []tlstest.Conduct{
		{BeforeLogin: tlstest.Never, RoundTrip: 70 * time.Millisecond},
		{BeforeTLS: tlstest.Never, RoundTrip: 80 * time.Millisecond},
		{BeforeLogin: tlstest.Never, RoundTrip: 150 * time.Millisecond},
	} {
		playRestarts(t, 1, nil, func(s *scene) {
			if s.isLateAfterRefusalAndSilence(silence, tlstest.Conduct{RoundTrip: silence.RoundTrip}, 2*time.Second) {
				t.Errorf("the holder is late behind %+v", silence)
			}
		})
	}
}

// The emptied server is too slow for a quick reply to a probe.
func slowServerHidesALostHandshake(s *scene) bool {
	slow := tlstest.Conduct{BeforeTLS: 400 * time.Millisecond}
	return s.isLateAfterRefusalAndSilence(tlstest.Conduct{BeforeTLS: tlstest.Never}, slow, 2*time.Second)
}

// The first handshake is quick. Its PING is served only after the queue, in which the probes have waited.
func lateProbesRefillTheQueue(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.refuseFor(h, time.Second, tlstest.Conduct{BeforeLogin: 5 * time.Second})
	time.Sleep(500 * time.Millisecond)
	for queue := 3 * time.Second; queue >= 0; queue -= 990 * time.Millisecond {
		h.Set(tlstest.Conduct{BeforeTLS: queue})
		time.Sleep(time.Second)
	}
	return h.newHandshakes() > 1
}

// A setup is pending with one server when a dial finds that gone.
func holderAwaitsTheEarlierServer(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.refuseFor(h, time.Second, tlstest.Conduct{BeforeTLS: tlstest.Never})
	time.Sleep(500 * time.Millisecond)
	h.Set(tlstest.Conduct{Refuses: true})
	time.Sleep(750 * time.Millisecond)
	return s.timeToCheckIn(h, tlstest.Conduct{}) > 200*time.Millisecond
}

func lateReplyCostsTheWatch(s *scene) bool {
	h := s.holdOnABusyServer()
	defer h.close()
	h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
	h.Stall(2500 * time.Millisecond)
	if err := h.lock.Extend(background); err == nil {
		s.t.Error("the renewal has outlasted its timeout")
	}
	time.Sleep(time.Second)
	return h.lock.Extend(background) != nil || h.newHandshakes() > 1
}

func lateLoginCostsTheWatch(s *scene) bool {
	const roundTrip = 20 * time.Millisecond
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.refuseFor(h, time.Second, tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond, RoundTrip: roundTrip})
	time.Sleep(500 * time.Millisecond)
	h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})

	accepted := h.Handshakes()[h.before]
	time.Sleep(time.Until(accepted.Add(1500*time.Millisecond + 7*roundTrip/4))) // between the replies to PING and HELLO
	h.Stall(2 * time.Second)
	time.Sleep(4 * time.Second)
	return h.newHandshakes() > 1
}

// The server dies without closing the connection on which the watch awaits a reply.
func patientWatchMissesARestart(s *scene) bool {
	h := s.holdOnABusyServer()
	defer h.close()
	h.Stall(tlstest.Never)
	go func() { _ = h.lock.Extend(background) }()
	time.Sleep(10 * time.Millisecond)
	return s.timeToCheckIn(h, tlstest.Conduct{}) > 1500*time.Millisecond
}

// No watch connects first. A handshake, its PING and the login take longer than a pipeline may.
func distantPoolReconnectsLate(s *scene) bool {
	h := s.holdWithoutWatch()
	defer h.close()
	k := h.lock

	s.refuseFor(h, 0, tlstest.Conduct{Refuses: true})
	_ = k.Extend(background)
	_ = k.Extend(background)
	h.Set(tlstest.Conduct{RoundTrip: distantRoundTrip})
	before := h.newHandshakes()
	for range 3 {
		if k.Extend(background) == nil {
			return h.newHandshakes() > before+1
		}
		time.Sleep(200 * time.Millisecond)
	}
	return true
}

func holderNeedsASecondHandshake(s *scene) bool {
	h := s.holdOnABusyServer()
	defer h.close()
	conn := h.dial(time.Second) // as go-redis does in the background after an outage
	if conn != nil {
		_ = conn.Close()
	}
	time.Sleep(7 * time.Second)
	isRenewed := h.lock.Remaining() > 18*time.Second
	return !isRenewed || h.newHandshakes() > 1
}

// A request waits for a connection when the watch gets its late one.
func poolDialsBesideTheWatch(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.refuseFor(h, 0, tlstest.Conduct{Refuses: true})
	_ = h.node.Ping(background) // it finds the pool's connection closed
	time.Sleep(time.Second)
	h.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond, RoundTrip: 20 * time.Millisecond})
	time.Sleep(time.Second)
	_ = h.node.Ping(background)
	time.Sleep(time.Second)
	return h.newHandshakes() > 1
}

// The renewal begins shortly before the watch gets its late connection.
func renewalIgnoresANewStandIn(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.refuseFor(h, 0, tlstest.Conduct{Refuses: true})
	_ = h.lock.Extend(background) // it finds the pool's connection closed
	h.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond, RoundTrip: 10 * time.Millisecond})
	time.Sleep(1400 * time.Millisecond)
	began := time.Now()
	return h.lock.Extend(background) != nil || time.Since(began) > 500*time.Millisecond
}

func poolNeverReturns(s *scene) bool {
	h := s.holdOnABusyServer()
	defer h.close()
	time.Sleep(65 * time.Second)
	before := h.node.Client().PoolStats().Hits
	s.is("the renewal", h.lock.Extend(background), nil)
	return h.node.Client().PoolStats().Hits == before
}

// The program sends a request of its own on the Locker's node.
func standInLocksOthersOut(s *scene) bool {
	h := s.holdOnABusyServer()
	defer h.close()
	for range 3 {
		if h.node.Ping(background) == nil {
			return false
		}
		time.Sleep(time.Second)
	}
	return true
}

func standInOutlastsADemotion(s *scene) bool {
	h := s.holdOnABusyServer()
	defer h.close()
	node.DriverOf(h.node).RetirePool()
	time.Sleep(2 * time.Second) // for the dial with which go-redis ends an outage
	s.is("the renewal", h.lock.Extend(background), nil)
	return h.newHandshakes() == 1
}

// The other Locker has no watch, so that only its subscription can check in.
func standInDelaysAnotherLocker(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	other, err := lockcore.New([]*node.Node{h.node}, s.plan.mutation, lockcore.WithPrefix("other:"))
	s.is("the other Locker", err, nil)
	defer other.Close()
	_, err = other.Acquire(background, "job", tenMinutes, unrenewed)
	s.is("the other lock", err, nil)

	s.refuseFor(h, 9*time.Second, tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
	time.Sleep(1700 * time.Millisecond)
	h.Set(tlstest.Conduct{})
	time.Sleep(5 * time.Second)
	return h.node.Client().PoolStats().IdleConns == 0
}

// The subscription of a Redlock node is the first to reconnect. Only one handshake gets a reply.
func subscriptionTakesTheOnlyConnection(s *scene) bool {
	h := s.holdWithoutWatch()
	defer h.close()
	s.refuseFor(h, 0, tlstest.Conduct{Refuses: true})
	_ = h.lock.Extend(background) // it finds the pool's connection closed
	_ = h.lock.Extend(background)

	h.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
	time.AfterFunc(500*time.Millisecond, func() { h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never}) })
	ctx, cancel := context.WithTimeout(background, 3*time.Second)
	defer cancel()
	yielding := node.Yielding(ctx, node.Yield{Longest: time.Minute, Offer: time.Second})
	defer h.node.Client().Subscribe(yielding, "handovers").Close()
	return h.lock.Extend(background) != nil
}

func waitingRequestsEachConnect(s *scene) bool {
	h := s.holdWithoutWatch()
	defer h.close()
	s.refuseFor(h, 0, tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond, RoundTrip: 50 * time.Millisecond})
	for range 3 { // one may find a closed connection, and one begins the late handshake
		_ = h.lock.Extend(background)
	}
	before := h.newHandshakes()

	var requests sync.WaitGroup
	for i := range 5 {
		requests.Go(func() { _ = h.locker.Do(background, fmt.Sprint(i), noWork, lockcore.WithoutWait(), unrenewed) })
		time.Sleep(25 * time.Millisecond)
	}
	requests.Wait()
	return h.newHandshakes() > before
}

// A firewall forgets all open connections, of which the pool has many.
func droppedPoolStopsAHolder(s *scene) bool {
	h := s.holdFrom(10*time.Millisecond, "rediss://127.0.0.1:1", tls.VersionTLS13, 30*time.Second)
	defer h.close()
	var requests sync.WaitGroup
	for range 8 {
		requests.Go(func() { _ = h.node.Ping(background) })
	}
	requests.Wait()

	h.Stall(tlstest.Never)
	h.Set(tlstest.Conduct{BeforeTLS: tlstest.Never}) // so that the watch does not end the doubt
	for range 10 {
		_ = h.lock.Extend(background)
		if h.node.Client().PoolStats().IdleConns == 0 {
			return h.lock.Remaining() < 18*time.Second
		}
	}
	return true
}

func spareOutlastsADemotion(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	_ = h.dial(time.Second).Close()
	node.DriverOf(h.node).RetirePool()
	defer h.dial(time.Second).Close()
	return h.newHandshakes() == 1
}

func closedSpareIsHandedOut(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	_ = h.locker.Close()
	_ = h.dial(time.Second).Close()
	time.Sleep(time.Millisecond)
	s.net.sites[0].cutAll()
	time.Sleep(time.Millisecond)

	conn := h.dial(time.Second)
	defer conn.Close()
	_, _ = fmt.Fprint(conn, "*1\r\n$4\r\nPING\r\n")
	_, err := conn.Read(make([]byte, 10))
	return err != nil
}

func formerUserReachesASpare(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	former := h.dial(time.Second)
	_ = former.Close()
	_, err := former.Write(nil)
	return !errors.Is(err, net.ErrClosed)
}

// wasteConnection makes a connection, and closes it after a timeout.
func (h *tlsHolder) wasteConnection() {
	conn := h.dial(5 * time.Second)
	_, _ = fmt.Fprint(conn, "*1\r\n") // the server awaits the rest
	_ = conn.SetDeadline(time.Now().Add(100 * time.Millisecond))
	_, _ = conn.Read(make([]byte, 1))
	_ = conn.Close()
}

func eachTimeoutCostsAHandshake(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	s.is("the release", h.lock.Release(background), nil)
	for began := time.Now(); time.Since(began) < 10*time.Second; {
		h.wasteConnection()
	}
	return h.newHandshakes() > 15
}

func wastedConnectionLeavesNoSpare(s *scene) bool {
	h := s.holdOverTLS(30 * time.Second)
	defer h.close()
	h.wasteConnection()
	time.Sleep(time.Second)
	return h.newHandshakes() == 1
}

// Concurrent calls share a script run, whose reply is a list if their results differ.
func TestAStandInServesEveryOperation(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		h := s.holdAt("rediss://127.0.0.1:1", tls.VersionTLS13, 30*time.Second)
		defer h.close()
		var locks []*lockcore.Lock
		for i := range 40 {
			k, err := h.locker.TryAcquire(background, fmt.Sprint("job", i))
			s.is("a lock", err, nil)
			locks = append(locks, k)
		}
		h.before = len(h.Handshakes())
		s.refuseFor(h, time.Second, tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond, RoundTrip: 10 * time.Millisecond})
		time.Sleep(2 * time.Second)

		results := make(chan bool)
		for i, k := range locks {
			isTaken := i%2 == 0
			if isTaken {
				_ = s.nodes[0].redis.Set(k.Key(), "another holder")
			}
			go func() { results <- errors.Is(k.Extend(background), lockcore.ErrLost) == isTaken }()
		}
		for range locks {
			if !<-results {
				t.Error("a renewal has got the result of another")
			}
		}

		s.is("the release", h.lock.Release(background), nil)
		s.is("a new lock", h.locker.Do(background, "job", noWork, lockcore.WithoutWait()), nil)
		_, err := h.locker.TryAcquire(background, "job1")
		s.is("a held lock", err, lockcore.ErrNotAcquired)
		if h.newHandshakes() != 1 {
			t.Errorf("%d handshakes", h.newHandshakes())
		}
	})
}
