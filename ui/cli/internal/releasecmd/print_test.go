package releasecmd

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
)

func TestLeftoversFollowTheTotal(t *testing.T) {
	released := func(code int, last inspect.Outcome) attempt {
		var a attempt
		a.Outcome, a.ExitCode = inspect.OutReleased, code
		a.Nodes = []inspect.NodeOutcome{{Node: "n1", Outcome: inspect.OutReleased}, {Node: "n2", Outcome: inspect.OutReleased}, {Node: "n3", Outcome: last}}
		return a
	}
	whole, partial := released(exit.OK, inspect.OutReleased), released(exit.Incomplete, inspect.OutNotReached)
	for want, attempts := range map[string][]attempt{
		"": {whole, whole},
		"incomplete: 2 locks may remain on n3; fix the cause and run the command again\n": {partial, whole, partial},
	} {
		var pg output.Page
		var got strings.Builder
		writeLeftovers(&pg, attempts, false)
		if err := pg.Print(&got); err != nil || got.String() != want {
			t.Errorf("%q, %v; want %q", &got, err, want)
		}
	}
}
