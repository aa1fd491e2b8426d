package releasedialog

import (
	"strings"
	"testing"

	"dlock/ui/tui/internal/tuitest"
)

func TestAWarningNamesItsLocksUnlessItAppliesToAll(t *testing.T) {
	d, _ := listing(t, 3)
	d.items[1].plan.Warnings = append(d.items[1].plan.Warnings, "It was renewed.")
	lines := d.list(drawnOn(120, 36), 100)
	tuitest.LineWith(t, lines, "lock:batch:01: It was renewed.")
	if all := tuitest.LineWith(t, lines, "The holder keeps running"); strings.Contains(all, "lock:batch") {
		t.Error(all)
	}
}
