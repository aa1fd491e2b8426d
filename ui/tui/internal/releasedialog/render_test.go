package releasedialog

import (
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestAResultNamesTheServersThatItWasSentTo(t *testing.T) {
	for want, addrs := range map[string][]string{
		"(former:6379, db 0)":    {"former:6379"},
		"(former:6379 +1, db 0)": {"former:6379", "former:6379", "promoted:6379"},
	} {
		d, _ := listing(t, len(addrs))
		d.step = releaseDone
		for i, addr := range addrs {
			d.items[i].stage = stageDone
			d.items[i].result = inspect.Result{
				Outcome: inspect.OutReleased, Nodes: []inspect.NodeOutcome{{Node: "n1", Addr: addr, Outcome: inspect.OutReleased}},
			}
		}
		below := slices.Repeat([]string{strings.Repeat(" ", 120)}, 36)
		tuitest.LineWith(t, d.render(drawnOn(120, 36), below), want)
	}
}

func TestARejectionByAReplicaNamesThePrimary(t *testing.T) {
	replica := inspect.NodeStatus{Name: "n1", Addr: "standby:6379", State: inspect.NodeReplica, Primary: "main:6379"}
	sc := tuitest.ContextOf(&inspect.Snapshot{Target: inspect.Target{Nodes: []inspect.NodeStatus{replica}}}, 120, 36)
	for _, locks := range []int{1, 3} {
		d, _ := listing(t, locks)
		d.step = releaseDone
		for i := range d.items {
			d.items[i].stage = stageDone
			d.items[i].result = inspect.Result{Outcome: inspect.OutRefused}
		}
		below := slices.Repeat([]string{strings.Repeat(" ", 120)}, 36)
		tuitest.LineWith(t, d.render(sc, below), "its primary, main:6379.")
	}
}
