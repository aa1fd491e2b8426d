package lockcmd

import (
	"fmt"
	"strconv"
	"strings"

	"dlock/ui/cli/internal/procgroup"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// namedProcesses is how many processes a message names.
const namedProcesses = 4

// waitingLine says why dlock keeps running after its command has exited.
func waitingLine(resource string, background []procgroup.Process) string {
	advice := "--stop-background would terminate that work instead"
	if !procgroup.Supported {
		advice = "--stop-background would leave that work running without the lock"
	}
	return fmt.Sprintf("the command has exited, but the lock on %s is kept while its background work runs%s; %s",
		text.Argument(resource), listProcesses(background), advice)
}

// daemonLine names what dlock neither waits for nor stops.
func daemonLine(resource string, daemons []procgroup.Process) string {
	return fmt.Sprintf("the lock on %s is not kept for %s that the command left running%s",
		text.Argument(resource), words.Verb(len(daemons), "a daemon", "the daemons"), listProcesses(daemons))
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
