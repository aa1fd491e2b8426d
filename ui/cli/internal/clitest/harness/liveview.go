package harness

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

// SnapshotsOf watches a source until stop is called. until waits for a snapshot that meets a condition.
func SnapshotsOf(t *testing.T, ctx context.Context, source tui.Source) (until func(string, func(inspect.Snapshot) bool), stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	snaps := make(chan inspect.Snapshot, 1)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = source.Watch(ctx, func(s inspect.Snapshot) {
			select {
			case snaps <- s:
			default:
			}
		})
	}()
	until = func(what string, ok func(inspect.Snapshot) bool) {
		t.Helper()
		for limit := time.After(labtest.Patience); ; {
			select {
			case s := <-snaps:
				if ok(s) {
					return
				}
			case <-limit:
				t.Fatalf("never saw: %s", what)
			}
		}
	}
	return until, func() {
		cancel()
		<-done
	}
}

// LiveOn runs dlock top on a site, with a function in place of the screen.
func LiveOn(t *testing.T, s *Site, screen func(context.Context, tui.Config, tui.Source) error, args ...string) {
	t.Helper()
	var errs strings.Builder
	p := NewProgram([]string{"TERM=xterm", "XDG_STATE_HOME=" + s.State}, strings.NewReader(""), io.Discard, &errs)
	p.Terminal = func(any) (int, bool) { return 80, true }
	p.RunTUI = screen
	if code := p.Main(t.Context(), append([]string{"top", "--node", s.URLs[0], "--timeout", "10s", "--interval", "100ms"}, args...)); code != exit.OK {
		t.Fatalf("exit code %d: %s", code, errs.String())
	}
}
