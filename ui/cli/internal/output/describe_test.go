package output

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/cli/internal/clitest"
)

func TestVotesAndHolderAreDescribedOnce(t *testing.T) {
	l := clitest.Lock("lock:a", clitest.ExpiresIn(time.Minute), "web-1", "web-1", "web-1", "", "")
	l.Flags = []inspect.Flag{inspect.Degraded}
	l.Findings = []inspect.Finding{{
		ID: evidence.FindingDegraded, Severity: inspect.Medium, Text: "Only 3 of 5 nodes.", Advice: "Do not restart.",
	}}
	s := clitest.Snapshot(5, []inspect.Lock{l})
	ofNodes := inspect.Finding{ID: evidence.FindingBareQuorum, Severity: inspect.Medium, Text: "1 lock has 3 of 5."}

	counts := map[string]int{"3 of 5": 1, "3/5": 0, "  token  ": 0, "  holder    web-1\n": 1, "Do not restart.": 1}
	for _, width := range []int{0, 80} {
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

func TestAPipeGetsTheSameDescriptionUnwrapped(t *testing.T) {
	s := clitest.Snapshot(1, []inspect.Lock{clitest.Lock("lock:a", clitest.ExpiresIn(time.Minute), "web-1")})
	s.Interval = time.Second
	s.Groups = inspect.Groups{{Pattern: "lock:a", P50: 2 * time.Second, Endings: inspect.Endings{Released: 241}}}
	sentence := strings.Repeat("a long finding ", 8) + "ends."
	finding := inspect.Finding{ID: "no-persistence", Severity: inspect.Medium, Text: sentence}

	for _, width := range []int{0, 80} {
		pg := Page{Options: Options{Width: width}}
		pg.Describe(&s, s.Locks[0])
		pg.NodeFindings([]inspect.NodeFinding{{Finding: finding}})
		isPiped := width == 0
		for part, want := range map[string]bool{
			"0 of 241 observed holds expired":    false,
			"library   unknown":                  false,
			"MEDIUM no-persistence: " + sentence: isPiped,
			"usually   about 2s":                 true,
			"a long\n  finding":                  !isPiped,
		} {
			if strings.Contains(pg.String(), part) != want {
				t.Errorf("at width %d, want %q to be shown: %t\n%s", width, part, want, pg.String())
			}
		}
	}
}

func TestALockHasOneUsualHoldTime(t *testing.T) {
	l := clitest.Lock("lock:a", clitest.ExpiresIn(time.Minute), "web-1")
	l.Stats = &inspect.Stats{Holds: 3, Longest: 8400 * time.Millisecond}
	l.Findings = []inspect.Finding{{ID: evidence.FindingHeldLong, Severity: inspect.Low, Text: "4.9s on average"}}
	s := clitest.Snapshot(1, []inspect.Lock{l})
	timed := inspect.Groups{{Pattern: "lock:a", P50: 2 * time.Second, Endings: inspect.Endings{Released: 6}}}

	for _, s.Groups = range []inspect.Groups{nil, timed} {
		pg := Page{Options: Options{Width: 80}}
		pg.Describe(&s, s.Locks[0])
		hasGroup := s.Groups != nil
		for part, want := range map[string]bool{
			"held-long": true, "usually   about 2s": hasGroup, "on average": !hasGroup, "8.4s max": !hasGroup,
		} {
			if strings.Contains(pg.String(), part) != want {
				t.Errorf("want %q to be shown: %t\n%s", part, want, pg.String())
			}
		}
	}
}
