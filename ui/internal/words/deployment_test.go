package words

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

func TestNoTroubleNeedsEvidence(t *testing.T) {
	firstScan := func(s *inspect.Snapshot) { s.Scan.Passes, s.Scan.Percent = 0, 40 }
	database := func(db inspect.Database) func(*inspect.Snapshot) {
		return func(s *inspect.Snapshot) { s.Target.Databases = []inspect.Database{db} }
	}
	locked := database(inspect.Database{Number: 1, Keys: 9, Locks: 3, Scanned: true})
	evicts := func(s *inspect.Snapshot) {
		s.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: "eviction", Severity: inspect.High, Text: "n1 drops any key."}}}
	}
	evicted := func(s *inspect.Snapshot) {
		s.Events = []inspect.Event{{At: now, Kind: inspect.Released, Key: "lock:a", Text: "possibly evicted; the holder may still be working"}}
		s.Locks = []*inspect.Lock{{ID: inspect.ID{Key: "lock:a"}, State: inspect.Expired, History: s.Events}}
	}
	type changes = []func(*inspect.Snapshot)
	for name, c := range map[string]struct {
		changes changes
		head    string
		says    []string
	}{
		"all is known":             {nil, "NO PROBLEMS", nil},
		"a database without locks": {changes{database(inspect.Database{Number: 1, Keys: 9, Scanned: true})}, "NO PROBLEMS", nil},
		"the first scan":           {changes{firstScan}, "INCOMPLETE", []string{"the first scan is not complete (40%)", "Wait for the scan"}},
		"a late scan":              {changes{func(s *inspect.Snapshot) { s.Scan.Misses = 3 * time.Second }}, "NO ALERTS", []string{"under 5s"}},
		"rare scans":               {changes{func(s *inspect.Snapshot) { s.Scan.Misses = 40 * time.Second }}, "INCOMPLETE", []string{"under 40s"}},
		"a scan cut short":         {changes{func(s *inspect.Snapshot) { s.Scan.Cut = true }}, "INCOMPLETE", []string{"stopped early"}},
		"locks in database 1":      {changes{locked}, "INCOMPLETE", []string{"database 1 has unchecked locks (press b)"}},
		"locks under other names": {changes{func(s *inspect.Snapshot) { s.Scan.Others = 1 }, locked},
			"INCOMPLETE", []string{"1 more lock", "Press a to search"}},
		"a bare quorum": {changes{func(s *inspect.Snapshot) {
			s.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: "bare-quorum", Severity: inspect.Medium, Advice: "Do not restart."}}}
		}}, "WARNING", []string{"missing on a reachable node", "Do not restart."}},
		"both":                  {changes{firstScan, locked, evicts}, "INCOMPLETE", []string{"first scan", "database 1 has unchecked locks", "n1 drops"}},
		"an unscanned database": {changes{database(inspect.Database{Number: 1, Keys: 9})}, "NO ALERTS", []string{"database 1 has not been fully scanned"}},
		"an old scan":           {changes{func(s *inspect.Snapshot) { s.Scan.AsOf = ago(20 * time.Second) }}, "NO ALERTS", []string{"last 20s may be missing"}},
		"a HIGH finding":        {changes{evicts}, "WARNING", []string{"n1 drops any key", "Press 4"}},
		"an evicted lock":       {changes{evicts, evicted}, "LOST?", []string{"1 lock possibly evicted", "may still be running"}},
	} {
		s := inspect.Snapshot{At: now, Scan: inspect.Progress{Match: []string{"lock:*"}, Passes: 1}}
		s.Target = inspect.Target{Topology: inspect.Single, Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}}
		for _, change := range c.changes {
			change(&s)
		}
		for _, hidden := range []int{0, 1} { // locks whose waiters are not visible
			r := Briefing{Snapshot: &s, Now: now, SwitchesDatabase: true}.OfAll(Census{Locks: 1, hints: hints{hidden: hidden}}, LossOf(&s))
			head := c.head
			if hidden > 0 && strings.HasPrefix(head, "NO ") {
				head = "NO ALERTS"
			}
			if string(r.Head.Label) != head || strings.HasPrefix(string(r.Do.Text), "No action needed") {
				t.Errorf("%s: want %s, got %v", name, head, r)
			}
			for _, want := range c.says {
				if !strings.Contains(fmt.Sprint(r), want) {
					t.Errorf("%s: want %q in %v", name, want, r)
				}
			}
		}
	}
}

// The header counts the HIGH findings of locks too, such as a bug that a trace has found.
func TestAHighFindingOfAHeldLockIsAnAlert(t *testing.T) {
	s := inspect.Snapshot{Scan: inspect.Progress{Match: []string{"lock:*"}, Passes: 1}}
	s.Target = inspect.Target{Topology: inspect.Single, Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}}
	for severity, want := range map[inspect.Severity]string{inspect.High: "WARNING", inspect.Medium: "NO ALERTS"} {
		l := inspect.Lock{ID: inspect.ID{Key: "lock:payouts"}, State: inspect.Held, Findings: []inspect.Finding{{ID: "foreign-release", Severity: severity}}}
		c := Census{Locks: 1}
		c.AddHints(&l, 1)
		r := Briefing{Snapshot: &s}.OfAll(c, Loss{})
		if named := strings.Contains(string(r.Head.Text), "lock:payouts"); string(r.Head.Label) != want || named != (severity == inspect.High) {
			t.Errorf("%s: want %s, got %v", severity, want, r)
		}
	}
}

func TestTakingALockIsNoSignOfLife(t *testing.T) {
	l := &inspect.Lock{State: inspect.Held, HeldSince: ago(19 * time.Second), Expiry: inspect.Expiry{At: now.Add(time.Hour)}}
	if got := signText(l, now, now); got != "unknown: no renewal observed yet; acquired 19s ago" || l.Sign(now).Alive() {
		t.Errorf("%q, alive %v", got, l.Sign(now).Alive())
	}
}

func TestOnlyATracedHolderIsAlive(t *testing.T) {
	const unique = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	for _, c := range []struct {
		token  string
		traced inspect.TracedClient
		want   string
	}{
		{unique, inspect.TracedClient{}, "renewed 4s ago"},
		{"locked", inspect.TracedClient{}, "renewed 4s ago, possibly by a new holder"},
		{unique, inspect.TracedClient{Token: unique, Certain: true, At: ago(5 * time.Second)}, "alive: renewed 4s ago"},
		{unique, inspect.TracedClient{Token: unique, At: ago(5 * time.Second)}, "renewed 4s ago"},
		{unique, inspect.TracedClient{Token: unique, Certain: true, At: ago(time.Minute)}, "renewed 4s ago"},
		{unique, inspect.TracedClient{Token: unique, Certain: true, Closed: true, At: ago(5 * time.Second)},
			"renewed 4s ago, but the holder's connection has closed"},
	} {
		l := &inspect.Lock{
			ID: inspect.ID{Key: "lock:a"}, State: inspect.Held, Owners: []inspect.Owner{{Token: c.token}},
			LastRenewal: ago(4 * time.Second), Expiry: inspect.Expiry{At: now.Add(time.Hour)},
			TraceResult: &inspect.TraceResult{Holders: []inspect.TracedClient{c.traced}},
		}
		if got := signText(l, now, now); string(got) != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestAnOutageCountsLocksThatNeverExpire(t *testing.T) {
	s := inspect.Snapshot{
		At: now, Target: inspect.Target{
			Topology: inspect.Single, Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeDown, Since: ago(time.Minute)}},
		},
	}
	var c Census
	for _, end := range []inspect.Expiry{{Never: true}, {At: now.Add(2 * time.Minute)}, {At: now.Add(10 * time.Minute)}} {
		c.AddLease(&inspect.Lock{State: inspect.Unknown, Expiry: end}, now)
		f := Briefing{Snapshot: &s, Now: now}.OfAll(c, Loss{}).Facts[1]
		mustRead(t, f.Text, "1 lock never expires")
		mustRead(t, cmp.Or(f.Short, f.Text), "1 lock never expires")
		if strings.Contains(string(f.Text), "all expire") {
			t.Error(f.Text)
		}
	}
}

func TestAPossibleLockGetsNoAllClear(t *testing.T) {
	for flag, want := range map[inspect.Flag]string{inspect.Perhaps: "NO ALERTS", inspect.Data: "NO PROBLEMS"} {
		l, b := heldOnOneServer()
		b.Snapshot.Target = inspect.Target{Topology: inspect.Single, Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}}
		l.Flags = []inspect.Flag{flag}
		var c Census
		c.AddHints(l, 1)
		if r := b.OfAll(c, Loss{}); string(r.Head.Label) != want || strings.Contains(string(r.Head.Text), "unknown") != (flag == inspect.Perhaps) {
			t.Errorf("%s: %v", flag, r)
		}
	}
}

func TestTheSummaryOfADatabaseRefersToWhyForLockTables(t *testing.T) {
	for store, hasTables := range map[dialect.Store]bool{dialect.Postgres: true, dialect.MySQL: true, dialect.Etcd: false} {
		s := inspect.Snapshot{At: now, Scan: inspect.Progress{Passes: 1}}
		s.Target = inspect.Target{Store: store, Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}}
		r := Briefing{Snapshot: &s, Now: now}.OfAll(Census{Locks: 1}, LossOf(&s))
		if strings.Contains(string(r.Do.Text), "dlock why") != hasTables || (r.Level == LevelClear) == hasTables {
			t.Errorf("%s: %v", store, r)
		}
	}
}

func TestNoActionAppearsWhileShortLocksComeAndGo(t *testing.T) {
	for _, offersTrace := range []bool{false, true} {
		l, b := heldOnOneServer()
		b.Samples = offersTrace
		b.Snapshot.Scan.Passes = 1
		b.Snapshot.Target = inspect.Target{Topology: inspect.Single, Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}}
		for state, locks := range map[inspect.State]int{inspect.Held: 1, inspect.Expired: 0} {
			l.State = state
			c := Census{Locks: locks}
			c.AddHints(l, 1)
			got := b.OfAll(c, Loss{}).Do.Text
			if got != "" {
				t.Errorf("with %d held: %q", locks, got)
			}
		}
	}
}
