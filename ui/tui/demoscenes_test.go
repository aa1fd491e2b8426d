package tui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/inspect"
)

// demoLastDown has the last nodes killed, as a scene has.
func demoLastDown(count int) demo.Status {
	s := demoWell()
	for i := len(s.Nodes) - count; i < len(s.Nodes); i++ {
		s.Nodes[i].State = lab.Down
		s.Faults = append(s.Faults, demo.ActiveFault{Name: "kill", Target: s.Nodes[i].Name, Since: secondsAgo(3)})
	}
	return s
}

// sceneStatuses has a status for each scene on five nodes.
func sceneStatuses() []demo.Status {
	return []demo.Status{demoWell(), demoStuck(), demoLastDown(2), demoLastDown(3), demoSale(1), demoSale(2), demoSale(3), demoSale(4)}
}

func TestKeysLeadThroughTheScenes(t *testing.T) {
	scenes := demo.Scenes(demo.DefaultNodes)
	for at, status := range sceneStatuses() {
		wants := map[string]string{"n": "scene " + string(scenes[(at+1)%len(scenes)].Name), "N": ""}
		if at > 0 {
			wants["N"] = "scene " + string(scenes[at-1].Name)
		}
		wants["right"], wants["pgdown"] = wants["n"], wants["n"]
		wants["left"], wants["pgup"] = wants["N"], wants["N"]
		for key, want := range wants {
			s, l := demoScreen(t, 80, 24, status)
			s.press(key)
			if got := strings.Join(l.did, ", "); got != want {
				t.Errorf("in %q, %s does %q, want %q", scenes[at].Name, key, got, want)
			}
		}
	}
}

func TestTheKeysOfAClickerLeaveTheSceneToAnOpenPageOrDialog(t *testing.T) {
	for _, opens := range []string{"?", "F", "s", "/", ":", "2", "3", "4", "5", "down enter", "down X"} {
		s, l := demoScreen(t, 80, 24, demoLastDown(2))
		s.press(strings.Fields(opens)...)
		s.press("right", "pgdown", "left", "pgup")
		if len(l.did) > 0 {
			t.Errorf("after %s, the keys did %q", opens, l.did)
		}
	}
}

func TestTheDemoStillPagesItsTableAndItsHelp(t *testing.T) {
	s, l := demoScreen(t, 80, 24, demoWell())
	s.press("ctrl+d", "ctrl+d")
	down := s.app.locks.Cursor
	s.press("ctrl+u")
	if s.app.locks.Cursor >= down {
		t.Errorf("the cursor went to row %d, and then to %d", down, s.app.locks.Cursor)
	}

	s.press("?")
	s.mustShow("n → pgdn", "N ← pgup")
	s.press("pgdown")
	s.mustNotShow("n → pgdn")
	if len(l.did) > 0 {
		t.Errorf("the keys did %q", l.did)
	}
}

func TestEscNeverLeavesAScene(t *testing.T) {
	for at, status := range sceneStatuses() {
		for _, opens := range []string{"", "1", "5", "F", "down enter"} {
			s, l := demoScreen(t, 80, 24, status)
			s.press(strings.Fields(opens + " esc esc esc esc")...)
			s.mustNotShow("esc demo")
			if len(l.did) > 0 {
				t.Errorf("in scene %d, esc after %q did %q", at+1, opens, l.did)
			}
		}
	}
}

// A snapshot lists any part of the locks, since an idle lock is on no node, and a waiter's attempt is brief.
func TestTheFirstScenesHaveARowForEachLockWhateverTheNodesStore(t *testing.T) {
	for at, status := range sceneStatuses()[:4] {
		s, _ := demoScreen(t, 120, 36, status)
		for listed := range 1 << len(status.Locks) {
			snap := snapshotOf(status)
			var locks []*inspect.Lock
			for i, l := range snap.Locks {
				if listed&(1<<i) != 0 {
					locks = append(locks, l)
				}
			}
			s.now = s.now.Add(10 * time.Second)
			snap.At = s.now
			snap.Locks = locks
			s.load(snap)
			if len(s.app.locks.Rows) != len(status.Locks) {
				t.Fatalf("scene %d with the locks %06b:\n%s", at+1, listed, s.view())
			}
			if at == 3 {
				s.mustNotShow("FREE")
			}
		}
	}
}

func TestALockThatNoNodeStoresHasDetails(t *testing.T) {
	for want, status := range map[string]demo.Status{"FREE": demoWell(), "UNKNOWN": demoLastDown(3)} {
		s, _ := demoScreen(t, 120, 36, status)
		snap := snapshotOf(status)
		snap.At = s.now.Add(time.Hour)
		snap.Locks = nil
		s.load(snap)
		s.mustShow(want + " ")
		s.mustNotShow("EXPIRED")
		for _, key := range []string{"down", "enter"} {
			s.press(key)
			s.mustShow("lock:billing:invoice:run")
			found := invalidValue.FindString(timeAxis.ReplaceAllString(s.view(), ""))
			if found != "" {
				t.Errorf("%q in\n%s", found, s.view())
			}
		}
	}
}

func TestWaitersStandInOnePlace(t *testing.T) {
	partitioned := demoWell()
	for _, node := range []string{"n1", "n2", "n3"} {
		partitioned.Faults = append(partitioned.Faults, demo.ActiveFault{Name: "cut", Target: node, Since: secondsAgo(3)})
	}
	for name, c := range map[string]struct {
		status  demo.Status
		inLanes bool
	}{
		"healthy":        {demoWell(), false},
		"two nodes down": {demoLastDown(2), false},
		"quorum lost":    {demoLastDown(3), true},
		"partitioned":    {partitioned, true},
		"no queues":      {demoWith(func(s *demo.Status) { s.Mode = demo.Naive }), true},
	} {
		for _, size := range [][2]int{{80, 24}, {100, 30}, {120, 36}} {
			t.Run(fmt.Sprint(name, size), func(t *testing.T) {
				s, _ := demoScreen(t, size[0], size[1], c.status)
				s.load(snapshotOf(c.status))
				if !c.inLanes {
					s.mustShow("▮▮▮", "4 clients waiting")
					s.mustNotShow("w3 w8 w6", "  waiting")
					return
				}
				s.mustShow("  w3 w8 w6", "  w7")
				s.mustNotShow("▮", "clients waiting")
				if !strings.HasSuffix(strings.Trim(s.lineWith(mailLock), " │"), " ?") {
					t.Errorf("WAITERS has no question mark:\n%s", s.view())
				}
			})
		}
	}
}

func TestEachSceneSaysWhatToWatchAndHasOneTip(t *testing.T) {
	var all strings.Builder
	for _, status := range sceneStatuses() {
		for _, size := range [][2]int{{80, 24}, {100, 24}, {100, 30}, {120, 36}} {
			s, _ := demoScreen(t, size[0], size[1], status)
			s.tick()
			s.mustShow(" of 8: watch ")
			if strings.Count(s.view(), "press n") != 1 {
				t.Errorf("not one tip:\n%s", s.view())
			}
			for _, line := range s.lines() {
				isOfScene := strings.Contains(line, "Scene ") || strings.Contains(line, "press n")
				if isOfScene && size[0] == 80 {
					all.WriteString(strings.TrimSpace(line) + "\n")
				}
			}
		}
	}
	golden.RequireEqual(t, all.String())
}

func TestAHealedSceneKeepsItsPlace(t *testing.T) {
	for at, want := range map[int]string{1: "scene two nodes down", 2: "scene quorum lost", 3: "scene no lock"} {
		s, l := demoScreen(t, 80, 24, sceneStatuses()[at])
		s.showDemo(l, demoWell())
		s.mustNotShow("Scene ")
		s.press("n")
		if got := strings.Join(l.did, ", "); got != want {
			t.Errorf("n does %q, want %q", got, want)
		}
	}
}

func TestLeavingTheSalesReturnsToTheFirstScene(t *testing.T) {
	s, l := demoScreen(t, 80, 24, demoSale(2))
	s.showDemo(l, demoWell())
	s.mustShow("Scene 1 of 8", "press n  to get a lock stuck")
	s.press("N")
	s.mustShow("this is the first scene")
}

func TestTheUsersOwnFaultsEndTheScene(t *testing.T) {
	s, l := demoScreen(t, 80, 24, demoKilled(1))
	s.mustShow("press H  to heal all faults", "n next scene")
	s.mustNotShow("Scene ", "press n")
	s.press("N")
	if got := strings.Join(l.did, ", "); got != "scene contention" {
		t.Errorf("N does %q", got)
	}
}

func TestKeysPressedDuringAChangeLeadToOneScene(t *testing.T) {
	s, l := demoScreen(t, 80, 24, demoWell())
	first := s.app.keys.named("next-scene").press(s.app)
	s.mustShow("Setting up scene 2 of 8: stuck lock.")
	s.press("n", "n", "n", "N")
	s.run(first)
	if got := strings.Join(l.did, ", "); got != "scene stuck lock, scene quorum lost" {
		t.Errorf("the keys did %q", got)
	}
}

func TestNoHintOfTheDemoNamesItsKeysForTheNextProblem(t *testing.T) {
	s, _ := demoScreen(t, 120, 100, demoWell())
	s.press("?")
	s.mustShow(":next-trouble next problem", ":previous-trouble previous problem")
	s.press("esc")
	for _, name := range []string{"next-trouble", "previous-trouble"} {
		s.app.runLine(name)
		s.mustNotShow("press N", "press n to")
	}
}
