package lockcmd

import (
	"slices"
	"testing"

	"dlock/ui/cli/internal/procgroup"
)

func TestTheWaitingLineNamesAFewProcesses(t *testing.T) {
	for want, processes := range map[string][]procgroup.Process{
		"":                       nil,
		": rsync (PID 7), PID 8": {{ID: 7, Name: "rsync"}, {ID: 8}},
		": PID 7, PID 7, PID 7, PID 7 and 2 more": slices.Repeat([]procgroup.Process{{ID: 7}}, 6),
	} {
		if got := listProcesses(processes); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
