package who

import (
	"context"
	"crypto/tls"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// followUntil traces testKey until done says so, and returns the last report. The load of a busy machine
// would make the guards refuse, so it forces the samples.
func followUntil(t *testing.T, s *Session, done func(*server) bool) Report {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), labtest.Patience)
	defer cancel()
	isDone := false
	r, err := s.Follow(ctx, Request{Keys: []string{testKey}, Force: true, Persistent: true}, func(Report) {
		if f := s.locks[testKey]; f != nil && !isDone && done(f.server) {
			isDone = true
			cancel()
		}
	})
	if err != nil || !isDone {
		t.Fatalf("%v: %+v", err, r.Servers)
	}
	return r
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func awaitNoMonitor(t *testing.T, admin *redis.Client) {
	t.Helper()
	labtest.Eventually(t, "MONITOR has ended", func() bool {
		list, err := admin.ClientList(t.Context()).Result()
		return err == nil && !strings.Contains(list, "flags=O")
	})
}

func TestServersAreTracedWithoutGapsOverASlowLink(t *testing.T) {
	t.Parallel()
	asUser := func(rules string) func(*testing.T, *node.Options) string {
		return func(t *testing.T, o *node.Options) string {
			n := startServers(t, 1).Nodes()[0]
			contend(t, n.URL())
			admin := labtest.Client(t, n)
			mustSucceed(t, admin.ACLSetUser(t.Context(), "who", strings.Fields("reset resetchannels on >pw "+rules)...).Err())
			mustSucceed(t, admin.ACLSetUser(t.Context(), "default", "-monitor").Err())
			o.Username = "who"
			o.Password = "pw"
			return n.URL()
		}
	}
	// Users have copied this role, so it must not follow Permissions.
	const firstRole = "~lock:* +scan +pttl +getrange +type +hlen +hgetall +time +info " +
		"+monitor +subscribe &dlock:sample +wait +reset +client|list"
	for name, start := range map[string]func(*testing.T, *node.Options) string{
		"the first documented role": asUser(firstRole),
		"a user without INFO":       asUser(firstRole + " -info +command"),
		"sentinel": func(t *testing.T, _ *node.Options) string {
			url := labtest.StartSentinel(t).URL
			contend(t, url)
			return url
		},
		"cluster": func(t *testing.T, _ *node.Options) string {
			url := labtest.StartCluster(t, 2).URL
			contend(t, url)
			return url
		},
		"TLS": func(t *testing.T, o *node.Options) string {
			n := startServers(t, 1).Nodes()[0]
			contend(t, n.URL())
			ca := labtest.NewAuthority(t)
			cert, err := tls.X509KeyPair(ca.Issue(t, "127.0.0.1", time.Hour))
			mustSucceed(t, err)
			o.TLSConfig = &tls.Config{RootCAs: ca.Pool()}
			return "rediss://" + labtest.TLSFront(t, &tls.Config{Certificates: []tls.Certificate{cert}}, n.Addr())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var link lab.Link
			link.Slow(labtest.Size(80*time.Millisecond, 300*time.Millisecond))
			options := node.Options{Dialer: link.Dial}
			url := start(t, &options)
			s := openSession(t, options, url)
			followUntil(t, s, func(srv *server) bool {
				l := s.locks[testKey].last
				return srv.isContinuous() && len(l.Holders) == 1 && len(l.Waiters) == 1
			})
		})
	}
}

func TestServersCountTheCommandsBetweenTwoSamples(t *testing.T) {
	t.Parallel()
	l := startServers(t, 1)
	client := labtest.Client(t, l.Nodes()[0])
	mustSucceed(t, client.Ping(t.Context()).Err())
	conn, err := openSession(t, node.Options{}, l.URLs()...).nodes[0].OpenSampler(t.Context())
	mustSucceed(t, err)
	for i, missed := range []int64{0, 0, 1, 5, 0} {
		for range missed {
			client.Del(t.Context(), testKey)
		}
		m := &sample{}
		mustSucceed(t, conn.Request(t.Context(), time.Millisecond))
		m.start, err = conn.Next()
		mustSucceed(t, err)
		_, err = io.Copy(io.Discard, conn)
		mustSucceed(t, err)
		wantContinued := i > 0 && missed == 0
		if m.start.Missed != missed || m.continues(time.Now()) != wantContinued {
			t.Errorf("sample %d: %d missed, want %d; counted: %t", i, m.start.Missed, missed, m.start.Counted)
		}
	}
}

func TestServersEndARequestedSampleThatIsNotRead(t *testing.T) {
	t.Parallel()
	l := startServers(t, 1)
	admin := labtest.Client(t, l.Nodes()[0])
	conn, err := openSession(t, node.Options{}, l.URLs()...).nodes[0].OpenSampler(t.Context())
	mustSucceed(t, err)
	mustSucceed(t, conn.Request(t.Context(), 200*time.Millisecond))
	_, err = conn.Next()
	mustSucceed(t, err)
	mustSucceed(t, conn.Request(t.Context(), 200*time.Millisecond))
	labtest.Eventually(t, "the second sample has begun", func() bool {
		return strings.Contains(admin.Info(t.Context(), "commandstats").Val(), "cmdstat_monitor:calls=2,")
	})
	awaitNoMonitor(t, admin)
}

func TestServersWithoutResetGetAConnectionForEachSample(t *testing.T) {
	t.Parallel()
	l := startServers(t, 1, "--rename-command", "RESET", "")
	contend(t, l.URLs()...)
	s := openSession(t, node.Options{}, l.URLs()...)
	followUntil(t, s, func(srv *server) bool {
		if srv.conn != nil || srv.Err != nil {
			t.Errorf("still connected: %t, %v", srv.conn != nil, srv.Err)
		}
		return srv.TracedFor >= 2*sampleTime && len(s.locks[testKey].last.Holders) == 1
	})
	awaitNoMonitor(t, labtest.Client(t, l.Nodes()[0]))
}

func TestTracingResumesAfterTheLinkWasCut(t *testing.T) {
	t.Parallel()
	l := startServers(t, 1)
	contend(t, l.URLs()...)
	var link lab.Link
	var cut *node.Sampler
	followUntil(t, openSession(t, node.Options{Dialer: link.Dial}, l.URLs()...), func(srv *server) bool {
		if cut == nil {
			cut = srv.conn
			link.Cut()
			link.Heal()
		}
		return srv.conn != cut && srv.isContinuous()
	})
}

func TestAnIdleConnectionIsReusedOrReplaced(t *testing.T) {
	t.Parallel()
	l := startServers(t, 1)
	s := openSession(t, node.Options{}, l.URLs()...)
	request := Request{Any: true, Force: true}
	s.sampleTargets(request)
	srv := s.newServer("n1", "n1", 0)
	srv.node = s.nodes[0]
	defer srv.disconnect()
	sampleOnce := func() *node.Sampler {
		srv.sampledBefore = srv.TracedFor
		_, err := srv.takeSample(t.Context(), request, shortestSample)
		mustSucceed(t, err)
		return srv.conn
	}
	var idle *node.Sampler
	labtest.Eventually(t, "two samples share a connection", func() bool {
		idle = sampleOnce()
		return idle != nil && sampleOnce() == idle
	})
	mustSucceed(t, idle.Close())
	if sampleOnce() == idle {
		t.Error("the closed connection was kept")
	}
}

func TestAStreamEndsWhenTheServerRunsShortOfMemory(t *testing.T) {
	t.Parallel()
	l := startServers(t, 1)
	admin := labtest.Client(t, l.Nodes()[0])
	s := openSession(t, node.Options{}, l.URLs()...)
	ctx, cancel := context.WithTimeout(t.Context(), labtest.Patience)
	defer cancel()
	refused := false
	_, err := s.Follow(ctx, Request{Any: true, Persistent: true}, func(r Report) {
		if r.Err != nil && strings.Contains(r.Err.Error(), "of maxmemory") {
			refused = true
			awaitNoMonitor(t, admin)
			cancel()
		} else if r.Sampled() {
			admin.ConfigSet(ctx, "maxmemory", "8mb")
		}
	})
	if err != nil || !refused {
		t.Errorf("refused: %t, %v", refused, err)
	}
}

func TestTheLastReportHasTheSamplesOfASlowEvaluation(t *testing.T) {
	t.Parallel()
	l := startServers(t, 1)
	var evaluated int
	r := followUntil(t, openSession(t, node.Options{}, l.URLs()...), func(srv *server) bool {
		if srv.next == nil {
			return false
		}
		<-srv.next.done
		evaluated = srv.Samples
		return true
	})
	if got := r.Servers[0].Samples; got <= evaluated {
		t.Errorf("%d samples, of which %d were evaluated before the end", got, evaluated)
	}
}

func TestTracedTimeIsByTheServersClock(t *testing.T) {
	t.Parallel()
	const ping = ` [0 10.0.0.1:50000] "PING"` + "\r\n"
	srv := NewSession(nil, nil, nil).newServer("n1", "n1", 0)
	endStreamWith(srv, "+1700000000.900000"+ping+"+1700000001.200000"+ping+"+17000", io.EOF)
	srv.next.closed = srv.next.opened.Add(time.Minute)
	_, _ = srv.takeSample(t.Context(), Request{}, time.Second)
	if srv.TracedFor != 300*time.Millisecond {
		t.Errorf("traced for %v", srv.TracedFor)
	}
}
