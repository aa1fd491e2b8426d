package releasecmd

import (
	"strings"
	"testing"

	"dlock/inspect"
)

func TestNoFailoverIsAdvisedForAMigratingSlot(t *testing.T) {
	for reply, want := range map[string]string{
		"connection refused": "retry after a failover",
		"TRYAGAIN Multiple keys request during rehashing of slot": "finish the resharding (dlock doctor says how)",
	} {
		var a attempt
		a.Outcome = inspect.OutNotReached
		a.Before = &inspect.Lock{Copies: []inspect.Copy{{Node: "n1"}}}
		nodes := []inspect.NodeStatus{{Name: "n1", State: inspect.NodeDown, Error: reply}}
		got := nameClusterPrimary(a, inspect.Target{Topology: inspect.Cluster, Nodes: nodes}).Detail
		if !strings.HasSuffix(got, want) {
			t.Errorf("%s: %s", reply, got)
		}
	}
}
