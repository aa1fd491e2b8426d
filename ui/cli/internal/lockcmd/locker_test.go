package lockcmd

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/draw"
)

// The nodes are replaced after the settings were resolved, so the default address is never contacted.
func TestALockNeedsANamedServer(t *testing.T) {
	const token = "--token=6f1c1e1e-0d3c-4c1a-9a57-2f6a2f0c9b11/1796118050123456/web-9:1"
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		newCommand func(*cmdutil.Factory) *cobra.Command
		args       []string
	}{
		{NewCmdRun, []string{"job", "--", self}},
		{NewCmdAcquire, []string{"job"}},
		{NewCmdExtend, []string{"job", token}},
		{NewCmdUnlock, []string{"job", token}},
	} {
		for _, variable := range []string{"OTHER", "DLOCK_NODES", "REDIS_URL"} {
			var stderr strings.Builder
			f := cmdutil.NewFactory([]string{variable + "=redis://127.0.0.1:6379"}, strings.NewReader(""), io.Discard, &stderr)
			command := c.newCommand(f)
			f.Settings.Register(pflag.NewFlagSet("dlock", pflag.ContinueOnError), f.Env, draw.Themes())
			if err := errors.Join(command.ParseFlags(c.args), f.Settings.Resolve(false)); err != nil {
				t.Fatal(err)
			}
			f.Settings.Nodes = []string{"unix:///no/such/socket"}
			f.Settings.ReadOnly = true // ends a command that has a server
			command.SetContext(t.Context())

			code := f.Report(t.Context(), command.RunE(command, command.Flags().Args()))
			message := stderr.String()
			showsCures := strings.Contains(message, "--node redis://") && strings.Contains(message, "set DLOCK_NODES")
			want := exit.Refused
			if variable == "OTHER" {
				want = exit.Usage
			}
			if code != want || showsCures != (want == exit.Usage) {
				t.Errorf("%s with %s: exit code %d: %s", command.Name(), variable, code, message)
			}
		}
	}
}
