package tui

import (
	"regexp"
	"strings"
	"testing"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
)

func TestAWorkerLooksTheSameEverywhere(t *testing.T) {
	s, _ := demoScreen(t, 80, 24, demoWell())
	s.mustShow("  worker-4", "●●●●●", "w4━━━")

	s = newScreen(t, 80, 24, coloured, Config{Lab: &fakeLab{status: demoWell()}})
	s.tick()
	colours := make(map[string]bool)
	for _, n := range []string{"1", "2", "4", "5", "10"} {
		row := regexp.MustCompile(`(\x1b\[[\d;]+m)worker-` + n + `\b.*?(\x1b\[[\d;]+m)●●●●●`).FindStringSubmatch(s.view())
		if row == nil || row[1] != row[2] || colours[row[1]] {
			t.Fatalf("worker-%s has no colour of its own in name and votes: %q", n, row)
		}
		colours[row[1]] = true
		s.mustShow(row[1] + "w" + n + "━")
	}
}

func TestWithoutAQuorumTheWaitersStandOut(t *testing.T) {
	s := colouredDemo(t, demoKilled(3))
	styled := func(st draw.Style, word text.Safe) string {
		return draw.NewLine(text.Width(word)).Add(st, word).String()
	}
	blocked := styled(s.app.styles.Warn, "worker-7 (1.0s)")
	s.mustShow(blocked)
	missing := styled(s.app.styles.Weak, "✗✗✗")
	if !strings.Contains(s.lineWith("search:reindex"), missing) || strings.Contains(s.lineWith("inventory"), missing) {
		t.Errorf("missing votes must stand out only where a worker waits:\n%s", s.view())
	}
	colouredDemo(t, demoKilled(2)).mustNotShow(blocked)
}
