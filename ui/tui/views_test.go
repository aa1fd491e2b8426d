package tui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/detailview"
	"dlock/ui/tui/internal/findingview"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/lockview"
	"dlock/ui/tui/internal/nodeview"
	"dlock/ui/tui/internal/screen"
)

func TestNoFindingsIsNotSaidOfWhatCannotBeSeen(t *testing.T) {
	for name, c := range map[string]struct {
		snap inspect.Snapshot
		want string
	}{"well": {nothing(), "No findings for 0 held locks on 5 nodes."}, "blind": {unreached(), " unknown: too few nodes are readable"}} {
		t.Run(name, func(t *testing.T) {
			v := &findingview.View{}
			v.Load(&c.snap, t0)()()
			lineWith(t, v.Render(sceneOf(&c.snap, 120, 36)), c.want)
		})
	}
}

// Whoever sorts by another column wants to see what comes first by it.
func TestSortingLeadsToTheTop(t *testing.T) {
	for _, n := range []int{50, manyLocks} {
		var locks []inspect.Lock
		for i := range n {
			locks = append(locks, lockOf(fmt.Sprintf("lock:%05d", i), "hhh", inspect.Held, time.Hour-time.Duration(i)*100*time.Millisecond))
		}
		s := newScreen(t, 120, 36, plain, Config{})
		s.load(fresh(3, locks...))
		last := fmt.Sprintf("lock:%05d", n-1)
		for _, sort := range []func(){func() { s.press("s", "s") }, func() { s.typeLine("sort ttl") }} {
			s.typeLine("sort name")
			s.press("down")
			s.typeLine("sort state")
			s.press("down", "up")
			sort()
			if id, _ := s.app.locks.Selected(); id.Key != last || s.app.locks.Offset != 0 {
				t.Errorf("of %d locks %q is selected, in row %d", n, id.Key, s.app.locks.Cursor)
			}
		}
	}
}

// An empty list never leaves it open whether there is nothing or nothing could
// be seen.
func TestEmptyListExplainsItself(t *testing.T) {
	scanning, cut, denied := nothing(), nothing(), nothing()
	scanning.Scan.Passes, scanning.Scan.Keys = 0, 17
	cut.Scan.Cut = true
	denied.Target.Nodes[0].Denied = []string{"TYPE"}
	others := nothing()
	others.Scan.Keys = 3
	for name, c := range map[string]struct {
		snap  inspect.Snapshot
		words []string
		not   string
	}{
		"nothing":      {nothing(), []string{"No locks found: no keys match lock:*.", "on 5 nodes, 3 passes so far", "--all", "--match", "another database"}, "possible lock"},
		"scanning":     {scanning, []string{"Scanning for locks: 17 keys found so far"}, "No locks found"},
		"scan stopped": {cut, []string{"list may be incomplete"}, ""},
		"denied":       {denied, []string{"some commands are denied"}, ""},
		"no locks":     {others, []string{"3 keys match lock:* but none is a lock"}, ""},
		"unreached":    {unreached(), []string{"1 of 5 nodes readable (quorum 3)", "connection refused", "server is running on that port", "no such host", "hostname is correct", "connection timeout", "a firewall", "NOAUTH", "DLOCK_PASSWORD", "retry in 4s"}, "No locks found"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, size := range [][2]int{{120, 36}, {100, 30}} {
				s := newScreen(t, size[0], size[1], plain, Config{})
				s.load(c.snap)
				s.mustShow(c.words...)
				if c.not != "" {
					s.mustNotShow(c.not)
				}
			}
		})
	}
}

func TestKeyWithoutItsLockIsNoLock(t *testing.T) {
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(kinds())
	row := lineWith(t, s.lines(), "redisson_lock_queue")
	if !strings.Contains(row, "NO-LOCK") || !strings.Contains(row, "queue key for pay") || strings.Contains(row, "gone") {
		t.Errorf("%q", row)
	}
}

func TestNextTroubleStopsAtASplitToo(t *testing.T) {
	s := newScreen(t, 120, 36, plain, Config{})
	snap := incident()
	snap.Locks = refs(heldLock(), lockOf("lock:zz", "hoo", inspect.Split, time.Second), lockOf("lock:c", "hhh", inspect.Held, time.Second))
	s.load(snap)
	s.press("s", "g", "n") // by name, so that it does not stand first
	if l := s.app.locks.SelectedLock(&s.app.shown); l == nil || l.State != inspect.Split {
		t.Errorf("the cursor is on %q", l.ID.Key)
	}
}

// What may have been renewed unseen is not called over.
func TestOldDataIsNotCalledExpired(t *testing.T) {
	for _, keys := range [][]string{nil, {"enter"}, {"3"}} {
		s := loaded(t, 120, 36, Config{})
		s.press(keys...)
		s.now = s.now.Add(time.Hour)
		s.tick()
		for _, l := range s.lines() {
			if strings.Contains(l, "us-east") && (strings.Contains(l, "EXPIRED") || strings.Contains(l, "0.0s")) {
				t.Errorf("%q", l)
			}
		}
	}
}

// many is a snapshot of n locks with everything that the views go through.
func many(n int) inspect.Snapshot {
	s := incident()
	base := s.Locks
	s.Locks = make([]*inspect.Lock, n)
	for i := range s.Locks {
		l := *base[i%len(base)]
		l.ID.Key = fmt.Sprintf("lock:tenant:%06d:%s", i, l.ID.Key)
		s.Locks[i] = &l
	}
	return s
}

func BenchmarkViews(b *testing.B) {
	for _, n := range []int{10_000, 100_000} {
		snap := many(n)
		sc := sceneOf(&snap, 160, 50)
		var (
			locks    lockview.View
			nodes    nodeview.View
			findings findingview.View
			detail   detailview.View
		)
		locks.Resize(sc.Layout)
		locks.SetRows(locks.Arrangement(snap, false).Arrange())
		nodes.Resize(sc.Layout)
		findings.Resize(sc.Layout)
		detail.Open(*snap.Locks[8], t0)
		for name, v := range map[string]struct {
			fill func()
			view func(*screen.Context) []string
		}{
			"locks":    {func() {}, locks.Render},
			"nodes":    {func() { nodes.Load(&snap, t0)()() }, nodes.Render},
			"findings": {func() { findings.Load(&snap, t0)()() }, findings.Render},
			"detail":   {func() {}, detail.Render},
		} {
			v.fill()
			b.Run(fmt.Sprintf("%s/%d/view", name, n), func(b *testing.B) {
				for b.Loop() {
					v.view(sc)
				}
			})
			if name == "locks" || name == "detail" {
				continue // these are not filled by the view
			}
			b.Run(fmt.Sprintf("%s/%d/fill", name, n), func(b *testing.B) {
				for b.Loop() {
					v.fill()
				}
			})
		}
	}
}

// One cause that every lock suffers from does not hide the others.
func TestWhatManyLocksHaveInCommonIsOneFinding(t *testing.T) {
	snap := lots(lockinfo.FewLocks + 1)
	for i := range snap.Locks {
		snap.Locks[i].Findings = []inspect.Finding{{ID: "stuck", Severity: inspect.Medium, Text: "held for long"}}
	}
	snap.Locks[2].Findings = append(snap.Locks[2].Findings, inspect.Finding{ID: "leftover", Severity: inspect.Medium, Text: "a copy"})
	snap.Findings, snap.Target = nil, nothing().Target
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(snap)
	s.press("6")
	s.mustShow("Findings[2]", "6 locks", "6 locks, including lock:tenant:00000:migrate: held for long", "leftover")
	s.press("enter")
	s.mustShow("6 of 6 locks in lock:*   filter: finding:stuck")
}

// A majority that needs a replica's echo of its master is not presented as one.
func TestMajorityOfEchoes(t *testing.T) {
	snap := incident() // n5 is a replica
	for answers, doubtful := range map[string]bool{"hhhhh": false, "hhhuf": false, "hhffh": true} {
		l := lockOf("k", answers, inspect.Held, time.Second)
		if got := screen.Live.Why(&snap, &l, t0); strings.Contains(string(got), "n5 is a replica and cannot vote") != doubtful {
			t.Errorf("%s: %q", answers, got)
		}
	}
}

// Why the only node cannot be asked is the one thing to know then: a line that
// is too short for it does not cut it.
func TestTheReasonOfSilenceIsNotCut(t *testing.T) {
	for _, state := range []inspect.NodeState{inspect.NodeDown, inspect.NodeDenied} {
		s := newScreen(t, 60, 16, plain, Config{})
		snap := inspect.Snapshot{Target: inspect.Target{Topology: inspect.Single, Quorum: 1, Nodes: []inspect.NodeStatus{
			{Name: "n1", Addr: "redis-a.prod:6379", State: state, Since: ago(time.Minute), Error: "NOPERM this user has no permissions to run the 'scan' command or its subcommand"},
		}}}
		s.load(snap)
		s.tick()
		s.mustShow("or its subcommand")
	}
}

// While too few nodes answer, nothing is said to be none.
func TestWhatIsNotKnownIsNotSaidToBeNone(t *testing.T) {
	for _, size := range [][2]int{{120, 36}, {80, 24}, {60, 16}} {
		s := newScreen(t, size[0], size[1], plain, Config{})
		s.load(unreached())
		for _, key := range []string{"1", "3", "6"} {
			s.press(key)
			s.mustNotShow("0 locks", "0 held", "Holders[0]", "Findings[0]", "No locks are held", "No locks found", "No events since", "Nothing is found")
		}
	}
}

// With many locks a view is on the screen before its rows are, and says so.
func TestRowsOfManyLocksFollow(t *testing.T) {
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(lots(manyLocks))
	for _, c := range []struct{ key, before, after string }{
		{"6", "Processing 4000 locks", "Findings["},
	} {
		s.now = s.now.Add(time.Second)
		_, later := s.app.Update(keyPressedMsg{draw.Key{Name: c.key, Typed: c.key, At: s.now}})
		s.mustShow(c.before)
		s.run(later)
		s.mustShow(c.after)
		s.mustNotShow(c.before)
	}
}

// What is on the screen stays there while the next look at many locks is gone
// through, also where nothing was found.
func TestRowsOfManyLocksStayUntilTheNext(t *testing.T) {
	snap := lots(manyLocks)
	snap.Findings, snap.Events = nil, nil
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(snap)
	for _, key := range []string{"2", "3", "6"} {
		s.press(key)
		before := s.view()
		_, later := s.app.Update(timed{arrangedMsg{s.app.arrangement(snap, false).Arrange()}, s.now})
		if now := s.view(); now != before {
			t.Errorf("%s shows\n%s\nwhile it is given new rows, and before\n%s", key, now, before)
		}
		s.run(later)
	}
}

// That a node fell or returned is to be seen among what it costs or gives to many
// locks, and nothing is done to one of these as if it had been chosen.
func TestEventsOfANodesLocksShareARow(t *testing.T) {
	for _, kind := range []inspect.EventKind{inspect.LostNode, inspect.GainedNode} {
		snap := incident()
		snap.Events = []inspect.Event{{At: ago(9 * time.Second), Kind: inspect.NodeFell, Node: "n5"}, {At: ago(3 * time.Second), Kind: inspect.NodeWentUp, Node: "n5"}}
		for i := range 700 {
			e := inspect.Event{At: ago(time.Second), Kind: kind, Key: snap.Locks[i%2].ID.Key, Node: "n5"}
			snap.Events = append(snap.Events, e)
			if i%100 == 0 { // as locks that are renewed have it
				e.Kind, e.Node = inspect.Renewed, ""
				snap.Events = append(snap.Events, e)
			}
		}
		s := newScreen(t, 200, 50, plain, Config{})
		s.load(snap)
		s.mustShow("700 locks", "node-up", "node-down   n5")
		s.press("3")
		s.mustShow("Events[702]", "700 locks", "node-up", "node-down   -", "7 renewals hidden")
		s.press("down", "up", "f") // the row itself, without following
		snap.Events = append(snap.Events, inspect.Event{At: t0, Kind: kind, Key: snap.Locks[0].ID.Key, Node: "n5"})
		s.load(snap)
		s.mustShow("> 12:04:30 " + string(words.LiveEventName(kind)))
		for _, key := range []string{"X", "y", "e", "m"} {
			s.press(key)
			if s.app.asking() || s.app.marks.Len() > 0 || s.app.events.Only.Key != "" {
				t.Fatalf("%s acts on one of the locks", key)
			}
		}
		s.press("enter")
		s.mustShow("Events[701 of 710]", "kind:"+string(kind)+" node:n5")
		s.press("esc")
		s.mustShow("Events[703]", "700 locks")
		s.press("R")
		s.mustShow("Events[710]")
	}
}

// Those who are not named are not one owner, whose locks could go at once.
func TestNobodysLocksAreNotReleasedTogether(t *testing.T) {
	snap := incident()
	for i := range snap.Locks {
		for j := range snap.Locks[i].Owners {
			snap.Locks[i].Owners[j].Name = ""
		}
	}
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(snap)
	s.typeLine("release owner")
	if s.app.asking() {
		t.Fatal("a dialog offers to release them")
	}
	s.mustShow("unknown holder: mark the locks")
}

func TestTheKeyOfTheEventsListsAllLocks(t *testing.T) {
	for _, leave := range []string{"q", "1", "esc", "3"} {
		s := loaded(t, 120, 36, Config{})
		s.press("j", "e")
		if s.app.events.Only.Key == "" {
			t.Fatal("e did not open the events of one lock")
		}
		s.press(leave, "3")
		if only := s.app.events.Only.Key; only != "" {
			t.Errorf("after e, %s and 3, the events are limited to %s", leave, only)
		}
	}
}
