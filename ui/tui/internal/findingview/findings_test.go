package findingview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

func TestFindingsWorstFirst(t *testing.T) {
	snap := tuitest.Incident()
	v := &View{}
	v.Resize(screen.NewLayout(120, 36, false))
	v.Load(&snap, tuitest.Now)()()
	var got []string
	for _, r := range v.rows {
		got = append(got, string(r.Severity)+" "+cmp.Or(r.ID, cmp.Or(r.Nodes...)))
	}
	want := "high replica-voter, high eviction, high split, medium n3, medium clock-offset, medium no-expiry, medium no-persistence"
	if strings.Join(got, ", ") != want {
		t.Errorf("%q", got)
	}
	v.Navigate(draw.Down)
	v.Navigate(draw.Down)
	r, ok := v.selectedRow()
	if !ok || !r.aboutLock || r.lock.Key != "lock:orders:settle:eu-west" {
		t.Errorf("selected %+v", r)
	}
	// What is selected stays selected when others come and go.
	snap.Findings = snap.Findings[3:]
	v.Load(&snap, tuitest.Now)()()
	if again, _ := v.selectedRow(); again.id() != r.id() {
		t.Errorf("the cursor went from %v to %v", r.id(), again.id())
	}
	sc := tuitest.ContextOf(&snap, 120, 36)
	tuitest.LineWith(t, v.Render(sc), "To release it now, stop its holders")
}

// What is said of several nodes in the same words is one row, which names them
// all; what differs in more than a number is not.
func TestFindingsAboutNodesAreFolded(t *testing.T) {
	of := func(id, text string, nodes ...string) inspect.NodeFinding {
		return inspect.NodeFinding{Finding: inspect.Finding{ID: id, Severity: inspect.High, Text: text, Advice: "wait"}, Nodes: nodes}
	}
	s := &inspect.Snapshot{Findings: []inspect.NodeFinding{
		of("restarted", "n1 was started 58s ago.", "n1"),
		of("down", "n2: connection refused.", "n2"),
		of("restarted", "n2 was started 7s ago.", "n2"),
		of("down", "n3: no answer in time.", "n3"),
		of("restarted", "n3 was started 2s ago.", "n3"),
		of("same-server", "n1 and n2 are the same server.", "n1", "n2"),
		of("same-server", "n3 and n4 are the same server.", "n3", "n4"),
	}}
	var got []string
	for _, r := range loadRows(s, filter.Filter{}) {
		got = append(got, r.ID+" "+string(r.about()))
	}
	want := []string{"restarted nodes n1, n2 and n3", "down node n2", "down node n3", "same-server nodes n1 and n2", "same-server nodes n3 and n4"}
	if !slices.Equal(got, want) {
		t.Fatalf("the rows are\n%s", strings.Join(got, "\n"))
	}
}

func TestRowsShowTheTitleOfAFinding(t *testing.T) {
	t.Parallel()
	snap := tuitest.Incident()
	v := &View{}
	v.Resize(screen.NewLayout(80, 24, false))
	v.Load(&snap, tuitest.Now)()()
	shown := strings.Join(v.Render(tuitest.ContextOf(&snap, 80, 24)), "\n")
	for _, want := range []string{"No persistence", "The lock has no TTL and never expires", "it only mirrors"} {
		if !strings.Contains(shown, want) {
			t.Errorf("%q is not in:\n%s", want, shown)
		}
	}
	for id, want := range map[string]string{"novel": "Short.", "restarted": "Started recently; locks may have been lost"} {
		r := Row{Finding: inspect.Finding{ID: id, Text: "Short."}}
		if got := string(r.description()); got != want {
			t.Errorf("%s: %q, want %q", id, got, want)
		}
	}
}

func TestNodesThatCannotBeReadAreListed(t *testing.T) {
	t.Parallel()
	snap := tuitest.Incident()
	snap.Locks, snap.Findings = nil, nil
	for state, want := range map[inspect.NodeState]string{
		inspect.NodeDown:    "n3 is unreachable: refused.",
		inspect.NodeDenied:  "n3 cannot be read: refused.",
		inspect.NodeUp:      "No findings",
		inspect.NodePending: "No findings",
	} {
		snap.Target.Nodes[2].State, snap.Target.Nodes[2].Error = state, "refused"
		v := &View{}
		v.Resize(screen.NewLayout(80, 24, false))
		v.Load(&snap, tuitest.Now)()()
		tuitest.LineWith(t, v.Render(tuitest.ContextOf(&snap, 80, 24)), want)
		if to, ok := v.Link(); len(v.rows) > 0 && (!ok || to.Node != "n3") {
			t.Errorf("%s: enter leads to %+v", state, to)
		}
	}
	snap.Target.Nodes[2].State = inspect.NodeDown
	snap.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: "shard-down", Severity: inspect.High}, Nodes: []string{"n3"}}}
	if rows := loadRows(&snap, filter.Filter{}); len(rows) != 1 {
		t.Errorf("a node that has a finding is listed again: %+v", rows)
	}
}

func TestTheFindingsThatTheHeaderCountsAreMarked(t *testing.T) {
	// Healthy locks have the same finding as a problem, in rows of their own or in a shared one.
	for _, healthy := range []int{0, 2, 9} {
		snap := tuitest.Incident()
		for i := range healthy {
			l := tuitest.PlainLock(fmt.Sprint("lock:job:", i), "hhhhh", time.Minute)
			l.Findings = []inspect.Finding{{ID: "no-expiry", Severity: inspect.Medium}}
			snap.Locks = slices.Insert(snap.Locks, 0, l)
		}
		sc := tuitest.ContextOf(&snap, 120, 36)
		v := &View{}
		v.Resize(sc.Layout)
		v.Load(&snap, tuitest.Now)()()

		counted, _ := sc.Counts.Findings(&snap)
		lines := v.Render(sc)
		tuitest.LineWith(t, lines, fmt.Sprint(counted, " to check (!)"))
		for i, row := range lines[2:][:len(v.rows)] {
			if strings.Contains(row, "! ") != (i < counted) {
				t.Errorf("the header counts %d findings, and row %d is %q", counted, i+1, row)
			}
		}
	}
}

func TestHotIsListedOnlyIfTheFilterNamesIt(t *testing.T) {
	l := tuitest.PlainLock("lock:stock", "hhhhh", time.Minute)
	l.Findings = []inspect.Finding{{ID: "hot", Severity: inspect.Low}}
	snap := tuitest.Fresh(5, *l)
	for typed, want := range map[string]bool{
		"": false, "stock": false, "stock|split": false, "!hot": false,
		"hot": true, "finding:hot": true, "split|hot": true,
	} {
		rows := loadRows(&snap, filter.Parse(typed))
		isListed := slices.ContainsFunc(rows, func(r Row) bool { return r.ID == "hot" })
		if isListed != want {
			t.Errorf("filter %q: listed %v, want %v", typed, isListed, want)
		}
	}
}

func TestASharedRowSaysWhatItCounts(t *testing.T) {
	for want, c := range map[string]struct{ held, possible, free int }{
		"6 locks":                       {6, 0, 0},
		"6 possible locks":              {0, 6, 0},
		"6 free locks":                  {0, 0, 6},
		"2 locks + 1 possible + 4 gone": {2, 1, 4},
	} {
		locks := slices.Concat(
			slices.Repeat([]inspect.Lock{tuitest.LockOf("a", "hhhhh", inspect.Held, time.Minute)}, c.held),
			slices.Repeat([]inspect.Lock{tuitest.LockOf("b", "hhhhh", inspect.Held, time.Minute, inspect.Perhaps)}, c.possible),
			slices.Repeat([]inspect.Lock{tuitest.LockOf("c", "fffff", inspect.Expired, 0)}, c.free),
		)
		for i := range locks {
			locks[i].Findings = []inspect.Finding{{ID: "foreign-release", Severity: inspect.Low}}
		}
		s := tuitest.Fresh(5, locks...)
		rows := loadRows(&s, filter.Filter{})
		if len(rows) != 1 || string(rows[0].about()) != want {
			t.Errorf("want %q: %+v", want, rows)
		}
	}
}

// withoutTTL returns a snapshot of so many locks with the same finding.
func withoutTTL(locks int) *inspect.Snapshot {
	s := new(inspect.Snapshot)
	for n := range locks {
		s.Locks = append(s.Locks, &inspect.Lock{
			ID:       inspect.ID{Key: fmt.Sprint("lock:order:", n)},
			State:    inspect.Held,
			Findings: []inspect.Finding{{ID: "no-expiry", Severity: inspect.High}},
		})
	}
	return s
}

func TestASharedRowNeedsNoMemoryForEachLock(t *testing.T) {
	const locks = 1000
	rows := loadRows(withoutTTL(locks), filter.Filter{})
	if len(rows) != 1 || rows[0].locks != locks || rows[0].counted.Len() != locks || rows[0].lock.Key != "lock:order:0" {
		t.Fatalf("the rows are %+v", rows)
	}
	if cap(rows) > locks/10 {
		t.Errorf("one row has room for %d", cap(rows))
	}
}

func BenchmarkLoadRows(b *testing.B) {
	for _, locks := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(locks), func(b *testing.B) {
			s := withoutTTL(locks)
			b.ReportAllocs()
			for b.Loop() {
				loadRows(s, filter.Filter{})
			}
		})
	}
}
