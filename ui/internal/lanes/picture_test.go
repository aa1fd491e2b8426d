package lanes

import (
	"strings"
	"testing"
	"time"
)

func TestASteadyLegendKeepsOnlyRoutineEntries(t *testing.T) {
	const both = "┣ acquired  ━ held  ┫ released  ▸ still held"
	ended := Hold{Period: between(20, 10), Ending: Released}
	current := Hold{Period: since(10)}
	var steady SteadyLegend
	for i, step := range []struct {
		hold     Hold
		isTraced bool
		want     string
	}{
		{current, false, "┣ acquired  ━ held  ▸ still held"},
		{ended, false, both},
		{Hold{Period: between(20, 10), Ending: Lost}, false, "L lost  " + both},
		{current, false, both},
		{ended, true, "┣ acquired  ━ held  ┫ released"},
	} {
		c := watched(60)
		c.Holds = []Hold{step.hold}
		p := Strips(Chart{Now: now}, []Chart{c}, Options{Width: 76, Span: 30 * time.Second})
		got := strings.TrimSpace(joined(steady.Extend(p, step.isTraced).Legend(76)))
		if got != step.want {
			t.Errorf("step %d: %q, want %q", i, got, step.want)
		}
	}
}

func TestTheLegendDoesNotCallASplitUnobserved(t *testing.T) {
	c := watched(60)
	c.Undecided = "no token has a quorum"
	c.unobserve(since(20))
	legend := joined(c.Draw(Options{Width: 76}).Legend(76))
	if !strings.Contains(legend, "░ no known holder") {
		t.Errorf("legend %q", legend)
	}
}
