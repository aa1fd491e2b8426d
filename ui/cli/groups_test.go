package cli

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
	s, recording := newSite(t, lab.Process, 1), filepath.Join(t.TempDir(), "r.rec")
	s.do([]int{1}, "SET", "lock:leader", uuid.NewString(), "EX", 600)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var events eventLog
	var watching sync.WaitGroup
	watching.Go(func() {
		env := []string{"DLOCK_NODES=" + s.urls[0], "XDG_STATE_HOME=" + s.state, "DLOCK_TIMEOUT=10s"}
		Main(ctx, []string{"watch", "--interval", "100ms", "--renewals", "--record", recording}, env, strings.NewReader(""), &events, &eventLog{})
	})
	labtest.Eventually(t, "the watch to begin", func() bool {
		s.do([]int{1}, "EXPIRE", "lock:leader", 600)
		return events.count("renewed") > 0
	})
	for n, key := range []string{"lock:order:1", "lock:order:22"} {
		s.do([]int{1}, "SET", key, uuid.NewString(), "EX", 600)
		labtest.Eventually(t, "the acquisition", func() bool { return events.count(key) == 1 })
		s.do([]int{1}, "DEL", key)
		labtest.Eventually(t, "the release", func() bool { return events.count("released") == n+1 })
	}
	stop()
	watching.Wait()
	for _, source := range [][]string{nil, {"--from", recording}} {
		e := s.run(append([]string{"ls", "--groups", "-o", "json"}, source...)...)
		wantCode(t, e, exit.OK)
		wantJSON(t, "groups", e.out)
		type group struct {
			Pattern        string
			Held, Released int
		}
		var doc struct{ Groups []group }
		if err := json.Unmarshal([]byte(e.out), &doc); err != nil || len(doc.Groups) != 2 ||
			doc.Groups[0] != (group{"lock:leader", 1, 0}) || doc.Groups[1] != (group{"lock:order:*", 0, 2}) {
			t.Errorf("%v: %v\n%s", source, err, e.out)
		}
	}
	if e := s.run("ls", "--groups", "lock:order:*"); !strings.Contains(e.out, "lock:order:*") || strings.Contains(e.out, "leader") {
		t.Errorf("with a glob:\n%s", e.out)
	}
}

func TestScriptsGetTheStatusUnlessItIsMuted(t *testing.T) {
	t.Parallel()
	suspect, split := lockOf("lock:cron:a", in(time.Minute), "t", "t", "t"), lockOf("lock:cron:b", in(time.Minute), "t", "u", "v")
	suspect.Findings = []inspect.Finding{{ID: "retaken", Severity: inspect.Medium, Text: "T", Advice: "A"}}
	snap := picture(3, []inspect.Lock{suspect, split})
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
		{"ls --fail-on two-holders", exit.Trouble, "two-holders?", "muted"},
		{"ls --only problem -o json", exit.OK, `"status": "two-holders?"`, "muted"},
		{"watch -o jsonl", exit.OK, `"status":"two-holders?"`, "expected"},
		{"ls --fail-on two-holders --mute lock:other:*", exit.Trouble, "two-holders?", "muted"},
		{"ls --fail-on two-holders --mute lock:cron:*", exit.OK, "HELD,muted", "two-holders"},
		{"ls --fail-on problem --mute lock:cron:*", exit.Trouble, "SPLIT", "two-holders"},
		{"get lock:cron:a -o json --mute lock:cron:*", exit.OK, `"muted": true`, "medium"},
		{"watch --mute lock:cron:*", exit.OK, "the previous hold expired", "TWO-HOLDERS"},
	} {
		e := invocation{args: append(strings.Fields(c.args), "--from", file)}.run(t)
		if e.code != c.code || !strings.Contains(e.out, c.out) || strings.Contains(e.out, c.no) {
			t.Errorf("%s: exit code %d\n%s%s", c.args, e.code, e.out, e.err)
		}
	}
	for glob, alarm := range map[string]bool{"lock:other:*": true, "lock:cron:*": false} {
		e := invocation{args: []string{"replay", file, "--export", "-", "--mute", glob}}.run(t)
		inSummary, asStatus := strings.Contains(e.out, "`: TWO-HOLDERS?"), strings.Contains(e.out, "| TWO-HOLDERS? |")
		if inSummary != alarm || asStatus != alarm || !strings.Contains(e.out, "muted for lock:") {
			t.Errorf("the report with --mute %s:\n%s%s", glob, e.out, e.err)
		}
	}
	live := func(args ...string) ending {
		return invocation{args: args, fake: &fakeInspector{snapshot: picture(3, []inspect.Lock{suspect})}}.run(t)
	}
	wantCode(t, live("doctor"), exit.Trouble)
	if e := live("doctor", "--mute", "lock:cron:*"); e.code != exit.OK || !strings.Contains(e.out, "1 muted") {
		t.Errorf("doctor: exit code %d\n%s", e.code, e.out)
	}
	if e := live("ls", "--fail-on", "lost"); !strings.Contains(e.err, "one read cannot show lost") {
		t.Errorf("a check that cannot fail: %q", e.err)
	}
	if e := live("ls", "--fail-on", "deadlock"); !strings.Contains(e.err, "has a trace") || strings.Contains(e.err, "/locks") {
		t.Errorf("the exporter does not trace, so it cannot show a deadlock: %q", e.err)
	}
	if e := live("ls", "--fail-on", "blocking?"); !strings.Contains(e.err, "cannot show the likely waiters of blocking?") {
		t.Errorf("one read does show blocking? for known waiters: %q", e.err)
	}
}

func TestDoctorWatchesALockWithWaiters(t *testing.T) {
	t.Parallel()
	if !labtest.Size(false, true) {
		t.Skip("a holder is suspect after 45 s; set DLOCK_LONG_TESTS=1")
	}
	s := newSite(t, lab.Process, 1)
	for _, key := range []string{"lock:blocked", "lock:alone"} {
		s.do([]int{1}, "SET", key, uuid.NewString(), "EX", 1800)
	}
	ctx, stop := context.WithCancel(t.Context())
	var waiter sync.WaitGroup
	defer waiter.Wait()
	defer stop()
	c := labtest.Client(t, s.lab.Nodes()[0])
	waiter.Go(func() {
		for retry := time.Tick(200 * time.Millisecond); ctx.Err() == nil; <-retry {
			c.SetNX(ctx, "lock:blocked", "next", time.Hour)
		}
	})
	if e := s.run("doctor", "--watch", "3m"); e.code != exit.Trouble ||
		!strings.Contains(e.out, "HIGH unrenewed  lock:blocked") || strings.Contains(e.out, "lock:alone") {
		t.Errorf("exit code %d\n%s", e.code, e.out)
	}
}

func TestDoctorReportsAServerThatFailsWhileItWatches(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.do([]int{1}, "SET", "lock:blocked", uuid.NewString(), "EX", 1800)
	var waiter sync.WaitGroup
	defer waiter.Wait()
	c := labtest.Client(t, s.lab.Nodes()[0])
	waiter.Go(func() {
		retry := time.Tick(200 * time.Millisecond)
		for range 10 {
			c.SetNX(t.Context(), "lock:blocked", "next", time.Hour)
			<-retry
		}
		if err := s.lab.Nodes()[0].Kill(); err != nil {
			t.Error(err)
		}
	})
	if e := s.run("doctor"); e.code == exit.OK || !strings.Contains(e.out+e.err, "refused") {
		t.Errorf("exit code %d\n%s%s", e.code, e.out, e.err)
	}
}
