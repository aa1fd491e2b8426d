package tui

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/ui/tui/internal/filter"
)

func (s *testScreen) mustShow(words ...string) {
	s.t.Helper()
	v := s.view()
	for _, w := range words {
		if !strings.Contains(v, w) {
			s.t.Fatalf("%q is not on the screen:\n%s", w, v)
		}
	}
}

func (s *testScreen) mustNotShow(words ...string) {
	s.t.Helper()
	v := s.view()
	for _, w := range words {
		if strings.Contains(v, w) {
			s.t.Fatalf("%q is on the screen:\n%s", w, v)
		}
	}
}

func loaded(t testing.TB, w, h int, c Config) *testScreen {
	s := newScreen(t, w, h, plain, c)
	s.load(incident())
	s.tick()
	return s
}

func TestKeysDoNotCollide(t *testing.T) {
	for _, m := range []keyMap{newKeyMap(false, false, false), newKeyMap(true, false, false), newKeyMap(false, true, false), newKeyMap(false, false, true)} {
		for v := viewLocks; v < viewsEnd; v <<= 1 {
			seen := map[string]string{}
			for _, b := range m {
				if !b.worksIn(v) {
					continue
				}
				for _, k := range b.keysIn(v) {
					if other, dup := seen[k]; dup {
						t.Errorf("in view %d the key %q is both %s and %s", v, k, other, b.name)
					}
					seen[k] = b.name
				}
			}
			for _, k := range []string{"D", "K", "backspace", "delete"} {
				if act, bound := seen[k]; bound {
					t.Errorf("%q does %s; too near to what people press by mistake", k, act)
				}
			}
			if act, ok := seen["x"]; ok && act != "release-hint" {
				t.Errorf("x does %s", act)
			}
		}
		for _, b := range m {
			if b.do == nil || m.named(b.name) != b {
				t.Errorf("%s does nothing, or shares its name", b.name)
			}
			if b.name == "release" && !slices.Equal(b.keys, []string{"X", "f9"}) {
				t.Errorf("release is on %q", b.keys)
			}
		}
	}
}

func TestReadOnlyNeverExecutes(t *testing.T) {
	keys := everyKey()
	rapid.Check(t, func(rt *rapid.T) {
		s := loaded(t, 120, 36, Config{ReadOnly: "--read-only"})
		for range rapid.IntRange(1, 60).Draw(rt, "n") {
			s.press(rapid.SampledFrom(keys).Draw(rt, "key"))
		}
		if len(s.source.executed)+s.source.dryRuns > 0 {
			rt.Fatal("something was executed")
		}
		if s.app.asking() {
			rt.Fatal("the dialog is open")
		}
	})
	s := loaded(t, 120, 36, Config{ReadOnly: "--read-only"})
	s.press("X")
	s.mustShow("release is disabled: --read-only", "READ-ONLY")
	s.resize(120, 100)
	s.press("?")
	s.app.setFilter("release")
	s.mustShow("disabled: release is")
}

func TestReleaseFromTheScreen(t *testing.T) {
	var audited []inspect.Result
	s := loaded(t, 120, 36, Config{Operator: "ana", Audit: func(r inspect.Result) error { audited = append(audited, r); return errBoom }})
	s.source.result = inspect.Result{Outcome: inspect.OutReleased, Freed: true, Nodes: []inspect.NodeOutcome{
		{Node: "n1", Outcome: inspect.OutReleased}, {Node: "n2", Outcome: inspect.OutAlreadyGone},
		{Node: "n3", Outcome: inspect.OutNotReached, Detail: "timed out", Expiry: in(30 * time.Second)},
		{Node: "n4", Outcome: inspect.OutCameBack}, {Node: "n5", Outcome: inspect.OutRefused, Detail: "NOPERM \x1b[2J"}}}
	s.press("j", "j", "X")
	s.mustShow("lock:search:reindex", `Type "release" to confirm:`, "liveness  renewed")
	s.press(strings.Split("release", "")...)
	s.press("tab", "enter")
	if len(s.source.executed) != 1 || s.source.executed[0].Token != tokenA || s.source.executed[0].ID.Key != "lock:search:reindex" {
		t.Fatalf("executed %+v", s.source.executed)
	}
	if len(audited) != 1 {
		t.Fatalf("%d audit lines", len(audited))
	}
	s.mustShow("deleted", "already gone", "not reached: timed out; the key there expires within", "the same token is back", `refused: NOPERM \x1b[2J`,
		"The lock is free", "NOT RECORDED: boom")
	s.press("enter")
	if s.app.asking() {
		t.Fatal("the dialog is still open")
	}
}

func TestDryRunFromTheScreen(t *testing.T) {
	s := loaded(t, 120, 36, Config{Operator: "ana", Audit: func(inspect.Result) error { t.Error("a dry run is audited"); return nil }})
	s.press("j", "j", "X", "ctrl+d")
	s.mustShow("nothing was sent", "EVAL (script) ", "n3: skipped, timed out", "esc back")
	s.mustNotShow("esc close", "any key")
	if s.source.dryRuns != 1 || len(s.source.executed) != 0 {
		t.Fatalf("%d dry runs, %d releases", s.source.dryRuns, len(s.source.executed))
	}
	s.press("r")
	s.mustShow("nothing was sent", "typing is ignored here: press esc, then type the confirmation")
	s.press("esc")
	s.mustShow(`Type "release" to confirm:`)
}

func TestLetterAtTheChoiceOfAHolderIsAnswered(t *testing.T) {
	for _, size := range [][2]int{{60, 16}, {120, 36}} {
		s := loaded(t, size[0], size[1], Config{})
		s.press("X", "a")
		s.mustShow("Select the token", "typing is ignored here")
	}
}

func TestReleaseIsRecordedByName(t *testing.T) {
	s := loaded(t, 120, 36, Config{Operator: "ana\x1b", Audit: func(inspect.Result) error { return nil }})
	s.source.result = inspect.Result{Outcome: inspect.OutReleased}
	s.press("j", "j", "X")
	s.press(strings.Split("release", "")...)
	s.press("tab", "enter")
	s.mustShow(`Recorded in the audit log as ana\x1b.`, "It is not free yet")
}

func TestReleaseKeepsTheRowStill(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("j", "j", "X")
	before := slices.Clone(s.app.locks.IDs)
	snap := incident()
	slices.Reverse(snap.Locks)
	for i := range snap.Locks {
		snap.Locks[i].Flags = nil
	}
	s.now = s.now.Add(time.Minute)
	s.load(snap)
	if !slices.Equal(before, s.app.locks.IDs) {
		t.Fatal("rows moved under an open dialog")
	}
}

// Until somebody chooses a row the worst ones are on the screen, wherever the
// lock that was first goes.
func TestListNobodyHasTouchedStaysAtItsTop(t *testing.T) {
	for _, touched := range []bool{false, true} {
		s := newScreen(t, 120, 36, plain, Config{})
		locks := several(60)
		s.load(fresh(5, locks...))
		if touched {
			s.press("j", "k")
			s.now = s.now.Add(cursorRest)
		}
		locks = several(60) // those of a snapshot never change
		for i := 1; i < 40; i++ {
			locks[i].State = inspect.Split
		}
		s.load(fresh(5, locks...))
		id, _ := s.app.locks.Selected()
		if from, _ := s.app.locks.Window(); touched != (from > 0) || touched != (id == locks[0].ID) {
			t.Errorf("touched %v: row %d is the first, the cursor is on %s", touched, from, id.Key)
		}
	}
}

func TestRowsMoveOnlyUnderARestingCursor(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("j")
	calm := incident()
	for i := range calm.Locks {
		calm.Locks[i].State, calm.Locks[i].Flags = inspect.Held, nil
	}
	before := slices.Clone(s.app.locks.IDs)
	s.now = s.now.Add(cursorRest / 2)
	s.load(calm)
	if !slices.Equal(before, s.app.locks.IDs[:len(before)]) {
		t.Fatal("rows moved under a hand that had just moved the cursor")
	}
	s.now = s.now.Add(cursorRest)
	s.load(calm)
	if slices.Equal(before, s.app.locks.IDs[:len(before)]) {
		t.Fatal("rows never move")
	}
	if id, _ := s.app.locks.Selected(); id != before[1] {
		t.Fatalf("the selection went from %v to %v", before[1], id)
	}
}

func TestPauseFreezesTheScreen(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("Z")
	body := func() string { l := s.lines(); return strings.Join(l[1:], "\n") }
	before := body()
	snap := incident()
	snap.Locks = snap.Locks[:2]
	for range 12 {
		snap.Events = append(snap.Events, inspect.Event{At: t0, Kind: inspect.Taken, Key: "k"})
	}
	s.now = s.now.Add(40 * time.Second)
	s.load(snap)
	s.tick()
	if got := body(); got != before {
		t.Fatalf("the screen moved:\n%s", got)
	}
	s.mustShow("PAUSED", "12 changes pending")
	for _, size := range [][2]int{{120, 36}, {80, 24}, {60, 16}} { // the way back is on every screen
		s.resize(size[0], size[1])
		s.mustShow("Z resume")
	}
	s.resize(120, 36)
	s.press("Z")
	s.mustShow(" 1 held  1 SPLIT ")
	s.mustNotShow("PAUSED")
}

func TestStaleDataIsMarked(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.mustShow("LIVE")
	s.now = s.now.Add(30 * time.Second)
	s.tick()
	s.mustShow("STALE", "data 30s old")
	s.send(timed{watchEndedMsg{errBoom}, s.now})
	s.mustShow("STOPPED", "no new data: boom")
	s.now = s.now.Add(time.Second)
	snap := incident()
	for i := range snap.Target.Nodes {
		snap.Target.Nodes[i].SampledAt = s.now
	}
	s.load(snap)
	s.mustShow("LIVE")
}

func TestTheAgeOfWhatIsOffScreenIsShown(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.mustNotShow("other rows")
	snap := incident()
	snap.Scan.Oldest = s.now.Add(-7 * time.Second)
	s.load(snap)
	s.mustShow("LIVE", "other rows up to 7s")
}

func TestLostQuorumIsSaidInEveryView(t *testing.T) {
	const says = "NO QUORUM: 2 of 5 nodes up, quorum 3"
	want := map[string][]string{
		"1":     {"NO QUORUM  for"},
		"2":     {"NO QUORUM  for", "no lock can be acquired", "Nodes[2/5 up, quorum 3]"},
		"3":     {says},
		"4":     {"NO QUORUM"},
		"enter": {says},
	}
	for _, size := range [][2]int{{120, 36}, {80, 24}, {60, 16}} {
		s := newScreen(t, size[0], size[1], plain, Config{Lab: &fakeLab{status: demoKilled(3)}})
		snap := incident()
		for i := range 3 {
			snap.Target.Nodes[i].State = inspect.NodeDown
		}
		s.load(snap)
		s.tick()
		for _, v := range []string{"1", "2", "3", "4", "1", "enter"} {
			s.press(v)
			s.mustShow(want[v]...)
		}
		s.press("?")
		s.mustShow("NO QUORUM")
	}
}

// ofAll says how many locks the fixture has.
// listEnded gives ended locks a row, without the key presses that would advance the clock.
func (s *testScreen) listEnded() { s.run(s.app.setFilter("!state:split")) }

func ofAll() string { return fmt.Sprintf("of %d", len(incident().Locks)-1) }

func TestFilterAndEscape(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("/")
	s.press(strings.Split("orders !west", "")...)
	s.press("enter")
	s.mustShow("filter: orders !west", "─ 1 "+ofAll(), "lock:orders:settle:us-east")
	s.press("/", "z", "z", "esc") // taken back
	s.mustShow("filter: orders !west")
	s.press("esc")
	s.mustShow("─ Locks in")
	s.press("/", "q", "X", "2")
	if s.quit || s.app.asking() || s.app.view != viewLocks {
		t.Fatal("letters typed into the filter did something else")
	}
	s.mustShow("No locks match the filter")
}

func TestARemarkGoesWithItsView(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("esc")
	s.mustShow("already at the top level")
	s.press("2")
	s.mustNotShow("already at the top level")
}

func FuzzFilter(f *testing.F) {
	f.Add("state:held !x", "lock:a")
	f.Add("!", "\xff")
	f.Fuzz(func(t *testing.T, s, k string) {
		l := lockOf(k, "hh", inspect.Held, time.Second)
		pos := filter.Parse(s)
		for _, term := range pos.Terms {
			inverse := term
			inverse.Not = !term.Not
			a, b := filter.Filter{Terms: []filter.Term{term}}, filter.Filter{Terms: []filter.Term{inverse}}
			if a.MatchLock(&l) == b.MatchLock(&l) {
				t.Fatalf("%q and its opposite say the same", s)
			}
		}
	})
}

func TestSorting(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	first := func() string { id, _ := s.app.locks.IDs[0], 0; return id.Key }
	for _, c := range []struct{ name, key string }{
		{"by name", "lock:\x1b[2J\x1b]52;c;aGk=\x07evil\r\n\u202e\x9b注文:42"}, {"by TTL", "lock:mail:digest:tue"}, {"by age", "lock:billing:invoice:run"}, {"by waiters", "lock:billing:invoice:run"}, {"by holder", "lock:billing:invoice:run"}, {"by severity", "lock:orders:settle:eu-west"},
	} {
		s.press("s")
		s.mustShow(c.name)
		if first() != c.key {
			t.Errorf("%s puts %q first", c.name, first())
		}
	}
	s.press("s", "S")
	s.mustShow("LOCK▼")
	if first() != "lock:注文:決済:🔒" {
		t.Errorf("by name, reversed, puts %q first", first())
	}
}

func TestDetailFollowsItsLock(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("j", "j", "enter")
	s.mustShow("Details: lock:search:reindex", "HOLDER ")
	snap := incident()
	slices.Reverse(snap.Locks)
	s.load(snap)
	s.mustShow("Details: lock:search:reindex")
	snap.Locks = snap.Locks[:3]
	s.now = s.now.Add(10 * time.Second)
	s.load(snap)
	s.mustShow("Details: lock:search:reindex", "EXPIRED", "no longer listed; last seen 11s ago")
	s.press("esc")
	s.mustShow("in lock:*")
}

// The time comes from the nodes' replies, and not from when the details were opened.
func TestDetailDatesAReleasedLockLikeTheList(t *testing.T) {
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(fresh(5, releasedLock()))
	s.listEnded()
	s.mustShow("3s ago")
	s.press("j", "enter")
	s.now = s.now.Add(8 * time.Second)
	s.load(fresh(5))
	s.mustShow("found gone 12s ago")
	s.mustNotShow("state is unknown")
	s.load(fresh(2))
	s.mustShow("state is unknown")
}

// releasedLock is the row that several(1) leaves three seconds after its release.
func releasedLock() inspect.Lock {
	held := several(1)[0]
	l := lockOf(held.ID.Key, "fffff", inspect.Expired, 0)
	l.Owners = []inspect.Owner{{Token: held.Owners[0].Token}}
	return l
}

func TestReleaseDoesNotCallAReacquiredLockGone(t *testing.T) {
	gone, next := fresh(5, releasedLock()), fresh(5, taken(releasedLock()))
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(gone)
	s.listEnded()
	s.source.snap = next // a waiter is faster than the next snapshot
	s.press("j", "X")
	s.mustShow("Release cancelled: the holder changed")
	s.press("esc")

	s.source.snap = gone // a waiter acquires it while the dialog is open
	s.press("X")
	s.mustShow("the lock was free when checked")
	s.load(next)
	s.mustShow("Release cancelled: the holder changed")
}

func TestDetailSteps(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("enter", "]")
	s.mustShow("Details: lock:billing:invoice:run", "never (no TTL)")
	s.press("[")
	s.mustShow("Details: lock:orders:settle:eu-west")
	s.press("e")
	s.mustShow("Events[1 of 7]   for lock:orders:settle:eu-west")
	s.press("esc")
	s.mustShow("Details: lock:orders:settle:eu-west")
	s.press("q", "q")
	if !s.quit {
		t.Fatal("q in the list does not quit")
	}
}

func TestEventsFollowUntilScrolled(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("3", "j", "j")
	at, _ := s.app.events.Selected()
	snap := incident()
	snap.Events = append(snap.Events, inspect.Event{At: t0, Kind: inspect.Taken, Key: "lock:new"})
	snap.Events, snap.EventsDropped = snap.Events[2:], 2
	s.load(snap)
	if now, _ := s.app.events.Selected(); now != at {
		t.Fatalf("the selection moved from event %d to %d", at, now)
	}
	s.press("f")
	if now, _ := s.app.events.Selected(); now != 9-2+2-2 {
		t.Fatalf("following selects event %d", now)
	}
	s.mustShow("auto-scroll on")
}

// An event about a node is still there, and still selected, when those about locks
// that came after it are gone.
func TestNodeEventsOutliveLockEvents(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	snap := incident()
	snap.Events = append([]inspect.Event{{At: t0.Add(-time.Minute), Kind: inspect.NodeFell, Node: "n2", Text: "refused"}}, snap.Events...)
	s.load(snap)
	s.press("3", "G")
	snap.Events = append(snap.Events[:1:1], snap.Events[3:]...)
	snap.EventsApart, snap.EventsDropped = []uint64{0}, 2
	s.load(snap)
	if selected := lineWith(t, s.lines(), "> "); !strings.Contains(selected, " n2 ") || !strings.Contains(selected, "refused") {
		t.Errorf("selected is %s", selected)
	}
	s.mustShow("refused", "2 older lock events dropped")
}

func TestTroubleKeys(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("n", "n", "n", "n", "n")
	if l := s.app.locks.SelectedLock(&s.app.shown); !l.Has(inspect.Leftover) {
		t.Fatalf("stopped at %s", l.State)
	}
	s.press("N")
	if l := s.app.locks.SelectedLock(&s.app.shown); l.State != inspect.Unknown {
		t.Fatalf("went back to %s", l.State)
	}
	for keys, want := range map[string]int{"G n": 0, "g N": 5, "g N n": 0} {
		s.press(strings.Fields(keys)...)
		if s.app.locks.Cursor != want {
			t.Errorf("%s leads to row %d, want %d", keys, s.app.locks.Cursor, want)
		}
	}
}

func TestIntervalSteps(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("-")
	if s.source.interval != 5*time.Second {
		t.Fatalf("- leads to %v", s.source.interval)
	}
	s.press("+", "+")
	if s.source.interval != time.Second {
		t.Fatalf("+ leads to %v", s.source.interval)
	}
	s.press("+", "+", "+")
	if s.source.interval != 500*time.Millisecond {
		t.Fatalf("the floor is %v", s.source.interval)
	}
}

func TestHelpListsExactlyTheKeysOfTheView(t *testing.T) {
	for _, withLab := range []bool{false, true} {
		c := Config{}
		if withLab {
			c.Lab = &fakeLab{status: demoStatus()}
		}
		s := newScreen(t, 120, 100, plain, c)
		s.load(incident())
		s.tick()
		s.press("1", "?")
		v := s.view()
		for _, b := range s.app.keys {
			if has := strings.Contains(v, string(b.label)); b.label != "" && has != b.worksIn(viewLocks) {
				t.Errorf("%q listed: %v", b.label, has)
			}
		}
	}
}

func TestTooSmallDoesNothingButQuit(t *testing.T) {
	s := loaded(t, 40, 10, Config{})
	s.mustShow("Terminal too small", "40 x 10", "60 x 8")
	s.press("X", "j", "/", "2")
	if s.app.asking() || s.app.input != nil || s.app.view != viewLocks {
		t.Fatal("keys act on a screen that cannot be seen")
	}
	s.press("q")
	if !s.quit {
		t.Fatal("q does not quit")
	}
}

func TestPulse(t *testing.T) {
	s := newScreen(t, 120, 36, plain, Config{})
	if s.app.every != slowTick {
		t.Fatalf("%v before there is anything to see", s.app.every)
	}
	s.load(incident())
	if s.app.every != slowTick {
		t.Fatalf("%v for a table without tenths of seconds", s.app.every)
	}
	if s.press("enter"); s.app.every != fastTick {
		t.Fatalf("%v with a lock that ends in 9.1s on the screen", s.app.every)
	}
	gen := s.app.ticks
	s.send(timed{tickedMsg{gen - 1}, s.now}) // an old train
	if s.app.ticks != gen {
		t.Fatal("a pulse of an older train starts another")
	}
	s.press("Z")
	s.tick()
	if s.app.every != slowTick {
		t.Fatalf("%v while paused", s.app.every)
	}
}

func TestNoColourMeansAttributesOnly(t *testing.T) {
	for _, keys := range [][]string{nil, {"enter"}, {"2"}, {"3"}, {"?"}, {"j", "X"}, {"4"}} {
		s := newScreen(t, 120, 36, mono, Config{Lab: &fakeLab{status: demoStatus()}, Env: "PROD"})
		s.load(incident())
		s.tick()
		s.press(keys...)
		for _, seq := range sgr.FindAllString(s.view(), -1) {
			for _, p := range strings.Split(strings.Trim(seq, "\x1b[m"), ";") {
				if n, _ := strconv.Atoi(p); n >= 30 {
					t.Fatalf("%q is a colour", seq)
				}
			}
		}
		if !strings.Contains(s.view(), "\x1b[7m") && len(keys) == 0 {
			t.Fatal("the cursor is not to be seen")
		}
	}
}

// cursorRest is how long rows stay in place after the cursor has moved.
const cursorRest = 2 * time.Second

func TestHintEndsWithTheNextInput(t *testing.T) {
	calm := onNodes(5, new(lockOf("lock:a", "hhhhh", inspect.Held, time.Minute)), new(lockOf("lock:b", "hhhhh", inspect.Held, time.Minute)))
	for name, input := range map[string]func(*testScreen){
		"move":    func(s *testScreen) { s.press("down") },
		"clear":   func(s *testScreen) { s.press("esc") },
		"release": func(s *testScreen) { s.press("X", "esc") },
		"wheel":   func(s *testScreen) { s.send(wheelMsg{rows: 1}) },
		"click":   func(s *testScreen) { s.send(clickMsg{x: 5, y: 5}) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newScreen(t, 80, 24, plain, Config{})
			s.load(calm)
			s.press("X")
			s.mustShow("selected the first lock")
			input(s)
			s.mustNotShow("selected the first lock")
		})
	}
}
