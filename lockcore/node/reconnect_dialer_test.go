package node_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/tlstest"
)

// echoServer replies to ECHO with its argument, to SENTINEL with a primary, and to all else with little.
type echoServer struct {
	before      func(command string) // may be nil
	primaryPort atomic.Int32
	lifetime    atomic.Int64 // of a new connection, as a time.Duration; 0 for no end
}

func (s *echoServer) dial(context.Context) (net.Conn, error) {
	client, server := net.Pipe()
	if lifetime := s.lifetime.Load(); lifetime > 0 {
		time.AfterFunc(time.Duration(lifetime), func() { _ = server.Close() })
	}
	go func() {
		defer server.Close()
		for r := bufio.NewReader(server); ; {
			words := readCommand(r)
			if len(words) == 0 {
				return
			}
			if s.before != nil {
				s.before(words[0])
			}
			_, _ = io.WriteString(server, s.reply(words))
		}
	}()
	return client, nil
}

func (s *echoServer) reply(words []string) string {
	switch {
	case words[0] == "echo":
		return "+" + words[1] + "\r\n"
	case words[0] == "sentinel" && words[1] == "get-master-addr-by-name":
		return fmt.Sprintf("*2\r\n$9\r\n127.0.0.1\r\n$1\r\n%d\r\n", s.primaryPort.Load())
	case words[0] == "hello", words[0] == "sentinel":
		return "*0\r\n"
	case words[0] == "set":
		return "-READONLY You can't write against a read only replica.\r\n"
	case words[0] == "subscribe":
		return "*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n"
	}
	return "+OK\r\n"
}

func readCommand(r *bufio.Reader) (words []string) {
	var count int
	_, _ = fmt.Fscanf(r, "*%d\n", &count) // no words follow an error
	for range count {
		_, _ = r.ReadString('\n')
		word, _ := r.ReadString('\n')
		words = append(words, strings.ToLower(strings.TrimSpace(word)))
	}
	return words
}

// tlsScene is a node behind a proxy, with timeouts of a second.
type tlsScene struct {
	*tlstest.Proxy
	t      *testing.T
	server *echoServer
	node   *node.Node
	echoes atomic.Int32
}

func playTLS(t *testing.T, play func(s *tlsScene)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &tlsScene{t: t, server: new(echoServer)}
		s.Proxy = tlstest.New(t, s.server.dial)
		s.open("rediss://127.0.0.1:1/2", s.Dial, s.Client)
		play(s)
		_ = s.node.Close()
		synctest.Sleep(time.Minute) // for a pool that still tries to connect
		s.wantOpen("at the end", 0)
	})
}

func (s *tlsScene) open(url string, dial func(context.Context, string, string) (net.Conn, error), c *tls.Config) {
	var err error
	s.node, err = node.Open(url, node.Options{
		Timeout: time.Second, DialTimeout: time.Second, PoolSize: 1000, Dialer: dial, TLSConfig: c,
	})
	if err != nil {
		s.t.Fatal(err)
	}
}

// echo checks that a request gets its own reply, or ends at its timeout.
func (s *tlsScene) echo() error {
	sent := fmt.Sprint(s.echoes.Add(1))
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Second)
	defer cancel()
	began := time.Now()
	got, err := s.node.Client().Echo(ctx, sent).Result()
	if err == nil && got != sent || time.Since(began) > 2*time.Second {
		s.t.Errorf("ECHO %s returned %q after %v", sent, got, time.Since(began))
	}
	return err
}

// retry sends requests as a watchdog does, and reports whether one has succeeded in time.
func (s *tlsScene) retry(limit time.Duration) bool {
	for began := time.Now(); time.Since(began) < limit; time.Sleep(100 * time.Millisecond) {
		if s.echo() == nil {
			return true
		}
	}
	return false
}

func (s *tlsScene) burst(requests int, check func(error)) {
	var all sync.WaitGroup
	for range requests {
		all.Go(func() { check(s.echo()) })
	}
	all.Wait()
}

// outage leaves the node with a refused dial.
func (s *tlsScene) outage(then tlstest.Conduct) {
	s.Set(tlstest.Conduct{Refuses: true})
	_ = s.echo()
	s.Set(then)
}

// dial makes a connection outside the pool, as the watch does. It is nil if that takes longer than limit.
func (s *tlsScene) dial(limit time.Duration) net.Conn {
	ctx, cancel := context.WithTimeout(s.t.Context(), limit)
	defer cancel()
	conn, err := s.node.Client().(*redis.Client).Options().Dialer(ctx, "tcp", "127.0.0.1:1")
	if err != nil {
		return nil
	}
	return conn
}

func (s *tlsScene) wantDial(when string, limit time.Duration) {
	s.t.Helper()
	conn := s.dial(limit)
	if conn == nil {
		s.t.Errorf("%s: no connection within %v", when, limit)
		return
	}
	_ = conn.Close()
}

// wantUrgency checks that a holder waits only a second for a connection on which the proxy stays silent.
func (s *tlsScene) wantUrgency() {
	s.t.Helper()
	s.node.AddLeases(1)
	s.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
	time.AfterFunc(200*time.Millisecond, func() { s.Set(tlstest.Conduct{}) })
	s.wantDial("beside a silent connection", 1100*time.Millisecond)
}

func (s *tlsScene) wantHandshakes(want int) {
	s.t.Helper()
	if got := len(s.Handshakes()); got != want {
		s.t.Errorf("%d handshakes, want %d", got, want)
	}
}

func (s *tlsScene) wantOpen(when string, want int) {
	s.t.Helper()
	synctest.Wait()
	if got := s.Open(); got != want {
		s.t.Errorf("%s: %d open connections, want %d", when, got, want)
	}
}

func (s *tlsScene) gaps() (gaps []time.Duration) {
	times := s.Handshakes()
	for i := 1; i < len(times); i++ {
		gaps = append(gaps, times[i].Sub(times[i-1]))
	}
	return gaps
}

// silences are the two ways in which a proxy can accept a connection and say nothing.
func silences(d time.Duration) map[node.Stage]tlstest.Conduct {
	return map[node.Stage]tlstest.Conduct{node.TLS: {BeforeTLS: d}, node.Hello: {BeforeLogin: d}}
}

func TestALateConnectionServesTheNextRequest(t *testing.T) {
	for stage, late := range silences(9 * time.Second) {
		playTLS(t, func(s *tlsScene) {
			s.Set(late)
			want(s.t, s.echo(), stage, "timed out")
			want(s.t, s.echo(), stage, "timed out")
			time.Sleep(15 * time.Second)
			if err := s.echo(); err != nil {
				s.t.Error(err)
			}
			// Nothing shows beforehand that a login will be late, so the first one costs its connection.
			s.wantHandshakes(map[node.Stage]int{node.TLS: 1, node.Hello: 2}[stage])
		})
	}
}

func TestAConnectionThatHasTimedOutServesNoOtherRequest(t *testing.T) {
	for _, slow := range []string{"hello", "select", "client", "eval", "echo"} {
		playTLS(t, func(s *tlsScene) {
			node.DriverOf(s.node).OnConnect(func(ctx context.Context, cn *redis.Conn) error {
				return cn.Eval(ctx, "check-in", nil).Err()
			})
			var wasSlow atomic.Bool
			s.server.before = func(command string) {
				if command == slow && !wasSlow.Swap(true) {
					time.Sleep(1500 * time.Millisecond)
				}
			}
			if s.echo() == nil || s.echo() != nil || s.echo() != nil {
				s.t.Errorf("a slow %s did not fail exactly the first request", slow)
			}
			s.wantHandshakes(2)
		})
	}
}

func TestAPipelineThatTimesOutLosesItsConnection(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		s.server.before = func(command string) {
			if command == "get" {
				time.Sleep(1500 * time.Millisecond)
			}
		}
		pipe := s.node.Client().Pipeline()
		pipe.Get(s.t.Context(), "a")
		pipe.Get(s.t.Context(), "b")
		_, err := pipe.Exec(s.t.Context())
		if node.Classify(err) != node.TimedOut || s.echo() != nil {
			s.t.Errorf("the pipeline returned %v, or the next request failed", err)
		}
		s.wantHandshakes(2)
	})
}

func TestAllKindsOfConnectionShareOneHandshakeAfterAFailure(t *testing.T) {
	for _, silent := range silences(tlstest.Never) {
		playTLS(t, func(s *tlsScene) {
			s.outage(silent)
			ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Second)
			defer cancel()
			client := s.node.Client().(*redis.Client)
			var others sync.WaitGroup
			others.Go(func() { _ = client.Subscribe(ctx, "c").Close() })
			others.Go(func() { _ = s.node.CheckReset(ctx) })
			others.Go(func() {
				options := &redis.Options{Dialer: client.Options().Dialer, Addr: "127.0.0.1:1", ContextTimeoutEnabled: true, MaxRetries: -1}
				_, _ = node.DriverOf(s.node).OpenDedicatedConn(ctx, node.DedicatedOptions{
					Login: options, Timeout: time.Second, IsUrgent: func() bool { return true },
				})
			})
			s.burst(20, func(error) {})
			others.Wait()
			s.wantHandshakes(1)
		})
	}
}

func TestAHealthyServerGetsHandshakesSideBySide(t *testing.T) {
	distant := tlstest.Conduct{RoundTrip: 300 * time.Millisecond}
	for _, hadOutage := range []bool{false, true} {
		playTLS(t, func(s *tlsScene) {
			s.Set(distant)
			if hadOutage {
				s.outage(distant)
				_ = s.node.Ping(s.t.Context())
			}
			began := time.Now()
			s.burst(20, func(err error) {
				if err != nil {
					s.t.Error(err)
				}
			})
			// TCP, TLS, HELLO, SELECT, CLIENT SETNAME and the request
			if took := time.Since(began); took != 6*distant.RoundTrip {
				s.t.Errorf("20 requests took %v", took)
			}
		})
	}
}

func TestUnusedConnectionsInThePoolHoldNobodyBack(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		s.Set(tlstest.Conduct{RoundTrip: 100 * time.Millisecond})
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Millisecond)
		defer cancel()
		for range 5 {
			go func() { _ = s.node.Ping(ctx) }()
		}
		time.Sleep(2 * time.Second)
		s.wantHandshakes(5)
		if err := s.node.CheckReset(s.t.Context()); err != nil {
			s.t.Error(err)
		}
	})
}

func TestAllRequestsLearnThatAServerMayBeFull(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		s.outage(tlstest.Conduct{HangsUp: true, RoundTrip: 300 * time.Millisecond})
		s.burst(20, func(err error) {
			if node.Classify(err) != node.Unreachable {
				s.t.Errorf("got %v", err)
			}
		})
		s.Set(tlstest.Conduct{})
		began := time.Now()
		if err := s.echo(); err != nil || time.Since(began) > 0 {
			s.t.Errorf("with a free place: %v after %v", err, time.Since(began))
		}
	})
}

func TestALeaseGetsANewHandshakeEachSecondBesideTheSilentOnes(t *testing.T) {
	for _, silent := range silences(tlstest.Never) {
		playTLS(t, func(s *tlsScene) {
			s.node.AddLeases(1)
			s.Set(silent)
			s.retry(30 * time.Second)
			for _, gap := range s.gaps() {
				if gap < time.Second || gap > 1100*time.Millisecond {
					s.t.Errorf("%v between two handshakes", gap)
				}
			}
			if open := s.Open(); open < 8 || open > 10 {
				s.t.Errorf("%d are pending", open)
			}
			s.Set(tlstest.Conduct{})
			if !s.retry(time.Second) {
				s.t.Error("the request did not get past the silent connections")
			}
			time.Sleep(10 * time.Second)
			s.wantOpen("after their limit", 1)
		})
	}
}

// The server is slow once, and then closes a connection, as in a restart. Its proxy stays silent on the next one.
func TestAWaitingHolderStopsSparingAServerThatHangsUp(t *testing.T) {
	for stage, commands := range map[string][]string{"at once": {"quit"}, "later": {"get", "quit"}} {
		playTLS(t, func(s *tlsScene) {
			s.server.before = func(command string) {
				if command == "quit" {
					runtime.Goexit()
				}
			}
			s.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
			first := s.dial(2 * time.Second)
			defer first.Close()
			s.node.AddLeases(1)
			s.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
			time.Sleep(100 * time.Millisecond)
			time.AfterFunc(200*time.Millisecond, func() {
				s.Set(tlstest.Conduct{})
				for _, command := range commands {
					_, _ = fmt.Fprintf(first, "*1\r\n$%d\r\n%s\r\n", len(command), command)
					_, _ = first.Read(make([]byte, 100))
				}
			})
			s.wantDial("after a hang-up "+stage, 1100*time.Millisecond)
		})
	}
}

func TestAHolderStopsSparingAServerThatHasClosedASpare(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		s.server.lifetime.Store(int64(100 * time.Millisecond))
		s.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
		s.dial(time.Second)
		time.Sleep(time.Second)
		s.server.lifetime.Store(0)
		s.wantUrgency()
	})
}

// becomeBusy leaves the node with a late reply, and without a pending setup.
func (s *tlsScene) becomeBusy() {
	s.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
	if !s.retry(3 * time.Second) {
		s.t.Fatal("the late connection served no request")
	}
}

func TestOnlyAHolderProbesAndOnlyABusyServer(t *testing.T) {
	for _, c := range []struct {
		leases int64
		isBusy bool
		probes int
	}{{1, true, 2}, {1, false, 0}, {0, true, 0}} {
		playTLS(t, func(s *tlsScene) {
			if c.isBusy {
				s.becomeBusy()
			}
			s.node.AddLeases(c.leases)
			s.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
			var dials sync.WaitGroup
			for range 10 {
				dials.Go(func() { s.dial(2900 * time.Millisecond) })
			}
			dials.Wait()
			if got := s.Probes(); got != c.probes {
				s.t.Errorf("%+v: %d probes", c, got)
			}
		})
	}
}

// A dead host drops the dials, and a proxy accepts them. Neither closes the connection that the holder waits for.
func TestAHolderFindsOutThatABusyServerHasLostItsConnection(t *testing.T) {
	for _, outage := range []tlstest.Conduct{{BeforeTLS: tlstest.Never}, {RoundTrip: tlstest.Never}} {
		playTLS(t, func(s *tlsScene) {
			s.becomeBusy()
			s.node.AddLeases(1)
			s.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
			time.AfterFunc(100*time.Millisecond, func() { s.Set(outage) })
			time.AfterFunc(1100*time.Millisecond, func() { s.Set(tlstest.Conduct{}) })
			s.wantDial("after the outage", 2500*time.Millisecond)
		})
	}
}

func TestTheHandshakeOfADuplicateServesTheNextOne(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		s.Set(tlstest.Conduct{BeforeTLS: 2500 * time.Millisecond})
		for _, wantsReply := range []bool{false, false, true} {
			other, err := s.node.Duplicate()
			if err != nil {
				s.t.Fatal(err)
			}
			if err := other.Ping(s.t.Context()); (err == nil) != wantsReply {
				s.t.Errorf("got %v", err)
			}
			_ = other.Close()
		}
		s.wantHandshakes(1)
	})
}

// After a failure, go-redis dials in the background, with a context that Close does not end.
func TestTheDialOfAClosedDuplicateBeginsNoHandshake(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		s.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
		if s.echo() == nil {
			s.t.Error("a silent proxy has replied")
		}
		other, err := s.node.Duplicate()
		if err != nil {
			s.t.Fatal(err)
		}
		time.AfterFunc(100*time.Millisecond, func() { _ = other.Close() })

		options := other.Client().(*redis.Client).Options()
		if _, err := options.Dialer(s.t.Context(), options.Network, options.Addr); !errors.Is(err, redis.ErrClosed) {
			s.t.Errorf("got %v", err)
		}
		s.wantHandshakes(1)
	})
}

func TestTheCheckForANewPrimaryKeepsItsHandshake(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		s.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
		for _, role := range []string{"master", "slave", "slave"} {
			s.node.FollowPrimary(s.t.Context(), role, time.Now())
			time.Sleep(2 * time.Second)
		}
		s.wantHandshakes(1)
		s.wantOpen("after the second check", 0)
	})
}

// Each reply takes one round trip, but the request ends during the login, whose last reply comes 1.2 s after the accept.
func TestADistantServerDoesNotCountAsBusy(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		s.Set(tlstest.Conduct{RoundTrip: 300 * time.Millisecond})
		ctx, cancel := context.WithTimeout(s.t.Context(), 1300*time.Millisecond)
		defer cancel()
		if s.node.Ping(ctx) == nil || !s.retry(3*time.Second) {
			s.t.Error("the first request did not fail, or the next ones did")
		}
		s.wantHandshakes(2)
		s.wantUrgency()
	})
}

// A handshake with its PING takes three round trips, and the login with the request four.
func TestARequestWithTimeOnlyForALoginSucceedsInTheEnd(t *testing.T) {
	for _, interval := range []time.Duration{time.Second, 5 * time.Second} {
		playTLS(t, func(s *tlsScene) {
			const roundTrip = 200 * time.Millisecond
			s.Set(tlstest.Conduct{RoundTrip: roundTrip})
			for range 2 {
				ctx, cancel := context.WithTimeout(s.t.Context(), 4*roundTrip+roundTrip/2)
				err := s.node.Ping(ctx)
				cancel()
				if err == nil {
					return
				}
				time.Sleep(interval)
			}
			s.t.Errorf("no request has succeeded at an interval of %v", interval)
		})
	}
}

func TestAConnectionThatHasBecomeASpareIsOutOfItsFormerUsersReach(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		former := s.dial(time.Second)
		_ = former.Close()
		if err := s.echo(); err != nil {
			s.t.Fatal(err)
		}

		_, writeErr := former.Write([]byte("*1\r\n$4\r\nPING\r\n"))
		_, readErr := former.Read(make([]byte, 1))
		past := time.Now().Add(-time.Second)
		errs := []error{writeErr, readErr, former.SetDeadline(past), former.SetReadDeadline(past), former.SetWriteDeadline(past)}
		for i, err := range errs {
			if !errors.Is(err, net.ErrClosed) {
				s.t.Errorf("call %d returned %v", i, err)
			}
		}
		_ = former.Close()
		if err := s.echo(); err != nil {
			s.t.Error(err)
		}
		s.wantHandshakes(1)
	})
}

func TestASpareIsNotUsedAfterADemotion(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		_ = s.echo()
		s.Set(tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
		s.dial(time.Second)
		time.Sleep(time.Second)
		s.wantOpen("with a spare", 2)

		s.Set(tlstest.Conduct{})
		err := s.node.Client().Set(s.t.Context(), "k", "v", 0).Err()
		if node.Classify(err) != node.Replica || s.echo() != nil {
			s.t.Errorf("the write returned %v, or the next request failed", err)
		}
		s.wantHandshakes(3)
		s.wantOpen("on the new primary", 1)
	})
}

func TestWithoutALeaseASilentServerGetsFewHandshakes(t *testing.T) {
	for _, silent := range silences(tlstest.Never) {
		playTLS(t, func(s *tlsScene) {
			s.Set(silent)
			s.retry(time.Minute)
			if count := len(s.Handshakes()); count > 15 {
				s.t.Errorf("%d handshakes in a minute", count)
			}
			s.Set(tlstest.Conduct{})
			if !s.retry(10 * time.Second) {
				s.t.Error("the node did not recover")
			}
		})
	}
}

func TestThePauseAfterATimeoutDoublesUntilAReply(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		var isWell atomic.Bool
		s.server.before = func(command string) {
			if command == "echo" && !isWell.Load() {
				time.Sleep(3 * time.Second)
			}
		}
		s.retry(time.Minute)
		lengths := make(map[time.Duration]bool)
		for i, gap := range s.gaps() {
			limit := min(250*time.Millisecond<<i, 4*time.Second)
			pause := gap - time.Second
			if pause < limit/2 || pause > limit+100*time.Millisecond {
				s.t.Errorf("pause %d is %v, want up to %v", i, pause, limit)
			}
			lengths[pause] = true
		}
		if len(lengths) < 8 {
			s.t.Errorf("the pauses are not random: %v", s.gaps())
		}

		isWell.Store(true)
		s.retry(5 * time.Second)
		for range 10 { // more replies than a login has
			_ = s.echo()
		}
		isWell.Store(false)
		_ = s.echo()
		_ = s.echo()
		isWell.Store(true)
		began := time.Now()
		if err := s.echo(); err != nil || time.Since(began) > 250*time.Millisecond {
			s.t.Errorf("after a reply and a new timeout: %v after %v", err, time.Since(began))
		}
	})
}

// During a pause no connection is open, so the holder would not notice an empty restart.
func TestAHolderPausesForAtMostASecondOnABusyServer(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		const handshake, timeout = 1500 * time.Millisecond, time.Second
		s.node.AddLeases(1)
		s.Set(tlstest.Conduct{BeforeTLS: handshake})
		s.server.before = func(command string) {
			if command == "echo" {
				time.Sleep(3 * time.Second)
			}
		}
		s.retry(time.Minute)
		for _, gap := range s.gaps() {
			if gap > handshake+timeout+1200*time.Millisecond {
				s.t.Errorf("%v between two handshakes", gap)
			}
		}
	})
}

func TestRefusedAndDroppedDialsCauseNoPause(t *testing.T) {
	for _, outage := range []tlstest.Conduct{{Refuses: true}, {RoundTrip: tlstest.Never}} {
		playTLS(t, func(s *tlsScene) {
			s.Set(outage)
			s.retry(30 * time.Second)
			s.Set(tlstest.Conduct{})
			began := time.Now()
			if err := s.echo(); err != nil || time.Since(began) > 0 {
				s.t.Errorf("%v after %v", err, time.Since(began))
			}
		})
	}
}

func TestFewSparesAreKeptAndNotForLong(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		s.Set(tlstest.Conduct{BeforeTLS: 2 * time.Second})
		s.burst(20, func(error) {})
		time.Sleep(2 * time.Second)
		s.wantOpen("after the handshakes", 3)
		time.Sleep(10 * time.Second)
		s.wantOpen("without a request", 0)
	})
}

func TestASpareThatTheServerHasClosedFailsNoRequest(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		s.server.lifetime.Store(int64(100 * time.Millisecond))
		s.Set(tlstest.Conduct{BeforeTLS: 2 * time.Second})
		_ = s.echo()
		time.Sleep(2 * time.Second)
		s.server.lifetime.Store(0)
		s.Set(tlstest.Conduct{})
		if err := s.echo(); err != nil {
			s.t.Error(err)
		}
	})
}

func TestCloseEndsPendingConnectionsAndSpares(t *testing.T) {
	for _, delay := range []time.Duration{1500 * time.Millisecond, tlstest.Never} {
		for _, late := range silences(delay) {
			playTLS(t, func(s *tlsScene) {
				s.Set(late)
				_ = s.echo()
				time.Sleep(time.Second)
				s.wantOpen("before Close", 1)
				_ = s.node.Close()
				s.wantOpen("after Close", 0)
			})
		}
	}
	playTLS(t, func(s *tlsScene) {
		s.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
		time.AfterFunc(time.Millisecond, func() { _ = s.node.Close() })
		if err := s.echo(); !errors.Is(err, redis.ErrClosed) {
			s.t.Errorf("a waiting request got %v", err)
		}
	})
}

func TestASwitchEndsTheHandshakeWithTheOldPrimary(t *testing.T) {
	playTLS(t, func(s *tlsScene) {
		others := tlstest.New(s.t, s.server.dial) // the sentinel and the new primary
		s.open("rediss+sentinel://127.0.0.1:9/primary", func(ctx context.Context, network, addr string) (net.Conn, error) {
			if network != "tcp" {
				s.t.Errorf("the network is %q", network)
			}
			if addr == "127.0.0.1:1" {
				return s.Dial(ctx, network, addr)
			}
			return others.Dial(ctx, network, addr)
		}, &tls.Config{InsecureSkipVerify: true})
		s.server.primaryPort.Store(1)
		s.Set(tlstest.Conduct{BeforeTLS: tlstest.Never})
		_ = s.echo()
		_, _ = s.node.Primaries(s.t.Context()) // a dial to a sentinel is no switch
		s.wantOpen("before the switch", 1)

		s.server.primaryPort.Store(2)
		began := time.Now()
		if err := s.echo(); err != nil || time.Since(began) > 0 {
			s.t.Errorf("the new primary: %v after %v", err, time.Since(began))
		}
		s.wantOpen("after the switch", 0)
	})
}

func TestASubscriptionYieldsOnlyToABusyServer(t *testing.T) {
	for lateness, yields := range map[time.Duration]bool{0: false, 1500 * time.Millisecond: true} {
		playTLS(t, func(s *tlsScene) {
			s.Set(tlstest.Conduct{BeforeTLS: lateness})
			s.retry(3 * time.Second)
			s.Set(tlstest.Conduct{})
			began := time.Now()
			// Of five random waits, one at least outlasts the login.
			for range 5 {
				sub := s.node.Client().Subscribe(s.t.Context())
				if err := sub.Subscribe(node.Yielding(s.t.Context(), node.Yield{Longest: 10 * time.Second}), "c"); err != nil {
					s.t.Error(err)
				}
				_ = sub.Close()
			}
			if took := time.Since(began); (took > 0) != yields {
				s.t.Errorf("after a handshake of %v, the subscriptions took %v", lateness, took)
			}
		})
	}
}

// go-redis finds the session tickets of a real server on the socket of an unused connection, and closes it.
func TestAConnectionThatThePoolDiscardsUnusedIsKept(t *testing.T) {
	ca := labtest.NewAuthority(t)
	addr := serverWithTLS(t, ca)
	cert, key := ca.Issue(t, "client", time.Hour)
	ctx, giveUp := context.WithCancel(t.Context())
	var dials atomic.Int32
	gaveUp := make(chan struct{})
	n := openPatient(t, "rediss://"+addr, node.Options{
		TLSConfig: parts(t, node.TLSParts{CA: ca.PEM, Cert: cert, Key: key}),
		Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
			dials.Add(1)
			giveUp()
			<-gaveUp
			return new(net.Dialer).DialContext(ctx, network, addr)
		},
	})
	_ = n.Ping(ctx)
	close(gaveUp)
	for n.Client().PoolStats().IdleConns == 0 && t.Context().Err() == nil {
		time.Sleep(10 * time.Millisecond)
	}
	time.Sleep(100 * time.Millisecond) // for the tickets; without them the test passes too

	if err := n.Ping(t.Context()); err != nil || dials.Load() != 1 {
		t.Errorf("%v, with %d dials", err, dials.Load())
	}
}
