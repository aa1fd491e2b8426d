package e2e

import (
	"context"
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
)

func TestWatchExplainsALongFirstScan(t *testing.T) {
	t.Parallel()
	fake := &harness.FakeInspector{OnWatch: func(_ context.Context, emit func(inspect.Snapshot)) error {
		s := inspect.Snapshot{At: clitest.Now, Target: inspect.Target{Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}}}
		for _, scan := range []inspect.Progress{
			{Percent: 10}, {Percent: 20, MatchPercent: 100}, {Percent: 60, MatchPercent: 100}, {Passes: 1}, {Passes: 2},
		} {
			s.Scan = scan
			s.Scan.Match = []string{"lock:*"}
			emit(s)
		}
		return nil
	}}
	e := harness.Invocation{Args: []string{"watch", "--node", "redis://" + labtest.FreeAddr(t)}, Fake: fake, OutTTY: true}.Run(t)
	for _, want := range []string{"0 locks found so far", "not reported as", "new locks there", "the first scan is complete"} {
		if strings.Count(e.Err, want) != 1 {
			t.Errorf("want %q once: %s", want, e.Err)
		}
	}
}
