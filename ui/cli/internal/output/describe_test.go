package output

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/cli/internal/clitest"
)

func TestATerminalGetsVotesAndHolderOnce(t *testing.T) {
	l := clitest.Lock("lock:a", clitest.ExpiresIn(time.Minute), "web-1", "web-1", "web-1", "", "")
	l.Flags = []inspect.Flag{inspect.Degraded}
	l.Findings = []inspect.Finding{{
		ID: evidence.FindingDegraded, Severity: inspect.Medium, Text: "Only 3 of 5 nodes.", Advice: "Do not restart.",
	}}
	s := clitest.Snapshot(5, []inspect.Lock{l})
	ofNodes := inspect.Finding{ID: evidence.FindingBareQuorum, Severity: inspect.Medium, Text: "1 lock has 3 of 5."}

	const piped = 0
	for width, counts := range map[int]map[string]int{
		80:    {"3 of 5": 1, "3/5": 0, "  token  ": 0, "  holder    web-1": 1, "Do not restart.": 1},
		piped: {"3 of 5": 4, "3/5": 1, "  token  ": 1, "  holder    web-1": 1, "Do not restart.": 1},
	} {
		pg := Page{Options: Options{Width: width}}
		pg.Describe(&s, s.Locks[0])
		pg.OtherNodeFindings([]inspect.NodeFinding{{Finding: ofNodes}})
		for part, want := range counts {
			if strings.Count(pg.String(), part) != want {
				t.Errorf("at width %d, want %q %d times in:\n%s", width, part, want, pg.String())
			}
		}
	}
}
