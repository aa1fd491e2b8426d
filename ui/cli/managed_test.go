package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

// These are not subtests, which would start after all other tests and so prolong the run.
func TestManagedRedis(t *testing.T)                       { onManagedRedis(t, 1) }
func TestManagedRedisWithoutMonitorOrObject(t *testing.T) { onManagedRedis(t, 1, "MONITOR", "OBJECT") }
func TestManagedRedisWithAClusterEndpoint(t *testing.T)   { onManagedRedis(t, 2) }

func onManagedRedis(t *testing.T, shards int, removed ...string) {
	t.Parallel()
	m := labtest.StartManaged(t, shards, removed...)
	s := &harness.Site{T: t, Lab: m.Lab, URLs: []string{m.URL}, State: t.TempDir()}
	run := func(args ...string) harness.Result {
		return s.Run(append([]string{args[0], "--cacert", m.CAFile}, args[1:]...)...)
	}
	samples := len(removed) == 0
	// One key for each shard. The other shard rejects it.
	keys, token := []string{"lock:a", "lock:b"}, "5d2c1e9f4b4a7c8d3e6f1a2b4c5d6e7f"
	onAll := func(command ...any) {
		for _, n := range m.Lab.Nodes() {
			c := labtest.Client(t, n)
			// The idle timeout may close even a new connection before its first command.
			labtest.Eventually(t, "the server's reply", func() bool {
				err := c.Do(t.Context(), command...).Err()
				_, isReply := errors.AsType[redis.Error](err)
				return err == nil || isReply
			})
		}
	}

	watch := func(ctx context.Context, _ tui.Config, source tui.Source) error {
		until, stop := harness.SnapshotsOf(t, ctx, source)
		defer stop()
		// These names have a lock word, so without a TTL some would be listed as possible locks.
		for _, key := range keys {
			onAll("EVAL", "for n = 1, 3000 do redis.pcall('set', 'cache:{' .. ARGV[1] .. '}' .. n, 'x', 'EX', 200000) end", 0, key)
		}
		until("tracking without CONFIG", func(s inspect.Snapshot) bool { return s.Scan.Tracking && s.Target.Samples() == samples })
		for _, key := range keys {
			onAll("SET", key, token, "EX", 3600)
		}
		until("both locks", func(s inspect.Snapshot) bool { return len(s.Locks) == 2 && len(s.Target.Nodes) == shards })
		return nil
	}
	m.WithIdleTimeout(t, func() { harness.LiveOn(t, s, watch, "--cacert", m.CAFile, "--scan-budget", "0.1%") })

	if e := run("get", keys[0]); e.Code != exit.OK || !samples && strings.Contains(e.Out, "dlock who") {
		t.Errorf("get: %+v", e)
	}
	doctor := run("doctor")
	monitor := map[bool]string{true: ", MONITOR,", false: "MONITOR: removed"}[samples]
	if doctor.Code != exit.OK || !strings.Contains(doctor.Out, "CONFIG: removed") || !strings.Contains(doctor.Out, monitor) {
		t.Errorf("doctor: %+v", doctor)
	}
	if !strings.Contains(doctor.Out, ", RESET\n") || strings.Contains(doctor.Out, "denied") ||
		!regexp.MustCompile(`noeviction.*provider's console`).MatchString(doctor.Out) {
		t.Errorf("doctor's advice: %+v", doctor)
	}
	if !samples {
		if e := run("who", keys[0]); e.Code != exit.Refused || !strings.Contains(e.Err, "--for") || strings.Contains(e.Err, "--from") {
			t.Errorf("who's advice without MONITOR: %+v", e)
		}
	}
	var who harness.Result
	// The TLS front runs in this process, and stalls with it.
	throughFront := redis.NewClient(&redis.Options{Addr: strings.TrimPrefix(m.URL, "rediss://"), TLSConfig: m.TLS})
	defer func() { _ = throughFront.Close() }()
	stall := harness.LongestStall(t.Context(), throughFront, func() {
		who = whoWithIdleTimeout(t, s, m, keys)
	})
	// A connection that is lost to the idle timeout leaves a gap too. With the pause between
	// two polls, only a stall of half a second can excuse that.
	reportsStall := stall > 500*time.Millisecond && who.Code == exit.Incomplete && strings.Contains(who.Out, "Nothing was seen for")
	succeeded := who.Code == exit.OK || reportsStall
	if samples && (!succeeded || !regexp.MustCompile(`(?s)lock:a.*lock:b|lock:b.*lock:a`).MatchString(who.Out)) {
		t.Errorf("who: %+v", who)
	} else if !samples && (who.Code == exit.OK || !strings.Contains(who.Out+who.Err, "MONITOR")) {
		t.Errorf("who without MONITOR: %+v", who)
	}
	for _, key := range keys {
		if e := run("release", key, "--token", token, "--yes"); e.Code != exit.OK {
			t.Errorf("release: %+v", e)
		}
	}
	if e := run("ls", "-o", "json"); e.Code != exit.OK || strings.Contains(e.Out, token) {
		t.Errorf("ls: %+v", e)
	}
	// Acquiring keeps to the URL's scheme.
	if shards > 1 {
		s.URLs[0] = strings.Replace(m.URL, "://", "+cluster://", 1)
	}
	runOutlastsIdleTimeout(t, s, m)
}

// runOutlastsIdleTimeout ends the command of dlock run after the servers have closed its connections.
func runOutlastsIdleTimeout(t *testing.T, s *harness.Site, m labtest.Managed) {
	stdin, endCommand := io.Pipe()
	var errs bytes.Buffer
	code := make(chan int, 1)
	go func() {
		env := []string{"DLOCK_NODES=" + s.URLs[0], "XDG_STATE_HOME=" + s.State, "DLOCK_TIMEOUT=10s"}
		// A new cluster would grant nothing for 30 s.
		args := []string{"run", "--cacert", m.CAFile, "--ttl", "10m", "--trust-restarts", "job", "--", "cat"}
		code <- Main(t.Context(), args, env, stdin, io.Discard, &errs)
		_ = stdin.Close()
	}()
	if _, err := io.WriteString(endCommand, "started\n"); err != nil {
		t.Fatalf("run did not start its command: exit code %d: %s", <-code, &errs)
	}
	m.WithIdleTimeout(t, func() {
		for _, n := range m.Lab.Nodes() {
			c := labtest.Client(t, n)
			labtest.Eventually(t, "the server to close idle connections", func() bool {
				list, _ := c.Do(t.Context(), "client", "list", "type", "normal").Text()
				return strings.Count(list, "\n") == 1
			})
		}
	})
	// By the end of this command, the TLS front has passed that on.
	harness.WantCode(t, s.Run("get", "--cacert", m.CAFile, "lock:job"), exit.OK)
	_ = endCommand.Close()
	if got := <-code; got != exit.OK || errs.Len() > 0 {
		t.Errorf("run: exit code %d: %s", got, &errs)
	}
	if e := s.Run("get", "--cacert", m.CAFile, "lock:job"); e.Code == exit.OK {
		t.Errorf("the lock of run is still held: %+v", e)
	}
}

// whoWithIdleTimeout turns the timeout on once who has connected. Before that, a stall would
// let the server close the first connection, and the command would end.
func whoWithIdleTimeout(t *testing.T, s *harness.Site, m labtest.Managed, keys []string) (e harness.Result) {
	connecting, connected := context.WithCancel(t.Context())
	onReport := func(who.Report) bool {
		connected()
		return true
	}
	var running sync.WaitGroup
	running.Go(func() {
		defer connected()
		args := []string{"who", "--cacert", m.CAFile, "--for", "3s", keys[0], keys[1]}
		e = harness.RunAwaiting(t, s.Env(), args, onReport, harness.TracedIfPossible, harness.KeyPolled(keys[0]), harness.KeyPolled(keys[1]))
	})
	<-connecting.Done()
	m.WithIdleTimeout(t, running.Wait)
	return e
}
