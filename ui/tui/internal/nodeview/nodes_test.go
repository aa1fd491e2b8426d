package nodeview

import (
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestAgreementOfNodes(t *testing.T) {
	s := inspect.Snapshot{Target: inspect.Target{Topology: inspect.Redlock, Quorum: 2, Nodes: make([]inspect.NodeStatus, 3)},
		Locks: tuitest.Refs(tuitest.LockOf("a", "hhf", inspect.Held, 0), tuitest.LockOf("b", "hho", inspect.Held, 0),
			tuitest.LockOf("c", "hfu", inspect.Partial, 0), tuitest.LockOf("d", "fff", inspect.Expired, 0))}
	want := []agreement{{held: 2}, {held: 2}, {differ: 1, missing: 1}}
	if got := compareNodes(&s); !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestEachShardCountsItsOwnHeldLocks(t *testing.T) {
	onThird := tuitest.LockOf("a", "h", inspect.Held, 0)
	onThird.Copies[0].Node = "n3"
	s := tuitest.Fresh(5, onThird, tuitest.LockOf("b", "h", inspect.Held, 0, inspect.Perhaps))
	s.Target.Topology = inspect.Cluster
	want := []agreement{{}, {}, {held: 1}, {}, {}}
	got := compareNodes(&s)
	if !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestOneLineFollowsTheTable(t *testing.T) {
	for _, c := range []struct {
		width, height int
		last          inspect.NodeState
		want          string
	}{
		{80, 24, inspect.NodeUp, "15 commands per refresh"},
		{120, 36, inspect.NodeUp, "15 commands per refresh"},
		{80, 24, inspect.NodeDown, "n5 unreachable"},
	} {
		s := tuitest.Fresh(5)
		s.Complete = true
		s.Target.Nodes[0].Commands = 15
		s.Target.Nodes[4].State = c.last
		sc := tuitest.ContextOf(&s, c.width, c.height)
		var v View
		v.Resize(sc.Layout)
		v.Load(&s, s.At)()()
		lines := slices.DeleteFunc(v.Render(sc), func(l string) bool { return strings.Trim(l, " │╰─╯") == "" })
		headerHasMargin := c.width == 120
		if strings.Contains(lines[0], "quorum 3: tolerates") == headerHasMargin {
			t.Errorf("%+v: the title is %q", c, lines[0])
		}
		below := lines[2+len(s.Target.Nodes):]
		if len(below) != 1 || !strings.Contains(below[0], c.want) {
			t.Errorf("%+v: %q", c, below)
		}
	}
}
