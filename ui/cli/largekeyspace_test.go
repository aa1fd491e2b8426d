package cli

import (
	"context"
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
)

func TestWatchExplainsALongFirstScan(t *testing.T) {
	t.Parallel()
	fake := &fakeInspector{watch: func(_ context.Context, emit func(inspect.Snapshot)) error {
		s := inspect.Snapshot{At: fixedNow, Target: inspect.Target{Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}}}
		for _, scan := range []inspect.Progress{{Percent: 10}, {Percent: 60}, {Passes: 1}, {Passes: 2}} {
			s.Scan = scan
			emit(s)
		}
		return nil
	}}
	e := invocation{args: []string{"watch", "--node", "redis://" + labtest.FreeAddr(t)}, fake: fake, outTTY: true}.run(t)
	for _, want := range []string{"0 locks found so far", "not reported as", "the first scan is complete"} {
		if strings.Count(e.err, want) != 1 {
			t.Errorf("want %q once: %s", want, e.err)
		}
	}
}
