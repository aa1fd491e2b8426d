package lockview

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

func TestARowThatSaysHeldHasTheVotesOfAHold(t *testing.T) {
	for _, c := range []struct {
		name, before, now string
		isHot             bool
		want              string
	}{
		{"between two holds", "hhhhh", "fffff", true, "●●●●●5/5"},
		{"after a race", "hhfhh", "fffff", true, "●●○●●4/5"},
		{"a node has failed since", "hhhhh", "ffffu", true, "●●●●✗4/5"},
		{"no hold was seen", "", "fffff", true, ""},
		{"released", "hhhhh", "fffff", false, "○○○○○"},
	} {
		s := tuitest.Fresh(5)
		sc := tuitest.ContextOf(&s, 120, 36)
		sc.Handovers = new(screen.Handovers)
		if c.before != "" {
			sc.Handovers.Note(tuitest.Refs(tuitest.LockOf("lock:a", c.before, inspect.Held, time.Minute)), s.At)
		}
		l := tuitest.LockOf("lock:a", c.now, inspect.Expired, 0)
		l.Owners = []inspect.Owner{{Token: tuitest.TokenA}}
		if c.isHot {
			l.Findings = []inspect.Finding{{ID: evidence.FindingHot, Severity: inspect.Low}}
		}
		ln := draw.NewLine(30)
		drawVotes(sc, ln, &l, 30)
		got := strings.ReplaceAll(ln.String(), " ", "")
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
		if l.Copies[0].Answer != inspect.AnswerFree {
			t.Errorf("%s: the snapshot has changed", c.name)
		}
	}
}
