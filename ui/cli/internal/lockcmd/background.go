package lockcmd

import (
	"fmt"
	"strconv"
	"strings"

	"dlock/ui/cli/internal/procgroup"
	"dlock/ui/internal/text"
)

// namedProcesses is how many processes the waiting line names.
const namedProcesses = 4

// waitingLine says why dlock keeps running after its command has exited.
func waitingLine(resource string, background []procgroup.Process) string {
	return fmt.Sprintf("the command has exited, but the lock on %s is kept while its background work runs%s; "+
		"to skip this wait, use --stop-background", text.Argument(resource), listProcesses(background))
}

// listProcesses is "" if the system shows none.
func listProcesses(processes []procgroup.Process) string {
	if len(processes) == 0 {
		return ""
	}
	var names []string
	for _, p := range processes[:min(len(processes), namedProcesses)] {
		name := "PID " + strconv.Itoa(p.ID)
		if p.Name != "" {
			name = fmt.Sprintf("%s (%s)", text.Clean(p.Name), name)
		}
		names = append(names, name)
	}
	list := ": " + strings.Join(names, ", ")
	if more := len(processes) - len(names); more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return list
}
