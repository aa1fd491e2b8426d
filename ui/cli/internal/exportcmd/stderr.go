package exportcmd

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
)

// maxQueuedLines bounds the memory that a blocked stderr takes.
const maxQueuedLines = 256

var errStderrBlocked = errors.New("standard error is blocked")

// queuedWriter never blocks, since the polls write to stderr, and that may be a pipe that is not being read.
type queuedWriter struct {
	to     io.Writer
	queued atomic.Int32

	mu    sync.Mutex
	lines output.Queue
}

// queueStderr gives all deployments a queuedWriter. restore waits briefly for the last lines.
func queueStderr(ctx context.Context, f *cmdutil.Factory) (restore func()) {
	direct := f.Deployments()[0].Stderr // they all share one
	w := &queuedWriter{to: direct}
	use := func(stderr io.Writer) {
		for _, d := range f.Deployments() {
			d.Stderr = stderr
		}
	}
	use(w)
	return func() {
		w.flush(ctx)
		use(direct)
	}
}

// Write fails only if too many lines are waiting.
func (w *queuedWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.queued.Load() >= maxQueuedLines {
		return 0, errStderrBlocked
	}
	line := bytes.Clone(b)
	w.queued.Add(1)
	w.lines.Add(func() {
		_, _ = w.to.Write(line) // there is nowhere else to say that this failed
		w.queued.Add(-1)
	})
	return len(b), nil
}

func (w *queuedWriter) flush(ctx context.Context) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lines.Flush(ctx, true)
}
