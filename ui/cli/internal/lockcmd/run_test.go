package lockcmd

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui/draw"
)

// run ends by itself, not by way of report.
func TestNoNodeWasNamedToRun(t *testing.T) {
	for named, want := range map[string]bool{"": true, "--node=redis://named": false} {
		var stderr strings.Builder
		f := cmdutil.NewFactory(nil, strings.NewReader(""), io.Discard, &stderr)
		flags := pflag.NewFlagSet("dlock", pflag.ContinueOnError)
		f.Settings.Register(flags, f.Env, draw.Themes())
		if err := errors.Join(flags.Parse(strings.Fields(named)), f.Settings.Resolve(false)); err != nil {
			t.Fatal(err)
		}
		f.Settings.Nodes, f.Settings.Timeout = []string{"unix:///no/such/socket"}, time.Second
		err := runLocked(t.Context(), f, runOptions{resource: "job", command: []string{"true"}})
		if code := f.Report(t.Context(), err); code != exit.NoNode || strings.Contains(stderr.String(), "no node was specified") != want ||
			strings.Count(stderr.String(), "\n") != 1 {
			t.Errorf("exit code %d: %q", code, &stderr)
		}
	}
}
