package tui

import (
	"regexp"
	"testing"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
)

func TestAWorkerLooksTheSameEverywhere(t *testing.T) {
	s := colouredDemo(t, demoWell())
	const colour = `(\x1b\[[\d;]+m)`
	colours := make(map[string]bool)
	for _, n := range []string{"1", "2", "4", "5", "10"} {
		row := regexp.MustCompile(`HELD.*` + colour + `worker-` + n + `\b`).FindStringSubmatch(s.view())
		if row == nil || colours[row[1]] {
			t.Fatalf("worker-%s has no colour of its own: %q", n, row)
		}
		colours[row[1]] = true
		inLane := regexp.MustCompile(regexp.QuoteMeta(row[1]) + `[┣━ ]*w(orker-)?` + n + `\b ?━`)
		if !inLane.MatchString(s.view()) {
			t.Errorf("worker-%s has another colour in the lanes:\n%s", n, s.view())
		}
	}
}

func TestWithoutAQuorumTheWaitersStandOut(t *testing.T) {
	s := colouredDemo(t, demoKilled(3))
	blocked := draw.NewLine(text.Width("waiting ")).Add(s.app.styles.Warn, "waiting ").String()
	s.press("5")
	s.mustShow(blocked)
	s = colouredDemo(t, demoKilled(2))
	s.press("5")
	s.mustNotShow(blocked)
}
