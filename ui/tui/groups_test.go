package tui

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/lockview"
)

// shop has a leader, and 40 locks of single orders from the number first on. So many have no TTL.
func shop(first, withoutTTL int) inspect.Snapshot {
	s := nothing()
	leader := lockOf("lock:leader", "hhhhh", inspect.Held, 20*time.Second)
	s.Locks = append(s.Locks, &leader)
	for i := range 40 {
		l := lockOf(fmt.Sprint("lock:order:", first+i), "hhhhh", inspect.Held, time.Duration(i+5)*time.Second)
		if i < withoutTTL {
			l.Flags, l.Expiry = []inspect.Flag{inspect.NoExpiry}, inspect.Expiry{Never: true}
		}
		s.Locks = append(s.Locks, &l)
	}
	return s
}

func foldedScreen(t *testing.T, w, h int, c Config, snap inspect.Snapshot) *testScreen {
	s := newScreen(t, w, h, plain, c)
	s.app.locks.Folding = lockview.FoldUnreadable
	s.load(snap)
	return s
}

// groupedScreen has one row for each group, as after v.
func groupedScreen(t *testing.T, w, h int, c Config, snap inspect.Snapshot) *testScreen {
	s := newScreen(t, w, h, plain, c)
	s.app.locks.Folding = lockview.FoldAll
	s.load(snap)
	return s
}

// mustHaveCell checks the text that ends below a column's title, in the row that has a part.
func (s *testScreen) mustHaveCell(part, title, want string) {
	s.t.Helper()
	before, _, found := strings.Cut(s.lineWith("STATE"), title)
	row, end := []rune(s.lineWith(part)), len([]rune(before+title))
	if !found || len(row) < end || !strings.HasSuffix(string(row[:end]), " "+want) {
		s.t.Errorf("want %q under %s:\n%s", want, title, s.view())
	}
}

// mustHaveSize checks the number of locks in the row of a group.
func (s *testScreen) mustHaveSize(part, want string) {
	s.t.Helper()
	if !strings.Contains(s.lineWith(part), " "+want+" ") {
		s.t.Errorf("want %q in the row with %q:\n%s", want, part, s.view())
	}
}

func TestAGroupsRowHasItsRateAndItsPanelTheRest(t *testing.T) {
	s := groupedScreen(t, 158, 36, Config{}, shop(1000, 0))
	for second := range int64(41) {
		snap := shop(1000, 0)
		snap.At, snap.Interval = t0.Add(time.Duration(second)*time.Second), time.Second
		snap.Groups = inspect.Groups{{Pattern: "lock:order:*", P50: time.Second, TTL: 15 * time.Minute}}
		snap.Groups[0].Released, snap.Groups[0].Expired = 19+2*second, 1
		snap.Groups[0].Longest, snap.Groups[0].LongestAt = time.Minute, t0
		s.load(snap)
	}
	s.mustHaveCell("▸ GROUP", "TTL", "")
	s.mustHaveSize("▸ GROUP", "40 locks, ≥120/min")
	s.press("G")
	s.mustShow("at least 120 acquisitions/min", "usually   about 1s or less; 1 of 100 holds expired")
	s.mustNotShow("15m") // no hold was seen from its start, so that is a remaining TTL
}

func TestHealthyLocksFoldIntoTheirGroup(t *testing.T) {
	s := groupedScreen(t, 120, 36, Config{}, shop(1000, 0))
	s.mustShow("lock:order:*", "lock:leader")
	s.mustHaveSize("▸ GROUP", "40 locks")
	s.mustNotShow("lock:order:1000")

	s.press("G", "X")
	if s.app.asking() {
		t.Fatal("a group can be released as a whole")
	}
	s.press("enter")
	s.mustShow("lock:order:1000", "40 of 41")
	s.mustNotShow("lock:leader")
	s.press("esc")
	s.mustShow("> ▸ GROUP")

	s.typeLine("filter 1039")
	s.mustShow("lock:order:1039")
	s.press("esc", "v", "g")
	s.mustShow("lock:order:1000")
	s.mustNotShow("GROUP")
}

func TestProblemsKeepTheirRowsInAGroup(t *testing.T) {
	s := groupedScreen(t, 120, 36, Config{}, shop(1000, 2))
	s.mustShow("lock:order:1000", "lock:order:1001")
	s.mustHaveSize("▸ GROUP", "38 locks")
	s.load(shop(1000, 10))
	s.mustShow("10 NO-EXPIRY", "lock:order:1002")
	s.mustHaveSize("NO-EXPIRY     lock:order:*", "7 locks")
	s.mustHaveSize("▸ GROUP", "30 locks")
	s.mustNotShow("lock:order:1003")
}

func TestAHandfulOfLocksIsNotFolded(t *testing.T) {
	snap := shop(1000, 0)
	snap.Locks = snap.Locks[:7]
	groupedScreen(t, 80, 24, Config{}, snap).mustNotShow("GROUP")
}

func TestColumnsHoldStill(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {120, 36}} {
		s := groupedScreen(t, size[0], size[1], Config{}, shop(1000, 0))
		head := lineWith(t, s.lines(), "HOLDER")
		for i, first := range []int{1, 10_000, 50} {
			s.load(shop(first, i))
			if lineWith(t, s.lines(), "HOLDER") != head {
				t.Errorf("the columns moved from\n%s to\n%s", head, s.view())
			}
		}
	}
}

// withRareNames adds so many locks with names of their own that these are folded into lock:*:*.
func withRareNames(s inspect.Snapshot) inspect.Snapshot {
	for i := range 100 {
		l := lockOf(fmt.Sprintf("lock:name%c%c:1", 'k'+i/10, 'k'+i%10), "hhhhh", inspect.Held, time.Minute)
		s.Locks = append(s.Locks, &l)
	}
	return s
}

func TestABusyGroupKeepsItsRowAmongRareNames(t *testing.T) {
	s := groupedScreen(t, 120, 36, Config{}, withRareNames(shop(1000, 0)))
	s.mustShow("order:*")
	s.mustShow("*:*")
}

func TestMutingAGroupFromTheScreen(t *testing.T) {
	var saved []string
	c := Config{SaveMuted: func(globs []string) error { saved = globs; return nil }}
	s := groupedScreen(t, 120, 36, c, shop(1000, 0))
	s.press("G", "I", "y")
	s.mustShow("1 group muted")
	if !slices.Equal(saved, []string{"lock:order:*"}) {
		t.Fatalf("saved %q", saved)
	}

	c.Muted = saved
	s = groupedScreen(t, 120, 36, c, shop(1000, 0))
	s.mustShow("1 group muted")
	s.typeLine("unmute")
	if len(saved) > 0 || strings.Contains(s.view(), "group muted") {
		t.Errorf("saved %q:\n%s", saved, s.view())
	}
}

func TestOnlyASavedMuteIsSaidToLast(t *testing.T) {
	for message, c := range map[string]Config{
		"muted unconfirmed alarms, also in later runs, of lock:order:*": {SaveMuted: func([]string) error { return nil }},
		"muted unconfirmed alarms of lock:order:*":                      {},
	} {
		s := groupedScreen(t, 120, 36, c, shop(1000, 0))
		s.press("G", "I", "y")
		s.mustShow(message)
	}
}

func TestAMuteCoversOnlyTheMembersOfItsGroup(t *testing.T) {
	snap := withRareNames(shop(1000, 0))
	numbered := lockOf("lock:1001", "hhhhh", inspect.Held, time.Minute)
	snap.Locks = append(snap.Locks, &numbered)
	for group, members := range map[string]int{"lock:*": 1, "lock:order:*": 40, "lock:*:*": 100} {
		muted := []string{group}
		s := groupedScreen(t, 120, 36, Config{LoadMuted: func() []string { return muted }}, snap)
		s.load(snap)
		if s.app.counts.Muted != members {
			t.Errorf("%s mutes %d locks, want %d", group, s.app.counts.Muted, members)
		}
		muted = nil // as for another server
		s.load(snap)
		s.mustNotShow("group muted")
	}
}

func TestTheRowOfLeakedLocksListsThem(t *testing.T) {
	snap := shop(1000, 0)
	for _, l := range snap.Locks[1:8] {
		l.Findings = []inspect.Finding{{ID: "leaked", Severity: inspect.Low}}
	}
	s := foldedScreen(t, 120, 36, Config{}, snap)
	s.mustHaveSize("■ LEAKED", "7 locks")
	s.press("g")
	s.press("enter")
	s.mustShow("7 of ", "state:leaked")
}

func TestTheOverdueLocksOfAGroupAreMarkedTogether(t *testing.T) {
	snap := shop(1000, 0)
	for _, l := range snap.Locks[:8] { // the first is in another group
		l.Findings = []inspect.Finding{{ID: "overdue", Severity: inspect.Low}, {ID: "leaked", Severity: inspect.Low}}
	}
	for name, mark := range map[string]func(*testScreen){
		"key":     func(s *testScreen) { s.press("m") },
		"command": func(s *testScreen) { s.typeLine("mark overdue") },
	} {
		s := groupedScreen(t, 120, 36, Config{}, snap)
		for range snap.Locks {
			if s.app.locks.SelectedGroup() == nil {
				s.press("down")
			}
		}
		if s.app.counts.Overdue != 8 {
			t.Errorf("%s: %d locks are counted as overdue, want 8", name, s.app.counts.Overdue)
		}
		mark(s)
		if s.app.marks.Len() != 7 || s.app.marks.Has(snap.Locks[0].ID) {
			t.Errorf("%s: %d locks are marked:\n%s", name, s.app.marks.Len(), s.view())
		}
	}
}

func TestVGoesFromLocksToGroupsToEveryLock(t *testing.T) {
	s := foldedScreen(t, 120, 36, Config{}, shop(1000, 10))
	for range 2 {
		s.mustShow("lock:order:1002", "7 locks", "lock:order:1010")
		s.mustNotShow("GROUP", "lock:order:1003")
		s.press("v")
		s.mustHaveSize("▸ GROUP", "30 locks")
		s.press("v")
		s.mustShow("lock:order:1003", "lock:order:1010")
		s.press("v")
	}
}

func TestAKeyOfAQuietGroupIsReleasedByItsName(t *testing.T) {
	snap := shop(1000, 0)
	for _, l := range snap.Locks[1:] {
		l.OnlyFound = true
		l.Expiry = inspect.Expiry{At: t0.Add(24 * time.Hour)}
	}
	s := foldedScreen(t, 120, 36, Config{}, snap)
	s.typeLine("filter 1039")
	for l, want := range map[*inspect.Lock]bool{snap.Locks[0]: false, s.app.subject(): true} {
		if s.app.dialogSetup([]*inspect.Lock{l}).InQuietGroup != want {
			t.Errorf("%s: want %v", l.ID.Key, want)
		}
	}
}
