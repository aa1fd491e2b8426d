package cli

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// durableNodes are servers that promise to keep their data, with a lock that an exporter has seen.
func durableNodes(t *testing.T, n int) (*lab.Lab, *served) {
	t.Helper()
	l := labtest.Start(t, lab.Config{Kind: lab.Process, Nodes: n, Args: []string{"--appendonly", "yes"}})
	var out strings.Builder
	env := []string{"DLOCK_TIMEOUT=10s", "DLOCK_NODES=" + strings.Join(l.URLs(), " ")}
	if code := Main(t.Context(), []string{"acquire", "job", "--ttl", "1h"}, env, strings.NewReader(""), &out, &out); code != exit.OK {
		t.Fatal(out.String())
	}
	x := exportNodes(t, l.URLs()...)
	for _, node := range l.Nodes() {
		x.await(`dlock_node_locks{node="` + node.Name() + `"} 1`)
	}
	return l, x
}

func restartWatched(t *testing.T, x *served, n *lab.Node, wipe bool) {
	t.Helper()
	if err := n.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := n.Restart(t.Context(), wipe); err != nil {
		t.Fatal(err)
	}
	severity := map[bool]string{false: "medium", true: "high"}[wipe]
	x.await(`dlock_node_findings{addr="` + n.Addr() + `",id="restarted",node="` + n.Name() + `",severity="` + severity + `"} 1`)
}

func TestExportSeesAMajorityInQuarantine(t *testing.T) {
	t.Parallel()
	l, x := durableNodes(t, 3)
	restartWatched(t, x, l.Nodes()[0], false)
	x.await("dlock_nodes_voting 2")
	// The quarantine has an end only once a client has found it.
	if e := (&harness.Site{T: t, URLs: l.URLs(), State: t.TempDir()}).Run("acquire", "other", "--ttl", "1h"); e.Code != exit.OK {
		t.Fatal(e.Err)
	}
	x.await(`dlock_node_quarantine_end_timestamp_seconds{addr=".*",node="n1"} .*`)
	x.want("/readyz", 200)
	if x.has(`dlock_node_findings{.*severity="high"} .*`) {
		t.Error("the restart of one node with its data is an alarm")
	}
	restartWatched(t, x, l.Nodes()[1], false)
	labtest.Eventually(t, "not ready", func() bool {
		code, body := x.get("/readyz")
		return code == 503 && strings.Contains(body, "3 of 3 nodes are reachable, 1 can vote, and 2 are needed")
	})
	x.await(`dlock_node_votes{addr=".*",node="n2"} 0`)
	x.await(`dlock_no_quorum_seconds_total (0\.[0-9]*)?[1-9].*`)
}

func TestExportSeesADurableNodeComeBackEmpty(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		l, x := durableNodes(t, nodes)
		restartWatched(t, x, l.Nodes()[0], true)
	}
}
