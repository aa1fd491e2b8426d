package inspect

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

const cronToken = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"

func TestIsolatedKeysAreListedOnlyOnRequestAndAsPossibleLocks(t *testing.T) {
	t.Parallel()
	for isolated, want := range map[bool][]string{false: nil, true: {"billing_run", "invoices"}} {
		f := newField(t, lab.Process, 1, Config{Discover: true, Isolated: isolated})
		for key := range strings.FieldsSeq("billing_run stripe_key order:17 cart:al cart:bo cart:cy cart:di cart:ed cart:flo") {
			f.set(key, cronToken, time.Hour, 1)
		}
		f.exec(1, "SET", "invoices", cronToken)
		f.exec(1, "SET", "greeting", "hello")
		f.exec(1, "SADD", "queues", cronToken)
		f.set("brief", cronToken, 50*time.Second, 1)
		var got []string
		for _, l := range f.watch().until("a second scan", func(s Snapshot) bool { return s.Scan.Passes > 1 }).Locks {
			got = append(got, l.ID.Key)
			if !l.Isolated() || l.IsCertain() || l.Status().Problem() || l.Owners[0].Token != dialect.Mask(cronToken) {
				t.Errorf("%+v", l)
			}
			retried := l.WithTraceResult(TraceResult{At: time.Now(), Waiters: []TracedClient{{Certain: true, Count: 1}}})
			if retried.Status().Problem() {
				t.Errorf("a repeated SET NX makes %s a problem", l.ID.Key)
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("Isolated %v: %q", isolated, got)
		}
	}
}

func TestTheSearchForIsolatedKeysReadsFewValues(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Discover: true, Isolated: true})
	for n := range 100 {
		word := fmt.Sprintf("q%c%c", 'a'+n/10, 'a'+n%10)
		f.set(word+"_"+word, cronToken, time.Hour, 1)
	}
	f.set("weekly_run", cronToken, time.Hour, 1)
	s := f.watch().until("a second scan", func(s Snapshot) bool { return s.Scan.Passes > 1 })
	// Each of these keys is listed if it is read.
	if len(s.Locks) != 20 || !slices.ContainsFunc(s.Locks, func(l *Lock) bool { return l.ID.Key == "weekly_run" }) {
		t.Errorf("%d keys are listed", len(s.Locks))
	}
}

func TestIsolatedKeysAreFoundThroughOneNodeOfACluster(t *testing.T) {
	t.Parallel()
	const key = "billing_run"
	f := fieldOn(t, labtest.StartCluster(t, 3), Config{})
	f.set(key, cronToken, time.Hour, f.shardOf(key)+1)
	shard := open(t, []string{"redis://" + f.lab.Nodes()[0].Addr()}, node.Options{Timeout: 10 * time.Second})
	s, err := New(shard, Config{Discover: true, Isolated: true}).Look(t.Context())
	if err != nil || len(s.Locks) != 1 || !s.Locks[0].Isolated() {
		t.Errorf("%+v, %v", s.Locks, err)
	}
}

func TestAnIsolatedKeyNeedsNoRandomTokenIfItIsNamedLikeAJob(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Discover: true, Isolated: true})
	f.set("cron:send-reminders", "sched-99:4099", 100*time.Minute, 1)
	f.set("import:running", "1", 100*time.Minute, 1)
	f.set("upstream", "db-1:5432", 100*time.Minute, 1)
	f.set("cron:schedule", "*/5 * * * *", 100*time.Minute, 1)
	var got []string
	for _, l := range f.watch().until("a second scan", func(s Snapshot) bool { return s.Scan.Passes > 1 }).Locks {
		got = append(got, l.ID.Key)
		if !l.Isolated() || l.Status().Problem() {
			t.Errorf("%+v", l)
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, []string{"cron:send-reminders", "import:running"}) {
		t.Errorf("%q", got)
	}
}

// The filter reads such a key first, and leaves it out. Any node may then list it, and all read it again.
func TestAnIsolatedKeyKeepsItsAgeAfterTheFiltersRead(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		f := newField(t, lab.Process, nodes, Config{Discover: true, Isolated: true, SampleForms: true})
		for n := 1; n <= nodes; n++ {
			f.exec(n, "EVAL", `redis.call('set', KEYS[1], 'yes')
				redis.call('restore', KEYS[1], 0, redis.call('dump', KEYS[1]), 'replace', 'idletime', 7200)`, 1, "labels_lock")
		}
		// This node's scan ends last.
		f.exec(nodes, "EVAL", `for n = 1, 20000 do redis.call('set', 'page:' .. n, n) end`, 0)

		s := f.watch().until("all copies", func(s Snapshot) bool {
			return s.Scan.Passes > 0 && len(s.Locks) == 1 && s.Locks[0].Votes.Agree == nodes
		})
		l := s.Locks[0]
		if l.HeldSince.IsZero() || s.At.Sub(l.HeldSince) < time.Hour || l.Status().Problem() {
			t.Errorf("on %d nodes it is %v since %v", nodes, l.Status(), l.HeldSince)
		}
	}
}
