package metrics_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"
	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/metrics"
)

var now = time.Date(2026, 12, 1, 9, 30, 0, 0, time.UTC)

func lock(key string, state inspect.State, flags ...inspect.Flag) inspect.Lock {
	return inspect.Lock{ID: inspect.ID{Key: key}, State: state, Flags: flags}
}

// picture has something of everything that becomes a metric.
func picture() inspect.Snapshot {
	long := lock("lock:order:1", inspect.Held, inspect.Stuck, inspect.NoExpiry)
	long.HeldSince, long.HeldIsMinimum = now.Add(-2*time.Hour), true
	long.Waiters = inspect.Known(3)
	long.Findings = []inspect.Finding{{ID: "stuck", Severity: inspect.Medium}, {ID: "no-expiry", Severity: inspect.High}}
	short := lock("lock:order:2", inspect.Held)
	short.HeldSince, short.Waiters = now.Add(-time.Second), inspect.Known(1)
	gone := lock("lock:order:4", inspect.Expired)
	gone.HeldSince, gone.Waiters = now.Add(-9*time.Hour), inspect.Known(9)
	split := lock("lock:\xff\n\"report\"\\7", inspect.Split)
	split.Findings = []inspect.Finding{{ID: "split", Severity: inspect.High}}
	return inspect.Snapshot{
		Seq: 7, At: now, Interval: time.Second, Complete: false,
		Target: inspect.Target{Topology: inspect.Redlock, Quorum: 2, Nodes: []inspect.NodeStatus{
			{
				Name: "n1", Addr: "10.0.0.1:6379", State: inspect.NodeUp, Role: "master", Version: "7.0.15", Eviction: "noeviction",
				RTT: inspect.Known(310 * time.Microsecond), ClockOffset: inspect.Known(-12 * time.Millisecond),
				Replicas: inspect.Known(1), ReplicaLag: inspect.Known(time.Second), Locks: inspect.Known(3),
				SampledAt: now, Commands: 42, LookTime: 3 * time.Millisecond, Denied: []string{"CONFIG"},
			},
			{Name: "n2", Addr: "a\xff\x1b[31m\n", State: inspect.NodeReplica, Role: "replica", Version: strings.Repeat("9", 300), SampledAt: now},
			{Name: "n3", Addr: "10.0.0.3:6379", State: inspect.NodeDown, RTT: inspect.Known(time.Second), Locks: inspect.Known(3), SampledAt: now.Add(-time.Minute), Error: "AUTH hunter2"},
		}},
		Findings: []inspect.NodeFinding{{Finding: inspect.Finding{ID: "eviction", Severity: inspect.High}}},
		Locks:    refs(long, short, lock("lock:order:3", inspect.Partial), gone, split, lock("job", inspect.Unknown, inspect.Expiring)),
		Scan:     inspect.Progress{Match: []string{"lock:*"}, Keys: 5, Passes: 4, Oldest: now.Add(-3 * time.Second)},
		Events: []inspect.Event{
			{Kind: inspect.Taken, Key: "lock:order:2"},
			{Kind: inspect.Released, Key: "lock:order:4", Held: inspect.Known(20 * time.Second), Waited: inspect.Known(300 * time.Millisecond)},
			{Kind: inspect.Ended, Key: "lock:order:5"},
			{Kind: inspect.Gap},
		},
	}
}

func exposition(t rapid.TB, c prometheus.Collector) string {
	t.Helper()
	r := prometheus.NewPedanticRegistry()
	r.MustRegister(c)
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	e := expfmt.NewEncoder(&b, expfmt.NewFormat(expfmt.TypeTextPlain))
	for _, f := range families {
		if err := e.Encode(f); err != nil {
			t.Fatal(err)
		}
	}
	return b.String()
}

func TestExposition(t *testing.T) {
	c := metrics.New(0)
	s := picture()
	s.Endings = map[string]inspect.Endings{"lock:order:*": {Released: 5, Expired: 1}}
	c.Observe(s)
	golden.RequireEqual(t, []byte(exposition(t, c)))
	if problems, err := testutil.CollectAndLint(c); err != nil || len(problems) > 0 {
		t.Errorf("%v %v", problems, err)
	}
}

// What is not known is not exported as a number.
func TestUnknownIsNotZero(t *testing.T) {
	c := metrics.New(0)
	has := func(names ...string) {
		t.Helper()
		text := exposition(t, c)
		for _, name := range names {
			want := !strings.HasPrefix(name, "!")
			if got := strings.Contains(text, "\ndlock_"+strings.TrimPrefix(name, "!")); got != want {
				t.Errorf("%s is exported: %v", name, got)
			}
		}
	}
	has("snapshot_blind 1", "snapshot_complete 0", "events_total", "!locks{", "!nodes_up", "!last_look")

	s := picture()
	s.Scan.Passes, s.Locks = 0, nil
	c.Observe(s)
	has("snapshot_blind 1", "nodes_up 2", "!locks{", "!oldest_hold", "!waiters")

	s = picture()
	s.Locks = refs(lock("lock:a", inspect.Held))
	c.Observe(s)
	has(`snapshot_blind 0`, `locks{group="a",state="held"} 1`, `locks{group="a",state="split"} 0`, "!oldest_hold", "!waiters",
		`node_up{node="n3"} 0`, `!node_round_trip_seconds{node="n3"}`, `!node_locks{node="n3"}`, `!node_round_trip_seconds{node="n2"}`)

	// A group that no lock is in any more has none.
	s.Locks = nil
	c.Observe(s)
	has(`locks{group="a",state="held"} 0`)
}

func TestScanMetricsDuringAnOutage(t *testing.T) {
	c := metrics.New(0)
	for _, step := range []struct{ up, passes, want int }{
		{0, 0, 0}, {2, 1, 1}, {2, 10, 10},
		{1, 10, 10}, {1, 50, 50}, // one node is down
		{2, 11, 50}, {2, 12, 51}, // it is back, with its own count
		{0, 0, 51}, {1, 53, 51}, {1, 54, 52},
	} {
		s := picture()
		s.Scan.Passes = step.passes
		for n := step.up; n < len(s.Target.Nodes); n++ {
			s.Target.Nodes[n].State = inspect.NodeDown
		}
		c.Observe(s)
		not := ""
		if step.up == 0 {
			not = "!"
		}
		wantLines(t, c, fmt.Sprintf("\ndlock_scan_passes_total %d\n", step.want),
			not+"dlock_scan_keys", not+"dlock_scan_pending_locks", not+"dlock_oldest_answer_age_seconds")
	}
}

// Each event is counted once, whatever the snapshots still hold.
func TestEventsAreCountedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := metrics.New(0)
		s := picture()
		s.Events = nil
		want := map[inspect.EventKind]int{}
		total, missed, holds := 0, 0, 0
		for range rapid.IntRange(1, 8).Draw(t, "looks") {
			var fresh []inspect.Event
			for range rapid.IntRange(0, 6).Draw(t, "events") {
				e := inspect.Event{Kind: rapid.SampledFrom(inspect.EventKinds()).Draw(t, "kind"), Key: "lock:x"}
				if rapid.Bool().Draw(t, "whole") {
					e.Held = inspect.Known(time.Second)
				}
				fresh = append(fresh, e)
			}
			kept := rapid.IntRange(0, len(s.Events)+len(fresh)).Draw(t, "kept")
			all := append(s.Events[:len(s.Events):len(s.Events)], fresh...)
			total += len(fresh)
			s.Events, s.EventsDropped = all[len(all)-kept:], uint64(total-kept)
			lost := max(0, len(fresh)-kept)
			missed += lost
			for _, e := range fresh[lost:] {
				want[e.Kind]++
				if e.Held.Known {
					holds++
				}
			}
			c.Observe(s)
		}
		text := exposition(t, c)
		for _, k := range inspect.EventKinds() {
			if line := fmt.Sprintf("\ndlock_events_total{kind=%q} %d\n", k, want[k]); !strings.Contains(text, line) {
				t.Errorf("not %s in\n%s", line, text)
			}
		}
		if !strings.Contains(text, fmt.Sprintf("\ndlock_events_missed_total %d\n", missed)) {
			t.Errorf("not %d missed in\n%s", missed, text)
		}
		if holds > 0 && !strings.Contains(text, fmt.Sprintf("\ndlock_hold_seconds_count{group=\"x\"} %d\n", holds)) {
			t.Errorf("not %d holds in\n%s", holds, text)
		}
	})
}

// Whatever Redis has, a scrape works, and has no more series than it may.
func TestHostileSnapshots(t *testing.T) {
	raw := rapid.OneOf(rapid.String(), rapid.Map(rapid.SliceOfN(rapid.Byte(), 0, 200), func(b []byte) string { return string(b) }))
	rapid.Check(t, func(t *rapid.T) {
		const groups = 4
		c := metrics.New(groups)
		for range rapid.IntRange(1, 3).Draw(t, "looks") {
			s := picture()
			for range rapid.IntRange(0, 30).Draw(t, "locks") {
				l := lock(raw.Draw(t, "key"), rapid.SampledFrom([]inspect.State{inspect.Held, inspect.Split, inspect.Expired}).Draw(t, "state"))
				l.HeldSince, l.Waiters = now, inspect.Known(1)
				s.Locks = append(s.Locks, &l)
			}
			for i := range s.Target.Nodes {
				n := &s.Target.Nodes[i]
				n.Addr, n.Role, n.Version, n.Eviction = raw.Draw(t, "addr"), raw.Draw(t, "role"), raw.Draw(t, "version"), raw.Draw(t, "eviction")
			}
			c.Observe(s)
		}
		exposition(t, c)
		if n := testutil.CollectAndCount(c, "dlock_locks"); n > 4*(groups+1) {
			t.Fatalf("%d series of locks", n)
		}
	})
}

// The groups that most locks are in have series of their own.
func TestRareNamesDoNotKeepOutCommonOnes(t *testing.T) {
	c := metrics.New(2)
	s := picture()
	s.Locks = nil
	for i := range 100 {
		s.Locks = append(s.Locks, refs(lock(fmt.Sprintf("lock:z%c%c", 'a'+i/10, 'a'+i%10), inspect.Held), lock(fmt.Sprintf("lock:order:%d", i), inspect.Held))...)
	}
	c.Observe(s)
	text := exposition(t, c)
	for _, want := range []string{`{group="order:*",state="held"} 100`, `{group="zaa",state="held"} 1`, `{group="other",state="held"} 99`} {
		if !strings.Contains(text, "dlock_locks"+want) {
			t.Errorf("not %s in\n%s", want, text)
		}
	}
}

// many is a Snapshot of n locks in some more groups than have room.
func many(n int) inspect.Snapshot {
	s := picture()
	for len(s.Target.Nodes) < 5 {
		one := s.Target.Nodes[0]
		one.Name = fmt.Sprintf("n%d", len(s.Target.Nodes)+1)
		s.Target.Nodes = append(s.Target.Nodes, one)
	}
	s.Locks, s.Events = nil, nil
	for i := range n {
		l := lock(fmt.Sprintf("lock:%s:%d:settle", strings.Repeat("k", i%30+1), i), inspect.Held)
		l.HeldSince, l.Waiters = now.Add(-time.Duration(i)*time.Millisecond), inspect.Known(1)
		if i%10 == 0 {
			l.Flags, l.Findings = []inspect.Flag{inspect.Stuck}, []inspect.Finding{{ID: "stuck", Severity: inspect.Medium}}
		}
		s.Locks = append(s.Locks, &l)
	}
	for i := range 200 {
		s.Events = append(s.Events, inspect.Event{Kind: inspect.Released, Key: s.Locks[i%n].ID.Key, Held: inspect.Known(time.Second), Waited: inspect.Known(time.Second)})
	}
	return s
}

func TestSeriesOfManyLocks(t *testing.T) {
	c := metrics.New(0)
	c.Observe(many(10_000))
	series := 0
	for line := range strings.Lines(exposition(t, c)) {
		if !strings.HasPrefix(line, "#") {
			series++
		}
	}
	if series < 500 || series >= 1000 {
		t.Errorf("%d series", series)
	}
}

func BenchmarkObserve(b *testing.B) {
	c, s := metrics.New(0), many(100_000)
	for b.Loop() {
		s.EventsDropped += uint64(len(s.Events)) // all are new
		c.Observe(s)
	}
}

func BenchmarkScrape(b *testing.B) {
	c := metrics.New(0)
	c.Observe(many(100_000))
	b.ReportAllocs()
	for b.Loop() {
		exposition(b, c)
	}
}

// refs are locks as a snapshot has them.
func refs(locks ...inspect.Lock) []*inspect.Lock {
	out := make([]*inspect.Lock, len(locks))
	for i := range locks {
		out[i] = &locks[i]
	}
	return out
}

func TestWhatMayBeDataCountsOnlyWhereLocksAreExpected(t *testing.T) {
	for glob, counted := range map[string]bool{"*": false, "task:*": true} {
		c, s := metrics.New(0), picture()
		s.Locks, s.Scan.Match = refs(lock("task:1", inspect.Split, inspect.Perhaps)), []string{"lock:*", glob}
		c.Observe(s)
		if got := exposition(t, c); strings.Contains(got, `state="split"} 1`) != counted {
			t.Errorf("under %s:\n%s", glob, got)
		}
	}
}

func TestHoldsOfWhatMayBeDataCountOnlyWhereLocksAreExpected(t *testing.T) {
	c, s := metrics.New(0), picture()
	s.Scan.Match, s.Locks, s.Events = []string{"*", "task:*"}, nil, nil
	for _, key := range []string{"task:1", "report:1"} {
		s.Locks = append(s.Locks, new(lock(key, inspect.Expired, inspect.Perhaps)))
		s.Events = append(s.Events, inspect.Event{Kind: inspect.Released, Key: key, Perhaps: true, Held: inspect.Known(time.Minute)})
	}
	s.Locks = append(s.Locks, new(lock("cache:1", inspect.Expired, inspect.Data)))
	s.Events = append(s.Events, inspect.Event{Kind: inspect.Released, Key: "cache:1", Held: inspect.Known(time.Minute)})
	c.Observe(s)
	wantLines(t, c, `dlock_hold_seconds_count{group="task:*"} 1`, `!group="report:*"`, `!group="cache:*"`)
}

// wantLines checks for parts of the exposition; those after a ! must be missing.
func wantLines(t *testing.T, c *metrics.Collector, parts ...string) {
	t.Helper()
	text := exposition(t, c)
	for _, part := range parts {
		if part, not := strings.CutPrefix(part, "!"); strings.Contains(text, part) == not {
			t.Errorf("%s is exported: %v", part, not)
		}
	}
}

func TestTheGroupLongestWithoutALockGivesWay(t *testing.T) {
	c, s := metrics.New(3), picture()
	look := func(after time.Duration, keys ...string) {
		s.At, s.Locks = now.Add(after), nil
		for _, key := range keys {
			s.Locks = append(s.Locks, refs(lock(key, inspect.Held))...)
		}
		c.Observe(s)
	}
	look(0, "order:1", "a", "back")
	look(time.Minute, "a")
	look(59*time.Minute, "payments")
	wantLines(t, c, `hold_seconds_count{group="order:*"} 1`, `"other"`, `!"payments"`)
	look(2 * time.Hour)
	wantLines(t, c, `"order:*"`)
	look(3*time.Hour, "payments", "back")
	wantLines(t, c, `{group="payments",state="held"} 1`, `{group="back",state="held"} 1`, `{group="a",state="held"} 0`, `!"order:*"`, `!"other"`)
}

func TestNoExpiryOnPurposeIsNotSuspect(t *testing.T) {
	c, s := metrics.New(0), picture()
	s.Locks = refs(lock("lost", inspect.Held, inspect.NoExpiry), lock("awaited", inspect.Held, inspect.NoExpiry), lock("usual", inspect.Held, inspect.NoExpiry),
		lock("old", inspect.Held, inspect.NoExpiry, inspect.Stuck), lock("remnant", inspect.Partial, inspect.NoExpiry))
	for _, l := range s.Locks[1:] {
		l.Habits.Endless = true
	}
	s.Locks[1].Waiters = inspect.Known(1)
	c.Observe(s)
	for name, n := range map[string]int{"lost": 1, "awaited": 1, "usual": 0, "old": 1, "remnant": 1} {
		wantLines(t, c, fmt.Sprintf("no_expiry_suspect{group=%q} %d", name, n))
	}
}

func TestFindingsAboutNodesNeedNoScan(t *testing.T) {
	c, s := metrics.New(0), picture()
	s.Scan.Passes = 0
	s.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: "not-serving", Severity: inspect.High}, Nodes: []string{"n3"}}}
	c.Observe(s)
	wantLines(t, c, `dlock_findings{about="node",id="not-serving",severity="high"} 1`,
		`node_findings{addr="10.0.0.3:6379",id="not-serving",node="n3",severity="high"} 1`, `!id="not-serving",node="n1"`)
}
