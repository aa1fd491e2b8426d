package harness

import (
	"context"
	"io"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/democmd"
	"dlock/ui/cli/internal/livecmd"
	"dlock/ui/tui"
)

// Program is one run of the command line, whose parts a test may replace.
type Program struct {
	*cmdutil.Factory
	demo   democmd.Starter
	RunTUI livecmd.Runner
}

// NewProgram returns the real program on these streams.
func NewProgram(env []string, stdin io.Reader, stdout, stderr io.Writer) *Program {
	return &Program{cmdutil.NewFactory(env, stdin, stdout, stderr), democmd.Start, tui.Run}
}

// Main runs a command line and returns its exit code.
func (p *Program) Main(ctx context.Context, args []string) int {
	return entry.MainWith(ctx, args, p.Factory, p.RunTUI, p.demo)
}
