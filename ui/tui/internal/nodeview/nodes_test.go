package nodeview

import (
	"slices"
	"testing"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestAgreementOfNodes(t *testing.T) {
	s := inspect.Snapshot{Target: inspect.Target{Topology: inspect.Redlock, Quorum: 2, Nodes: make([]inspect.NodeStatus, 3)},
		Locks: tuitest.Refs(tuitest.LockOf("a", "hhf", inspect.Held, 0), tuitest.LockOf("b", "hho", inspect.Held, 0),
			tuitest.LockOf("c", "hfu", inspect.Partial, 0), tuitest.LockOf("d", "fff", inspect.Expired, 0))}
	want := []agreement{{agree: 3}, {agree: 2}, {differ: 1, missing: 1}}
	if got := compareNodes(&s); !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}
