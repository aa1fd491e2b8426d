package who

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func wantRefusal(t *testing.T, err error, cause Cause, reason string) {
	t.Helper()
	if r, ok := errors.AsType[*Refusal](err); !ok || r.Cause != cause || !strings.Contains(r.Error(), reason) {
		t.Fatalf("got %v, want a refusal of cause %d with %q", err, cause, reason)
	}
}

func TestServersThatReceiveLargeValuesAreNotSampled(t *testing.T) {
	t.Parallel()
	l := startServers(t, 1)
	admin, large := labtest.Client(t, l.Nodes()[0]), strings.Repeat("x", 2*maxCommand)
	// The server measures input buffers periodically, so the command is left unfinished.
	blocked, err := net.Dial("tcp", l.Nodes()[0].Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = blocked.Close() }()
	if _, err := fmt.Fprintf(blocked, "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n%s", len(large)+1, large); err != nil {
		t.Fatal(err)
	}
	labtest.Eventually(t, "INFO reports the command", func() bool {
		return len(admin.InfoMap(t.Context(), "clients").Item("Clients", "client_recent_max_input_buffer")) > 6
	})
	_, err = openSession(t, node.Options{}, l.URLs()...).Sample(t.Context(), Request{Any: true}, nil)
	wantRefusal(t, err, Risky, "has just received a command of over 1 MB")
	if stats := admin.Info(t.Context(), "commandstats").Val(); strings.Contains(stats, "cmdstat_monitor") {
		t.Errorf("MONITOR was run: %s", stats)
	}
}

func TestFreeMemoryLimitsASample(t *testing.T) {
	t.Parallel()
	const mb = 1 << 20
	for _, c := range []struct {
		free, rate float64
		want       time.Duration
	}{{249 * mb, 0, sampleTime}, {16 * mb, 0, sampleTime / 2}, {48 * mb, 20 * mb, sampleTime / 4}} {
		if got := (&guards{longest: longestSample(c.free-minFreeMemory, c.rate)}).fit(sampleTime); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
	l := startServers(t, 1, "--maxmemory", "25mb", "--rename-command", "CONFIG", labtest.OperatorConfig)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := openSession(t, node.Options{}, l.URLs()...).Follow(ctx, Request{Any: true}, func(Report) { cancel() }); err != nil {
		t.Errorf("a small, idle server: %v", err)
	}
	labtest.Client(t, l.Nodes()[0]).Do(t.Context(), labtest.OperatorConfig, "set", "maxmemory", "8mb")
	_, err := openSession(t, node.Options{}, l.URLs()...).Sample(t.Context(), Request{Any: true}, nil)
	wantRefusal(t, err, Risky, "MB of maxmemory")
}

// imitation is a server that differs from Redis in the replies to some commands.
func imitation(t *testing.T, replies map[string]string) (url string, monitors *atomic.Int32) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(func() { _ = listener.Close(); running.Wait() })
	usual := map[string]string{"HELLO": "%1\r\n+proto\r\n:3\r\n", "INFO": bulk(fullInfo), "WAIT": ":0\r\n", "PTTL": ":-2\r\n"}
	monitors = new(atomic.Int32)
	serve := func(conn net.Conn) {
		defer func() { _ = conn.Close() }()
		for in := bufio.NewScanner(conn); in.Scan(); {
			if !strings.HasPrefix(in.Text(), "*") || len(in.Text()) == 1 || !in.Scan() || !in.Scan() {
				continue
			}
			command, reply := strings.ToUpper(in.Text()), "+OK\r\n"
			if command == "MONITOR" {
				monitors.Add(1)
			}
			for _, from := range []map[string]string{usual, replies} {
				if r, ok := from[command]; ok {
					reply = r
				}
			}
			_, _ = io.WriteString(conn, reply)
		}
	}
	running.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			running.Go(func() { serve(conn) })
		}
	})
	return "redis://" + listener.Addr().String(), monitors
}

const fullInfo = "redis_version:7.2.0\nmaxmemory:0\nused_memory:1\nclient_recent_max_input_buffer:8\n" +
	"instantaneous_input_kbps:0\nused_cpu_sys:1\nused_cpu_user:1\n"

func bulk(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }

func TestImitationsOfRedisAreRefusedWithTheReason(t *testing.T) {
	t.Parallel()
	const line = `1700000000.000001 [0 10.0.0.1:50000] "SET" "k" "v"`
	for name, c := range map[string]struct {
		command, reply string
		cause          Cause
		reason         string
		monitors       int32
	}{
		"bulk strings":      {"MONITOR", "+OK\r\n" + bulk(line), Unsupported, "not in the format of Redis", 1},
		"WAIT returns":      {"WAIT", ":0\r\n", Unsupported, "WAIT returns before the timeout", 1},
		"a replica":         {"WAIT", "-ERR WAIT cannot be used with replica instances.\r\n", Unsupported, "use its primary", 0},
		"a message":         {"MONITOR", "+OK\r\n>3\r\n", Unsupported, "publishes on dlock:sample", 1},
		"an oversized line": {"MONITOR", "+OK\r\n+" + line + strings.Repeat("x", 3*maxCommand) + "\r\n", Risky, "over 1 MB of MONITOR output", 1},
		"no RESET":          {"RESET", "-ERR unknown command 'RESET'\r\n", Unguarded, "rejects RESET", 0},
		"RESET is denied":   {"RESET", "-NOPERM this user has no permissions to run the 'reset' command\r\n", Denied, "not allowed to trace", 0},
		"no input buffer":   {"INFO", bulk(strings.Replace(fullInfo, "client_recent", "x", 1)), Unguarded, "lacks client_recent_max_input_buffer", 0},
		"no maxmemory":      {"INFO", bulk(strings.Replace(fullInfo, "maxmemory", "x", 1)), Unguarded, "lacks maxmemory", 0},
		"no CPU time":       {"INFO", bulk(strings.Replace(fullInfo, "used_cpu_user", "x", 1)), Unguarded, "lacks used_cpu_user", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url, monitors := imitation(t, map[string]string{c.command: c.reply})
			s := openSession(t, node.Options{}, url)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			_, err := s.Follow(ctx, Request{Any: true}, nil)
			wantRefusal(t, err, c.cause, c.reason)
			if got := monitors.Load(); got != c.monitors {
				t.Errorf("MONITOR was sent %d times, want %d", got, c.monitors)
			}
			if c.cause.YieldsToForce() {
				_, _ = s.Follow(ctx, Request{Any: true, Force: true}, func(Report) { cancel() })
				if monitors.Load() == c.monitors {
					t.Error("Force did not sample")
				}
			}
		})
	}
}

func TestAnEmbeddedNodeIsRefusedInPlainWords(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Embedded})
	_, err := openSession(t, node.Options{}, l.URLs()...).Sample(t.Context(), Request{Any: true}, nil)
	wantRefusal(t, err, Risky, "the server is not a full Redis")
}

func TestForceWithoutINFOStillRefusesUnsupportedServers(t *testing.T) {
	t.Parallel()
	const denied, unknown, known = "-NOPERM this user has no permissions to run this command\r\n", "*1\r\n$-1\r\n", "*1\r\n*1\r\n+expiremember\r\n"
	for _, c := range []struct{ version, role, command, reason string }{
		{"6.3.4", "master", known, "KeyDB can crash"},
		{"6.3.4", "master", denied, "may be KeyDB"},
		{"6.0.16", "master", unknown, "requires Redis 6.2"},
		{"7.2.0", "replica", unknown, "it is a replica"},
		{"6.2.14", "master", unknown, ""},
		{"7.2.0", "master", denied, ""},
	} {
		hello := "*4\r\n" + bulk("version") + bulk(c.version) + bulk("role") + bulk(c.role)
		url, _ := imitation(t, map[string]string{"INFO": denied, "HELLO": hello, "COMMAND": c.command})
		srv := &server{node: openSession(t, node.Options{}, url).nodes[0], guards: guards{harmed: new(Harmed)}}
		err := srv.checkSafety(t.Context(), true)
		if c.reason != "" {
			wantRefusal(t, err, Unsupported, c.reason)
		} else if err != nil {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestTheBudgetDoesNotHideAnOversizedLine(t *testing.T) {
	t.Parallel()
	for _, size := range []int{100, maxCommand + 1} {
		first := "+" + strings.Repeat("x", size) + "\r\n"
		r := &sampleReader{stream: iotest.HalfReader(strings.NewReader(first + "+next\r\n")), allowed: 10}
		got, err := io.ReadAll(r)
		if err != nil || !r.cut || r.oversized() != (size > maxCommand) || !r.oversized() && string(got) != first {
			t.Errorf("a line of %d bytes: read %d, oversized %v, %v", size, len(got), r.oversized(), err)
		}
	}
}

// endStreamWith gives a server a stream whose only sample has failed.
func endStreamWith(srv *server, output string, end error) {
	m := &sample{opened: time.Now(), planned: time.Second, done: make(chan struct{})}
	m.stream = io.MultiReader(strings.NewReader(output), iotest.ErrReader(end))
	m.allowed = burstBytes
	m.requested = m.opened
	m.observed = m.opened
	m.read()
	close(m.done)
	srv.next = m
	srv.stream = &stream{done: m.done}
}

func TestAStalledSamplePausesSampling(t *testing.T) {
	t.Parallel()
	const get = ` [0 10.0.0.1:50000] "GET" "k"` + "\r\n"
	for name, c := range map[string]struct {
		output string
		end    error
	}{
		"a timeout":   {"", os.ErrDeadlineExceeded},
		"a late line": {"+1700000000.000001" + get + "+1700000003.000001" + get, io.EOF},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			srv := NewSession(nil, nil, nil).newServer("n1", "n1", 0)
			endStreamWith(srv, c.output, c.end)
			_, err := srv.takeSample(t.Context(), Request{}, time.Second)
			wantRefusal(t, err, Risky, "stalled during a sample")
			if srv.pause.length != firstPause || srv.stopped == nil {
				t.Errorf("%+v, %v", srv.pause, srv.stopped)
			}
		})
	}
}

func TestABrokenSampleWithMuchInputIsRefused(t *testing.T) {
	t.Parallel()
	url, _ := imitation(t, map[string]string{"INFO": bulk(fullInfo + "total_net_input_bytes:20000000\n")})
	n := openSession(t, node.Options{}, url).nodes[0]
	for before, want := range map[float64]bool{1e7: true, 2e7 - 500: false, 9e7: false} { // the last has restarted
		srv := server{node: n, guards: guards{harmed: new(Harmed), usage: usage{at: time.Now(), received: before}, broken: true}}
		if err := srv.checkInfo(t.Context(), false); (err != nil) != want {
			t.Errorf("after %g bytes: %v", before, err)
		}
	}
}

func TestAServerThatASampleHasBlockedIsNotSampledAgain(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		output    string
		cpuBefore float64 // it has used 2 s since its start
		resumes   bool
	}{
		"a large command":             {"+" + strings.Repeat("x", 2*maxCommand), 2, false},
		"a stall that used CPU time":  {"", 1, false},
		"a stall of its host or link": {"", 1.9, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url, _ := imitation(t, nil)
			s := openSession(t, node.Options{}, url)
			srv := s.newServer("n1", "n1", 0)
			srv.node = s.nodes[0]
			endStreamWith(srv, c.output, os.ErrDeadlineExceeded)
			srv.next.before = usage{at: time.Now().Add(time.Hour), cpu: c.cpuBefore} // a slow test must not raise the threshold
			_, err := srv.takeSample(t.Context(), Request{}, time.Second)
			wantRefusal(t, err, Risky, "during a sample")
			r := Request{Persistent: true}
			_, err = srv.open(t.Context(), r, time.Second)
			wantRefusal(t, err, Risky, "during a sample")

			srv.pause.until = time.Time{}
			if !c.resumes {
				_, err = srv.open(t.Context(), r, time.Second)
				wantRefusal(t, err, Risky, "takes no more samples")
			}
			r.Force = !c.resumes
			next, err := srv.open(t.Context(), r, time.Second)
			if err != nil {
				t.Fatalf("with Force %v: %v", r.Force, err)
			}
			<-next.done
		})
	}
}

func TestASampleThatWasRefusedTooLateIsTheLast(t *testing.T) {
	t.Parallel()
	const counters = "server_time_usec:15000000\ntotal_net_input_bytes:10000000\n"
	url, _ := imitation(t, map[string]string{"INFO": bulk(fullInfo + counters)})
	for _, c := range []struct {
		cpuBefore float64 // it has used 2 s since its start
		timedOut  bool
		want      string
	}{
		{0.5, true, "takes no more samples"},
		{0.5, false, "a large command"},
		{1.98, true, "a large command"},
	} {
		s := openSession(t, node.Options{}, url)
		srv := s.newServer("n1", "n1", 0)
		srv.node = s.nodes[0]
		m := &sample{
			refusal: &Refusal{Risky, "a large command", ""},
			before:  usage{micros: 1e6, cpu: c.cpuBefore, inputPerCommand: 30},
		}
		_ = srv.checkEnding(t.Context(), Request{Persistent: true}, m)
		srv.refused.timedOut = c.timedOut
		wantRefusal(t, srv.checkSafety(t.Context(), false), Risky, c.want)
	}
}

func TestABlockedServerIsNotSampledForAnotherDatabase(t *testing.T) {
	t.Parallel()
	url, _ := imitation(t, nil)
	first, second := openSession(t, node.Options{}, url), openSession(t, node.Options{}, url)
	second.Harmed = first.Harmed
	same, other := second.newServer("n1", "n1", 1), second.newServer("n2", "n2", 1)
	same.node, other.node = second.nodes[0], second.nodes[0]
	_ = first.newServer("n1", "n1", 0).stop(stallReason)
	wantRefusal(t, same.check(t.Context(), false), Risky, "takes no more samples")
	if err := other.check(t.Context(), false); err != nil {
		t.Errorf("another server is refused: %v", err)
	}
}

func TestTheLoadOfValkeyWithIOThreads(t *testing.T) {
	t.Parallel()
	spinning := strings.Replace(fullInfo, "used_cpu_user:1", "used_cpu_user:900", 1) + "valkey_version:9.0.0\neventloop_duration_sum:900000000\n"
	for info, want := range map[string]string{
		"io_threads_active:0\n":                                   "100% busy",
		"io_threads_active:1\n":                                   "I/O threads hide how busy it is",
		"io_threads_active:1\nused_active_time_main_thread:0.1\n": "",
		"io_threads_active:1\nused_active_time_main_thread:900\n": "100% busy",
	} {
		url, _ := imitation(t, map[string]string{"INFO": bulk(spinning + info)})
		srv := server{node: openSession(t, node.Options{}, url).nodes[0], guards: guards{harmed: new(Harmed), usage: usage{at: time.Now().Add(-time.Second)}}}
		if err := srv.checkInfo(t.Context(), false); want != "" {
			wantRefusal(t, err, Risky, want)
		} else if err != nil {
			t.Errorf("%q: %v", info, err)
		}
	}
}

func TestTheLoadOfAServerWithACPULimit(t *testing.T) {
	t.Parallel()
	for info, want := range map[string]string{
		"eventloop_duration_sum:900000000\n":                                                   "100% busy",
		"eventloop_duration_sum:100000\n":                                                      "",
		"eventloop_duration_sum:900000000\neventloop_duration_cmd_sum:100000\naof_enabled:1\n": "",
		"eventloop_duration_cmd_sum:900000000\naof_enabled:1\n":                                "100% busy",
	} {
		url, _ := imitation(t, map[string]string{"INFO": bulk(fullInfo + info)})
		noCPUTimeSince := guards{harmed: new(Harmed), usage: usage{cpu: 900, at: time.Now().Add(-time.Second)}}
		srv := server{node: openSession(t, node.Options{}, url).nodes[0], guards: noCPUTimeSince}
		if err := srv.checkInfo(t.Context(), false); want != "" {
			wantRefusal(t, err, Risky, want)
		} else if err != nil {
			t.Errorf("%q: %v", info, err)
		}
	}
}

func TestAPersistentTraceSendsNoMONITORToASaturatedServer(t *testing.T) {
	t.Parallel()
	began, monitors := time.Now(), new(atomic.Int32)
	addr := labtest.Answering(t, func(words []string) (string, bool) {
		switch strings.ToUpper(words[0]) {
		case "HELLO":
			return "%1\r\n+proto\r\n:3\r\n", true
		case "INFO":
			return bulk(strings.Replace(fullInfo, "used_cpu_user:1", fmt.Sprintf("used_cpu_user:%f", 2*time.Since(began).Seconds()), 1)), true
		case "MONITOR":
			monitors.Add(1)
		}
		return "+OK\r\n", true
	})
	ctx, cancel := context.WithTimeout(t.Context(), labtest.Patience)
	defer cancel()
	refusals := 0
	_, err := openSession(t, node.Options{}, "redis://"+addr).Follow(ctx, Request{Any: true, Persistent: true}, func(r Report) {
		wantRefusal(t, r.Err, Risky, "100% busy")
		refusals++
		if refusals == 2 {
			cancel()
		}
	})
	if err != nil || refusals < 2 || monitors.Load() > 0 {
		t.Errorf("%d refusals, MONITOR was sent %d times: %v", refusals, monitors.Load(), err)
	}
}

func TestPressureComesBeforeAMissingField(t *testing.T) {
	for _, c := range []struct {
		lacks, changed string
		cause          Cause
		reason         string
	}{
		{"used_cpu_user", "maxmemory:100000000\nused_memory:99000000", Risky, "of maxmemory"},
		{"maxmemory", "client_recent_max_input_buffer:2000000", Risky, "over 1 MB"},
		{"maxmemory", "used_cpu_user:2", Risky, "100% busy"},
		{"used_memory", "maxmemory:1000000", Unguarded, "lacks used_memory"},
	} {
		g := guards{usage: parseInfo(fullInfo + "server_time_usec:1000000\n").usage()}
		info := parseInfo(fullInfo + "server_time_usec:2000000\n" + c.changed + "\n")
		delete(info, c.lacks)
		wantRefusal(t, g.assess(info, 0, false), c.cause, c.reason)
	}
}

func TestAServerThatEvictsNeedsRoomForALargeValue(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		policy    string
		freeMB    int
		isRefused bool
	}{{"allkeys-lru", 16, true}, {"volatile-ttl", 30, true}, {"", 30, true}, {"allkeys-lru", 40, false}, {"noeviction", 16, false}} {
		info := parseInfo(fullInfo)
		info["maxmemory"] = fmt.Sprint(c.freeMB << 20)
		info["maxmemory_policy"] = c.policy
		if err := new(guards).assess(info, 0, false); (err != nil) != c.isRefused {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
