package releasecmd

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/console"
	"dlock/ui/cli/internal/exit"
)

// No signal arrives if the user interrupts ssh without -t, or closes the terminal of a su session. Only the output
// shows that they have gone.

// hangupCheckInterval is how often the output is checked during a wait or a long list.
const hangupCheckInterval = 100 * time.Millisecond

var errHungUp = exit.Errorf(exit.Interrupted, "stopped, since the output was closed")

// whileAttended interrupts a release when standard error hangs up. Standard output is checked only before a pass
// sends anything, so that a pipe into head does not leave a list half released.
func whileAttended(ctx context.Context, f *cmdutil.Factory, release func(context.Context) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop(nil)
	watching.Go(func() {
		tick := time.NewTicker(hangupCheckInterval)
		defer tick.Stop()
		for !hasHungUp(f.Stderr) {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
		stop(errHungUp)
	})

	err := release(ctx)
	if err != nil && errors.Is(context.Cause(ctx), errHungUp) {
		return errHungUp
	}
	return err
}

func hasHungUp(outputs ...io.Writer) bool {
	return slices.ContainsFunc(outputs, func(output io.Writer) bool {
		file, isFile := output.(*os.File)
		return isFile && console.HasHungUp(file)
	})
}
