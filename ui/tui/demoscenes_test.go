package tui

import (
	"strings"
	"testing"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo"
	"dlock/demo/lab"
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

func TestTwoKeysLeadThroughTheScenes(t *testing.T) {
	scenes := demo.Scenes(demo.DefaultNodes)
	for at, status := range sceneStatuses() {
		wants := map[string]string{"n": "scene " + string(scenes[(at+1)%len(scenes)].Name), "N": ""}
		if at > 0 {
			wants["N"] = "scene " + string(scenes[at-1].Name)
		}
		for key, want := range wants {
			s, l := demoScreen(t, 80, 24, status)
			s.press(key)
			if got := strings.Join(l.did, ", "); got != want {
				t.Errorf("in %q, %s does %q, want %q", scenes[at].Name, key, got, want)
			}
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
