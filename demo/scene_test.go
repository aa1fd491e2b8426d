package demo_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

func TestScenesAreThoseThatTheNodesCanShow(t *testing.T) {
	for nodes, want := range map[int]string{
		1: "",
		2: "quorum lost: 1",
		3: "quorum lost: 2",
		4: "quorum lost: 2",
		5: "two nodes down: 2, quorum lost: 3",
		6: "two nodes down: 2, quorum lost: 3",
		9: "two nodes down: 2, quorum lost: 5",
	} {
		scenes := demo.Scenes(nodes)
		var outages []string
		for _, x := range scenes[2 : len(scenes)-len(demo.Sales)] {
			outages = append(outages, fmt.Sprint(x.Name, ": ", x.Down))
		}
		if got := strings.Join(outages, ", "); got != want {
			t.Errorf("%d nodes show %q, want %q", nodes, got, want)
		}
	}
}

// enterScene checks that the demo is then in this scene, and in no other.
func enterScene(t *testing.T, d *demo.Demo, x demo.Scene) {
	t.Helper()
	if err := d.SetScene(t.Context(), x); err != nil {
		t.Fatalf("%s: %v", x.Name, err)
	}
	s := d.Status()
	for _, other := range demo.Scenes(len(s.Nodes)) {
		if s.Shows(other) != (other == x) {
			t.Fatalf("in %q, Shows(%q) is wrong: %s, %s, %+v", x.Name, other.Name, s.Scenario.Name, s.Mode, s.Faults)
		}
	}
	down := slices.DeleteFunc(s.Nodes, s.Reaches)
	if len(down) != x.Down {
		t.Fatalf("in %q, these nodes are unreachable: %+v", x.Name, down)
	}
}

func TestAnySceneCanFollowAnyOther(t *testing.T) {
	t.Parallel()
	d := run(t, demo.Config{Kind: lab.Embedded, Workers: 2, Paced: true, SingleSale: true})
	scenes := demo.Scenes(demo.DefaultNodes)
	var pairs [][2]demo.Scene
	for _, from := range scenes {
		for _, to := range scenes {
			pairs = append(pairs, [2]demo.Scene{from, to})
		}
	}
	for _, pair := range labtest.Sample(3, pairs) {
		enterScene(t, d, pair[0])
		enterScene(t, d, pair[1])
	}
}

func TestASceneReplacesWhatTheUserHasChosen(t *testing.T) {
	t.Parallel()
	// A stuck lock's usual TTL of one hour would be rejected.
	d := run(t, demo.Config{Kind: lab.Embedded, Scenario: "wallet", Mode: demo.Single, Workers: 2, TTL: 2 * time.Hour})
	for _, x := range demo.Scenes(demo.DefaultNodes)[:4] {
		for _, fault := range [][2]string{{"kill", "n1"}, {"cut", "n2"}, {"slow", "n5"}, {"stop", demo.Holder}} {
			if err := d.Inject(t.Context(), fault[0], fault[1], 0); err != nil {
				t.Fatal(err)
			}
		}
		enterScene(t, d, x)
	}
}

// With a quarantine the scenes must restart no node, which could not vote for a long time.
func TestTheScenesLeadToASaleThatSells(t *testing.T) {
	t.Parallel()
	for _, quarantine := range []bool{false, true} {
		t.Run(fmt.Sprint("quarantine ", quarantine), func(t *testing.T) {
			t.Parallel()
			onEachKind(t, func(t *testing.T, kind lab.Kind) {
				if kind == lab.Process {
					needServer(t)
				}
				d := run(t, demo.Config{Kind: kind, Workers: 3, TTL: 2 * time.Second, Quarantine: quarantine})
				for _, x := range demo.Scenes(demo.DefaultNodes)[:4] {
					enterScene(t, d, x)
					if x.Name == demo.SceneStuck {
						until(t, d, "a stuck lock", func(s demo.Status) bool { return s.Stuck.Held() })
					}
				}
				hasKilled := slices.ContainsFunc(d.Status().Nodes, func(n lab.Status) bool { return n.State == lab.Down })
				if hasKilled == quarantine {
					t.Errorf("the nodes are %+v", d.Status().Nodes)
				}
				enterScene(t, d, demo.Sales[1])
				until(t, d, "a sold phone", func(s demo.Status) bool { return s.Sale.Sold > 0 })
			})
		})
	}
}

// The next scene keeps the faults, so only the change of scene can end these waits.
func TestASceneEndsTheWaitsOfTheOneBefore(t *testing.T) {
	t.Parallel()
	scenes := demo.Scenes(demo.DefaultNodes)
	for _, x := range []demo.Scene{scenes[1], scenes[3]} {
		d := run(t, demo.Config{Kind: lab.Embedded, Workers: 3, Resources: 1, TTL: 2 * time.Second})
		enterScene(t, d, x)
		canWork := func(w demo.Worker) bool { return w.State != demo.Waiting && w.State != demo.Crashed }
		before := until(t, d, "all workers to be blocked", func(s demo.Status) bool {
			isBlocked := x.Name != demo.SceneStuck || s.Stuck.Held()
			return isBlocked && !slices.ContainsFunc(s.Workers, canWork)
		})

		enterScene(t, d, x)
		after := until(t, d, "new waits", func(s demo.Status) bool {
			for i, w := range before.Workers {
				if w.State == demo.Waiting && s.Workers[i].Since.Equal(w.Since) {
					return false
				}
			}
			return true
		})
		if after.Table[0].GaveUp > 0 || after.Table[0].Failed > before.Table[0].Failed {
			t.Errorf("in %q, the ended waits count as failures: %+v", x.Name, after.Table[0])
		}
	}
}
