package tui

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/tui/internal/fn"
)

// together puts screens on the first of them, as the deployments d0, d1, ….
func together(all ...*testScreen) (*testScreen, *fleet) {
	s := all[0]
	for i, one := range all {
		one.app.conf.Deployment, one.app.backend.now = fmt.Sprint("d", i), func() time.Time { return s.now }
		if one.now.After(s.now) {
			s.now = one.now
		}
	}
	f := newFleet(fn.Map(all, func(one *testScreen) *App { return one.app }))
	s.resize(s.app.w, s.app.h)
	return s, f
}

func showing(t *testing.T, w, h int, snaps ...inspect.Snapshot) (*testScreen, *fleet) {
	return together(fn.Map(snaps, func(snap inspect.Snapshot) *testScreen {
		s := newScreen(t, w, h, plain, Config{})
		s.load(snap)
		return s
	})...)
}

func (s *testScreen) loadInto(a *App, snap inspect.Snapshot) {
	s.send(a.backend.address(timed{snapshotArrivedMsg{snap}, s.now}))
}

func TestFleetReleasesAndUndoesInTheRowsDeployment(t *testing.T) {
	t.Parallel()
	const key = "lock:job" // with the same token everywhere
	s0, m0, audit0 := onServer(t, key)
	s1, m1, audit1 := onServer(t, key)
	s2, m2, audit2 := onServer(t, key)
	s0.app.conf.ReadOnly = "read_only"
	s, _ := together(s0, s1, s2)
	want := func(state string) {
		t.Helper()
		if got := fmt.Sprint(m0.Exists(key), m1.Exists(key), m2.Exists(key), len(*audit0), len(*audit1), len(*audit2)); got != state {
			t.Fatalf("keys and audit lines are %s, want %s\n%s", got, state, s.view())
		}
	}
	s.press("L", "g", "X")
	s.mustShow("release is disabled in d0")
	s.press("j", "X")
	s.mustShow("d1: Force-release")
	s.confirm("job")
	want("true false true 0 1 0")
	s.now = s.now.Add(noticeTime)
	s.press("esc", "j")
	s.mustShow("released lock:job in d1")
	s.press("u", "y", "esc")
	want("true true true 0 2 0")

	s.press("G", "m", "g", "X") // marks count, wherever the cursor is
	s.mustShow("d2: Force-release")
	s.press("esc", "M", "M")
	s.mustShow("3 MARKED")
	s.press("esc")
	s.mustNotShow("MARKED")
}

func TestFleetListsAsOneDeploymentWould(t *testing.T) {
	for _, keys := range [][]string{{}, {"L"}, {"L", "L"}, {"W"}, {"j", "j", "T"}, {"O"}, {"w"}, {"/", "o", "r", "enter"}} {
		parts := []inspect.Snapshot{incident(), incident(), incident()}
		for i := range parts {
			n := 0
			parts[i].Locks = slices.DeleteFunc(parts[i].Locks, func(*inspect.Lock) bool { n++; return n%3 != i })
		}
		s, _ := showing(t, 80, 24, parts...)
		one := newScreen(t, 80, 24, plain, Config{})
		one.load(incident())
		s.press(keys...)
		one.press(keys...)
		for _, key := range append(slices.Repeat([]string{"j"}, 15), "N", "g", "n", "G", "k") {
			if got, want := s.app.subject(), one.app.subject(); got.ID != want.ID {
				t.Fatalf("after %v the cursor is on %v, want %v", keys, got.ID, want.ID)
			}
			s.press(key)
			one.press(key)
		}
	}
}

func TestFleetKeepsTheChosenRow(t *testing.T) {
	s, f := showing(t, 120, 36, nothing(), incident())
	s.press("j", "j")
	chosen := s.app.subject().ID
	s.loadInto(f.apps[0], incident())
	if f.cursor != 2 {
		t.Errorf("the row has moved to %d under a resting hand", f.cursor)
	}
	s.press("6", "3", "2", "tab", "1", "enter", "esc")
	if s.app != f.apps[1] || s.app.subject().ID != chosen || f.cursor != 5 {
		t.Errorf("the cursor is in row %d, on %v of %s", f.cursor, s.app.subject().ID, s.app.name())
	}
}

func TestFleetTellsOfADeploymentThatIsDown(t *testing.T) {
	s, f := showing(t, 120, 36, nothing(), unreached())
	s.mustShow("d0: None.", "d1: Locks unknown")
	s.loadInto(f.apps[0], incident())
	s.press("2")
	if s.app != f.apps[1] {
		t.Error("2 does not lead to the nodes that are down")
	}
	s.press("1", "tab")
	s.mustNotShow("DEPLOYMENT")
	s.press("tab", "tab")
	s.mustShow("DEPLOYMENT", "d1   NO QUORUM")
}

func TestFleetCountsAndUndoesTheMutesOfAllDeployments(t *testing.T) {
	saved := [][]string{nil, {"lock:a:*"}, {"lock:a:*", "lock:b:*"}}
	var screens []*testScreen
	for i := range saved {
		one := newScreen(t, 120, 36, plain, Config{Muted: saved[i], SaveMuted: func(globs []string) error { saved[i] = globs; return nil }})
		one.load(incident())
		screens = append(screens, one)
	}
	s, _ := together(screens...)
	s.mustShow("3 groups muted")
	s.typeLine("unmute lock:a:*")
	s.mustShow("unmuted 2 groups", "1 group muted")
	if got := fmt.Sprint(saved); got != "[[] [] [lock:b:*]]" {
		t.Errorf("saved %s", got)
	}
}

func TestFleetUnderAnyKeys(t *testing.T) {
	t.Parallel()
	keys := strings.Fields("j j j k G g pgdown n N tab shift+tab enter enter esc esc esc 1 1 2 3 5 6 7 e m M X u w L S z Z h f R a r / ? ] y")
	snaps := []func() inspect.Snapshot{incident, kinds, nothing, unreached, cluster}
	for seed, size := range [][2]int{{60, 16}, {80, 24}, {100, 24}, {120, 36}, {170, 45}} {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		s, f := together(fn.Map(snaps, func(func() inspect.Snapshot) *testScreen { return newScreen(t, size[0], size[1], plain, Config{}) })...)
		for step := range labtest.QuickSize(50, 250) {
			if r.IntN(4) == 0 {
				s.loadInto(f.apps[r.IntN(len(f.apps))], snaps[r.IntN(len(snaps))]())
			} else {
				s.press(keys[r.IntN(len(keys))])
			}
			lines := s.lines()
			if len(lines) != size[1] || slices.ContainsFunc(lines, func(l string) bool { return ansi.StringWidth(l) != size[0] }) {
				t.Fatalf("step %d: the screen is not %v:\n%s", step, size, s.view())
			}
			if fn.Find(f.apps, func(a *App) bool { return a != f.focus && (a.dialog.Open() || a.typing()) }) != nil {
				t.Fatalf("step %d at %v: a dialog or a field is open out of sight", step, size)
			}
			if l := s.app.subject(); f.joint() && l != nil && f.apps[f.rows[f.cursor].Deployment].locks.LockAt(f.rows[f.cursor].Row) != l {
				t.Fatalf("step %d at %v: keys are about another lock than the cursor shows", step, size)
			}
			if step%25 == 0 && s.app.asText()(io.Discard) != nil {
				t.Fatal("the view cannot be saved")
			}
		}
	}
}
