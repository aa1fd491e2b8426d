package period_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/period"
	"dlock/lockcore/testdata/seedtest"
)

func at(second int) time.Time { return time.Unix(1_800_000_000+int64(second), 0) }

// redlock has a node for each letter: up, down, rejecting dlock, or full.
func redlock(second int, letters []byte) *inspect.Snapshot {
	s := &inspect.Snapshot{At: at(second), Target: inspect.Target{Topology: inspect.Redlock, Quorum: len(letters)/2 + 1}}
	states := map[byte]inspect.NodeState{'u': inspect.NodeUp, 'f': inspect.NodeUp, 'd': inspect.NodeDown, 'r': inspect.NodeDenied}
	for i, letter := range letters {
		name := fmt.Sprint("n", i+1)
		s.Target.Nodes = append(s.Target.Nodes, inspect.NodeStatus{Name: name, State: states[letter], Eviction: "noeviction"})
		if letter == 'f' {
			s.Findings = append(s.Findings, inspect.NodeFinding{ID: evidence.FindingOutOfMemory, Nodes: []string{name}})
		}
	}
	return s
}

// Each second is in exactly one outage of a kind if the kind's condition is true then, and otherwise in none.
func TestOutagesCoverExactlyTheTimesOfTheirConditions(t *testing.T) {
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	count := func(letters []byte, a, b byte) int {
		return len(slices.DeleteFunc(slices.Clone(letters), func(c byte) bool { return c != a && c != b }))
	}
	for range 200 {
		var tracker period.Tracker
		var outages []*period.Outage
		var scene [][]byte
		letters := []byte("uuu")
		for second := range 40 {
			letters = slices.Clone(letters)
			letters[random.IntN(3)] = "uuudrf"[random.IntN(6)]
			scene = append(scene, letters)
			outages = append(outages, tracker.FollowNodes(redlock(second, letters))...)
		}
		outages = append(outages, tracker.EndOutages(at(len(scene)))...)

		for second, letters := range scene {
			var got, want []string
			for _, o := range outages {
				if !o.From.After(at(second)) && o.To.After(at(second)) {
					got = append(got, fmt.Sprint(o.Kind, o.Node.Name, o.Node.State))
				}
			}
			for _, n := range redlock(second, letters).Target.Nodes {
				if n.State != inspect.NodeUp {
					want = append(want, fmt.Sprint(period.NodeOut, n.Name, n.State))
				}
			}
			if count(letters, 'd', 'f') >= 2 {
				want = append(want, fmt.Sprint(period.QuorumLost, "", inspect.NodeState("")))
			}
			if count(letters, 'd', 'r') >= 2 {
				want = append(want, fmt.Sprint(period.QuorumUnreadable, "", inspect.NodeState("")))
			}
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Fatalf("second %d of %s is in %q, want %q", second, scene, got, want)
			}
		}
	}
}

func TestALostQuorumIsOneOutageWhileItsCauseChanges(t *testing.T) {
	var tracker period.Tracker
	var lost []*period.Outage
	for second, letters := range []string{"uuu", "udd", "ddd", "ufd", "uud", "udd", "uuu"} {
		for _, o := range tracker.FollowNodes(redlock(second, []byte(letters))) {
			if o.Kind == period.QuorumLost {
				lost = append(lost, o)
			}
		}
	}
	if len(lost) != 2 {
		t.Fatalf("%d outages", len(lost))
	}
	if lost[0].Period != (period.Period{From: at(1), To: at(4)}) || lost[0].Worst.Granting != 0 || !lost[0].WasReachable {
		t.Errorf("the first is %+v", lost[0])
	}
	if lost[1].WasReachable {
		t.Errorf("the second is %+v", lost[1])
	}
}
