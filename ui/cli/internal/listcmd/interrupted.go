package listcmd

import (
	"context"
	"slices"
	"time"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/document"
)

// readAfterInterrupt is enough to read the keys found so far through a slow tunnel. A second Ctrl+C exits at once.
const readAfterInterrupt = 3 * time.Second

// printInterrupted prints the locks that were found before ctx ended, and returns the command's end.
func printInterrupted(ctx context.Context, f *cmdutil.Factory, nul bool, parts ...document.Part) error {
	if !slices.ContainsFunc(parts, func(p document.Part) bool { return len(p.Locks) > 0 }) {
		return ctx.Err() // an empty list would read as "no locks"
	}
	if err := printLocks(f, nul, parts...); err != nil {
		return err
	}
	return interruptedList()
}

func interruptedList() error {
	return exit.Errorf(exit.Interrupted, "interrupted: the list has only the locks found so far")
}
