package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/cli"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// eventLog is the output of a watch that is still running.
type eventLog struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *eventLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *eventLog) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.b.String(), text)
}

func TestGroupsFromAWatchAreListedLater(t *testing.T) {
	t.Parallel()
	s, recording := harness.NewSite(t, lab.Process, 1), filepath.Join(t.TempDir(), "r.rec")
	s.Do([]int{1}, "SET", "lock:leader", uuid.NewString(), "EX", 600)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var events eventLog
	var watching sync.WaitGroup
	watching.Go(func() {
		env := []string{"DLOCK_NODES=" + s.URLs[0], "XDG_STATE_HOME=" + s.State, "DLOCK_TIMEOUT=10s"}
		cli.Main(ctx, []string{"watch", "--interval", "100ms", "--renewals", "--record", recording}, env, strings.NewReader(""), &events, &eventLog{})
	})
	labtest.Eventually(t, "the watch to begin", func() bool {
		s.Do([]int{1}, "EXPIRE", "lock:leader", 600)
		return events.count("renewed") > 0
	})
	for n, key := range []string{"lock:order:1", "lock:order:22"} {
		s.Do([]int{1}, "SET", key, uuid.NewString(), "EX", 600)
		labtest.Eventually(t, "the acquisition", func() bool { return events.count(key) == 1 })
		s.Do([]int{1}, "DEL", key)
		labtest.Eventually(t, "the release", func() bool { return events.count("released") == n+1 })
	}
	stop()
	watching.Wait()
	for _, source := range [][]string{nil, {"--from", recording}} {
		e := s.Run(append([]string{"ls", "--groups", "-o", "json"}, source...)...)
		harness.WantCode(t, e, exit.OK)
		harness.WantJSON(t, "groups", e.Out)
		type group struct {
			Pattern        string
			Held, Released int
		}
		var doc struct{ Groups []group }
		if err := json.Unmarshal([]byte(e.Out), &doc); err != nil || len(doc.Groups) != 2 ||
			doc.Groups[0] != (group{"lock:leader", 1, 0}) || doc.Groups[1] != (group{"lock:order:*", 0, 2}) {
			t.Errorf("%v: %v\n%s", source, err, e.Out)
		}
	}
	if e := s.Run("ls", "--groups", "lock:order:*"); !strings.Contains(e.Out, "lock:order:*") || strings.Contains(e.Out, "leader") {
		t.Errorf("with a glob:\n%s", e.Out)
	}
}

func TestScriptsGetTheStatusUnlessItIsMuted(t *testing.T) {
	t.Parallel()
	suspect, split := clitest.Lock("lock:cron:a", clitest.ExpiresIn(time.Minute), "t", "t", "t"),
		clitest.Lock("lock:cron:b", clitest.ExpiresIn(time.Minute), "t", "u", "v")
	suspect.Findings = []inspect.Finding{{ID: "retaken", Severity: inspect.Medium, Text: "T", Advice: "A"}}
	snap := clitest.Snapshot(3, []inspect.Lock{suspect, split})
	snap.Events = []inspect.Event{{At: snap.At, Kind: inspect.Taken, Key: "lock:cron:a", Text: "T", Reason: &inspect.Reason{Cause: inspect.CauseAfterExpiry}}}
	file := filepath.Join(t.TempDir(), "r.rec")
	w, err := record.Create(file, record.MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Add(snap); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args    string
		code    int
		out, no string
	}{
		{"ls --fail-on two-holders", exit.Trouble, "TWO-HOLDERS?", "muted"},
		{"ls --only problem -o json", exit.OK, `"status": "two-holders?"`, "muted"},
		{"watch -o jsonl", exit.OK, `"status":"two-holders?"`, "expected"},
		{"ls --fail-on two-holders --mute lock:other:*", exit.Trouble, "TWO-HOLDERS?", "muted"},
		{"ls --fail-on two-holders --mute lock:cron:*", exit.OK, "HELD muted", "TWO-HOLDERS"},
		{"ls --fail-on problem --mute lock:cron:*", exit.Trouble, "SPLIT", "TWO-HOLDERS"},
		{"get lock:cron:a -o json --mute lock:cron:*", exit.OK, `"muted": true`, "medium"},
		{"watch --mute lock:cron:*", exit.OK, "the previous hold expired", "TWO-HOLDERS"},
	} {
		e := harness.Invocation{Args: append(strings.Fields(c.args), "--from", file)}.Run(t)
		if e.Code != c.code || !strings.Contains(e.Out, c.out) || strings.Contains(e.Out, c.no) {
			t.Errorf("%s: exit code %d\n%s%s", c.args, e.Code, e.Out, e.Err)
		}
	}
	for glob, alarm := range map[string]bool{"lock:other:*": true, "lock:cron:*": false} {
		e := harness.Invocation{Args: []string{"replay", file, "--export", "-", "--mute", glob}}.Run(t)
		inSummary, asStatus := strings.Contains(e.Out, "`: TWO-HOLDERS?"), strings.Contains(e.Out, "| TWO-HOLDERS? |")
		if inSummary != alarm || asStatus != alarm || !strings.Contains(e.Out, "muted for lock:") {
			t.Errorf("the report with --mute %s:\n%s%s", glob, e.Out, e.Err)
		}
	}
	live := func(args ...string) harness.Result {
		return harness.Invocation{Args: args, Fake: &harness.FakeInspector{Snapshot: clitest.Snapshot(3, []inspect.Lock{suspect})}}.Run(t)
	}
	harness.WantCode(t, live("doctor"), exit.Trouble)
	if e := live("doctor", "--mute", "lock:cron:*"); e.Code != exit.OK || !strings.Contains(e.Out, "1 muted") {
		t.Errorf("doctor: exit code %d\n%s", e.Code, e.Out)
	}
	if e := live("ls", "--fail-on", "lost"); !strings.Contains(e.Err, "one read cannot show lost") {
		t.Errorf("a check that cannot fail: %q", e.Err)
	}
	if e := live("ls", "--fail-on", "deadlock"); !strings.Contains(e.Err, "has a trace") || strings.Contains(e.Err, "/locks") {
		t.Errorf("the exporter does not trace, so it cannot show a deadlock: %q", e.Err)
	}
	if e := live("ls", "--fail-on", "blocking?"); !strings.Contains(e.Err, "cannot show the likely waiters of blocking?") {
		t.Errorf("one read does show blocking? for known waiters: %q", e.Err)
	}
}

func TestDoctorWatchesALockWithWaiters(t *testing.T) {
	t.Parallel()
	if !labtest.Size(false, true) {
		t.Skip("a holder is suspect after 45 s; set DLOCK_LONG_TESTS=1")
	}
	s := harness.NewSite(t, lab.Process, 1)
	for _, key := range []string{"lock:blocked", "lock:alone"} {
		s.Do([]int{1}, "SET", key, uuid.NewString(), "EX", 1800)
	}
	ctx, stop := context.WithCancel(t.Context())
	var waiter sync.WaitGroup
	defer waiter.Wait()
	defer stop()
	c := labtest.Client(t, s.Lab.Nodes()[0])
	waiter.Go(func() {
		for retry := time.Tick(200 * time.Millisecond); ctx.Err() == nil; <-retry {
			c.SetNX(ctx, "lock:blocked", "next", time.Hour)
		}
	})
	if e := s.Run("doctor", "--watch", "3m"); e.Code != exit.Trouble ||
		!strings.Contains(e.Out, "HIGH unrenewed  lock:blocked") || strings.Contains(e.Out, "lock:alone") {
		t.Errorf("exit code %d\n%s", e.Code, e.Out)
	}
}

func TestDoctorReportsAServerThatFailsWhileItWatches(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", "lock:blocked", uuid.NewString(), "EX", 1800)
	var waiter sync.WaitGroup
	defer waiter.Wait()
	c := labtest.Client(t, s.Lab.Nodes()[0])
	waiter.Go(func() {
		retry := time.Tick(200 * time.Millisecond)
		for range 10 {
			c.SetNX(t.Context(), "lock:blocked", "next", time.Hour)
			<-retry
		}
		if err := s.Lab.Nodes()[0].Kill(); err != nil {
			t.Error(err)
		}
	})
	if e := s.Run("doctor"); e.Code == exit.OK || !strings.Contains(e.Out+e.Err, "refused") {
		t.Errorf("exit code %d\n%s%s", e.Code, e.Out, e.Err)
	}
}
