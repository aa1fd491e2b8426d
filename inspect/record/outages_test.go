package record

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestASummaryHasAQuorumThatWasLostToAFullNode(t *testing.T) {
	const up, down = inspect.NodeUp, inspect.NodeDown
	m := newSumming()
	for second, states := range [][2]inspect.NodeState{{up, up}, {down, up}, {down, up}, {up, up}, {down, down}, {up, up}} {
		s := &inspect.Snapshot{At: start.Add(time.Duration(second) * time.Second)}
		s.Target = inspect.Target{Topology: inspect.Redlock, Quorum: 2, Nodes: []inspect.NodeStatus{
			{Name: "n1", State: up, Eviction: "noeviction"}, {Name: "n2", State: states[0]}, {Name: "n3", State: states[1]},
		}}
		s.Findings = []inspect.NodeFinding{{ID: evidence.FindingOutOfMemory, Nodes: []string{"n1"}}}
		m.frame(frameOf(s), second == 0, true)
	}
	m.end()

	lost := m.out.LostQuorums
	if len(lost) != 1 || lost[0].To.Sub(lost[0].From) != 2*time.Second || lost[0].Worst.Granting != 1 || !lost[0].Over {
		t.Errorf("lost: %+v", lost)
	}
	if len(m.out.Shortages) != 1 || len(m.out.Outages) != 3 {
		t.Errorf("shortages: %+v\noutages: %+v", m.out.Shortages, m.out.Outages)
	}
}
