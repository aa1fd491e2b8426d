package tui

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/internal/draw"
)

const (
	cursorMoved   = "The cursor has moved"
	asksForAWord  = "to confirm:"
	checkedLock   = "lock:report"
	uncheckedLock = "lock:billing"
)

// withoutTTL is a problem whose panel advises a release.
func withoutTTL(key, holder string) *inspect.Lock {
	l := lockOf(key, "h", inspect.Held, time.Hour, inspect.NoExpiry)
	l.Expiry = inspect.Expiry{Never: true}
	l.Findings = []inspect.Finding{{ID: "no-expiry", Severity: inspect.High}}
	l.Owners[0].Name = holder
	return &l
}

func deadReport() *inspect.Lock  { return withoutTTL(checkedLock, "web-1:71") }
func deadBilling() *inspect.Lock { return withoutTTL(uncheckedLock, "web-2:72") }

// laterShows brings a snapshot with these locks beside a healthy one, after the rows have stopped holding still.
func (s *testScreen) laterShows(locks ...*inspect.Lock) {
	s.now = s.now.Add(5 * time.Second)
	snap := withHealthyLock(1, locks...)
	slices.SortFunc(snap.Locks, inspect.CompareLocks)
	snap.At = s.now
	snap.Seq = s.app.live.Seq + 1
	s.source.snap = snap
	s.load(snap)
}

func (s *testScreen) mustSelect(key string) {
	s.t.Helper()
	l := s.app.subject()
	if l == nil || l.ID.Key != key {
		s.t.Fatalf("the cursor is not on %s:\n%s", key, s.view())
	}
}

// afterTheCursorMoved has advised on one lock, and has then selected another.
func afterTheCursorMoved(t testing.TB, w, h int, l look) *testScreen {
	s := newScreen(t, w, h, l, Config{})
	s.laterShows(deadReport())
	s.laterShows(deadReport(), deadBilling())
	s.mustSelect(uncheckedLock)
	return s
}

func TestCursorNoticeScreens(t *testing.T) {
	t.Parallel()
	for _, size := range [][2]int{{120, 36}, {80, 24}, {60, 16}} {
		w, h := size[0], size[1]
		t.Run(fmt.Sprintf("%dx%d", w, h), func(t *testing.T) {
			s := afterTheCursorMoved(t, w, h, plain)
			s.press("X")
			checkScreen(t, s.view(), w, h)
			golden.RequireEqual(t, s.maskedView()+"\n")
		})
	}
}

func TestTheCursorNoticeFitsWithAnyNames(t *testing.T) {
	t.Parallel()
	for _, size := range [][2]int{{120, 36}, {80, 24}, {60, 16}, {60, 10}} {
		s := newScreen(t, size[0], size[1], plain, Config{})
		for n := range 8 {
			long := strings.Repeat("注文\x1b[2J", 60)
			s.laterShows(withoutTTL(fmt.Sprint("lock:", long, n), long))
		}
		s.press("X")
		s.mustShow(cursorMoved, "selected", "earlier")
		checkScreen(t, s.view(), size[0], size[1])
	}
}

func TestTheCursorNoticeTakesOnlyItsOwnKeys(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"X", "f9"} {
		s := afterTheCursorMoved(t, 80, 24, plain)
		s.press(key)
		s.mustShow(cursorMoved, checkedLock+", holder web-1:71", uncheckedLock+", holder web-2:72")
		shown := s.app.cursorNotice
		others := slices.DeleteFunc(s.app.keys.allKeys(), func(k string) bool {
			return slices.Contains([]string{"X", "f9", "esc", "ctrl+c"}, k)
		})
		s.press(slices.Concat(strings.Split("release", ""), []string{"enter"}, others)...)
		s.send(keyPressedMsg{draw.Key{Name: "X", Typed: "X", Paste: true, At: s.now}})
		s.send(wheelMsg{rows: 1})
		s.send(clickMsg{x: 5, y: s.app.lay.Header + 3})
		s.mustSelect(uncheckedLock)
		if s.quit || s.app.cursorNotice != shown || s.app.view != viewLocks || s.app.typing() {
			t.Fatalf("another key has had an effect:\n%s", s.view())
		}

		s.press("esc")
		s.mustNotShow(cursorMoved)
		s.press(key) // esc has chosen no row
		s.mustShow(cursorMoved)
		s.press(key)
		s.mustShow(asksForAWord, uncheckedLock)
		s.mustHaveReleased()
	}

	s := afterTheCursorMoved(t, 80, 24, plain)
	s.press("X", "ctrl+c")
	if !s.quit {
		t.Error("ctrl+c does not quit")
	}
}

func TestACursorThatMovesBehindTheNoticeNeedsAnother(t *testing.T) {
	t.Parallel()
	s := afterTheCursorMoved(t, 80, 24, plain)
	s.press("X")
	s.laterShows(withoutTTL("lock:audit", "web-3:73"))
	s.press("X")
	s.mustShow("selected  lock:audit", "earlier   "+uncheckedLock, "earlier   "+checkedLock)
	s.press("X")
	s.mustShow(asksForAWord, "lock:audit")
}

func TestTheCursorNoticeNamesTheFirstOfManyLocks(t *testing.T) {
	t.Parallel()
	s := newScreen(t, 80, 24, plain, Config{})
	s.laterShows(deadReport())
	for n := range maxAdvised + 1 {
		s.laterShows(withoutTTL(fmt.Sprint("lock:job-", n), "web-2:72"))
	}
	s.press("X")
	s.mustShow("earlier   "+checkedLock, "and 96 more")
}

func TestAnotherHolderOfTheSameLockNeedsANotice(t *testing.T) {
	t.Parallel()
	s := newScreen(t, 80, 24, plain, Config{})
	s.laterShows(deadReport())
	s.laterShows(withoutTTL(checkedLock, "web-2:72"))
	s.press("X")
	s.mustShow("The holder has changed", "holder web-1:71", "holder web-2:72")
	s.press("X")
	s.mustShow(asksForAWord)
}

func TestWhenXNeedsTheCursorNotice(t *testing.T) {
	t.Parallel()
	both := func(s *testScreen) { s.laterShows(deadReport(), deadBilling()) }
	thenKeys := func(keys ...string) func(*testScreen) {
		return func(s *testScreen) {
			both(s)
			s.press(keys...)
		}
	}
	for name, c := range map[string]struct {
		after   func(*testScreen) // the advice on the first lock
		notices bool
	}{
		"one problem":                  {func(s *testScreen) { s.laterShows(deadReport()) }, false},
		"a second one takes the top":   {both, true},
		"the first is gone":            {func(s *testScreen) { s.laterShows(deadBilling()) }, true},
		"only a healthy lock is left":  {func(s *testScreen) { s.laterShows() }, true},
		"the user then chooses a row":  {thenKeys("up"), false},
		"the user then opens the lock": {thenKeys("enter"), false},
		"the user then marks the lock": {thenKeys("m"), false},
		"the user then filters":        {thenKeys("/", "b", "i", "l", "enter"), false},
		"the user cancels a filter":    {thenKeys("/", "b", "esc"), true},
		"the user tries a preset":      {thenKeys("w", "w"), true},
		"the user cancels a mute":      {thenKeys("I", "n"), true},
		"the user reads the help":      {thenKeys("?", "?"), true},
		"the user visits the nodes":    {thenKeys("2", "1"), true},
		"the cursor comes back": {func(s *testScreen) {
			both(s)
			s.laterShows(deadReport())
		}, true},
		"the cursor comes back unseen": {func(s *testScreen) {
			s.press("2")
			both(s)
			s.laterShows(deadReport())
			s.press("1")
		}, false},
		"the chosen lock stays": {func(s *testScreen) {
			s.press("up")
			both(s)
		}, false},
		"the chosen lock is gone": {func(s *testScreen) {
			s.press("up")
			s.laterShows(deadBilling())
		}, true},
		"the user has cancelled its release": {func(s *testScreen) {
			s.press("X", "esc")
			s.laterShows(deadBilling())
		}, true},
		"the user has released it": {func(s *testScreen) {
			s.source.result = inspect.Result{Outcome: inspect.OutReleased, Freed: true}
			s.press("X")
			s.confirm(s.confirmationWord())
			s.mustHaveReleased(tokenA)
			s.press("esc")
			s.laterShows(deadBilling())
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScreen(t, 120, 36, plain, Config{})
			s.laterShows(deadReport())
			s.mustShow("web-1", "press X")
			c.after(s)
			s.press("X")
			if c.notices {
				s.mustShow(cursorMoved, checkedLock)
				s.press("X")
			}
			s.mustShow("Force-release")
			s.mustNotShow(cursorMoved)
		})
	}
}

func TestAGrowingLeakNeedsNoCursorNotice(t *testing.T) {
	t.Parallel()
	leak := func(size int) inspect.Snapshot {
		snap := shop(1000, 0)
		for _, l := range snap.Locks[1 : 1+size] {
			l.Expiry.At = t0.Add(time.Hour)
			l.Findings = []inspect.Finding{{ID: "leaked", Severity: inspect.Low}}
		}
		snap.Locks[1].Findings = []inspect.Finding{{ID: "leak", Severity: inspect.Medium}}
		return snap
	}
	for _, keys := range [][]string{nil, {"enter"}, {"enter", "esc"}} {
		s := foldedScreen(t, 120, 36, Config{}, leak(5))
		s.load(leak(20))
		s.press(keys...)
		s.press("X")
		s.mustShow("Force-release")
		s.mustNotShow(cursorMoved)
	}

	s := foldedScreen(t, 120, 36, Config{}, leak(20))
	s.laterShows(deadBilling())
	s.press("X")
	s.mustShow("earlier   the leak of lock:order:*")
}

func TestTheCursorNoticeTellsDeploymentsApart(t *testing.T) {
	t.Parallel()
	s, f := showing(t, 120, 36, withHealthyLock(1), withHealthyLock(1))
	s.loadInto(f.apps[1], withHealthyLock(1, deadReport()))
	s.loadInto(f.apps[0], withHealthyLock(1, deadReport()))
	s.press("X")
	s.mustShow("selected  lock:report in d0", "earlier   lock:report in d1")
	s.loadInto(f.apps[0], withHealthyLock(1))
	s.mustShow("selected  lock:report in d0")
	s.press("X")
	s.mustShow("selected  lock:report in d1")
}

// X opens the dialog at once exactly if the panel has advised on no other lock since the user's last choice.
func TestXActsAtOnceOnlyOnTheLockThatWasAdvisedOn(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(uint64(seedtest.Seed(t)), 1))
	for range 60 {
		s := newScreen(t, 80, 24, plain, Config{})
		advised := make(map[string]bool)
		var story []string
		for step := range 1 + r.IntN(6) {
			if step > 0 && r.IntN(3) == 0 {
				key := []string{"up", "down", "n"}[r.IntN(3)]
				s.press(key)
				story = append(story, key)
				clear(advised)
			} else {
				var locks []*inspect.Lock
				for _, n := range r.Perm(3)[:1+r.IntN(3)] {
					locks = append(locks, withoutTTL([]string{"lock:audit", uncheckedLock, checkedLock}[n], "web-1:71"))
					story = append(story, locks[len(locks)-1].ID.Key)
				}
				s.laterShows(locks...)
				story = append(story, "shown")
			}
			if strings.Contains(s.view(), "press X") {
				advised[s.app.subject().ID.Key] = true
			}
		}
		delete(advised, s.app.subject().ID.Key)
		s.press("X")
		if s.app.asking() != (len(advised) == 0) {
			t.Fatalf("after %q, with advice on %v:\n%s", story, advised, s.view())
		}
		for key := range advised {
			s.mustShow("earlier   " + key)
		}
	}
}
