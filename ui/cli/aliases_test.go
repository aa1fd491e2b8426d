package cli

import (
	"slices"
	"strings"
	"testing"

	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestListAndNodesWorkLikeLsAndTheVariable(t *testing.T) {
	t.Parallel()
	run := func(line string, env ...string) []string {
		fake := &harness.FakeInspector{Snapshot: picture(3, nil)}
		e := harness.Invocation{Args: strings.Fields(line), Env: env, Fake: fake}.Run(t)
		if e.Code != exit.OK || len(e.Settings.Nodes) != 3 {
			t.Errorf("dlock %s: exit code %d, nodes %q, stderr %q", line, e.Code, e.Settings.Nodes, e.Err)
		}
		return e.Settings.Nodes
	}
	want := run("ls", "DLOCK_NODES=a:7001,b:7002,c:7003")
	for _, line := range []string{
		"list --node a:7001,b:7002,c:7003",
		"ls --nodes a:7001,b:7002,c:7003",
		"--nodes a:7001,b:7002,c:7003 list",
		"--nodes a:7001 b:7002 c:7003 ls",
		"ls --node a:7001 --nodes=b:7002,c:7003",
		"ls demo --match demo --nodes a:7001,b:7002,c:7003",
		"ls --nodes a:7001,b:7002,c:7003 --match=--nodes -- --nodes d:7004",
	} {
		if got := run(line, "DLOCK_NODES=other:6379"); !slices.Equal(got, want) {
			t.Errorf("dlock %s: nodes %q, want %q", line, got, want)
		}
	}
}

func TestTheDemoKeepsItsOwnNodesOption(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"demo --tour --nodes 3": "--nodes cannot be used with --tour",
		"--nodes 3 demo --tour": "--nodes cannot be used with --tour",
		"demo --node a:7001":    "starts its own nodes",
	} {
		e := harness.Invocation{Args: strings.Fields(line)}.Run(t)
		if e.Code != exit.Usage || !strings.Contains(e.Err, want) {
			t.Errorf("dlock %s: exit code %d, stderr %q; want %q", line, e.Code, e.Err, want)
		}
	}
}
