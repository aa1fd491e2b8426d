package cli

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/democmd"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/livecmd"
	"dlock/ui/cli/internal/procgroup"
	"dlock/ui/internal/option"
	"dlock/ui/tui"
)

// Main runs the command line and returns the exit code. The arguments come
// without the program's name; env has entries of the form NAME=value. Standard
// output gets data only, standard error one sentence when something is wrong.
// An interrupt, SIGTERM or SIGHUP (a dropped connection) ends the command as
// the end of ctx does. After Ctrl-C, run ends the process by SIGINT, as shells expect.
func Main(ctx context.Context, args, env []string, stdin io.Reader, stdout, stderr io.Writer) int {
	p := newProgram(env, stdin, stdout, stderr)
	code := p.main(ctx, args)
	if code == exit.Interrupted {
		procgroup.ExitByInterrupt(p.Interrupted)
	}
	return code
}

// MainWith is the part of [Main] that catches no signals, so that the commands' tests can run it in
// a synctest bubble, with another Factory, live view and demo.
func MainWith(ctx context.Context, args []string, f *cmdutil.Factory, view livecmd.Runner, demo democmd.Starter) int {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p := &program{f, demo, view}
	err := p.run(ctx, args)
	p.Close(err)
	return p.Report(ctx, err)
}

// program is one run of the command line. Tests replace the demo, the live view and parts of the Factory.
type program struct {
	*cmdutil.Factory
	demo   democmd.Starter
	runTUI livecmd.Runner
}

func newProgram(env []string, stdin io.Reader, stdout, stderr io.Writer) *program {
	return &program{cmdutil.NewFactory(env, stdin, stdout, stderr), democmd.Start, tui.Run}
}

func (p *program) main(ctx context.Context, args []string) int {
	// With the signal caught, a write to a closed pipe is an error that we
	// see rather than our death in the middle of releasing several locks.
	pipes := make(chan os.Signal, 1)
	signal.Notify(pipes, syscall.SIGPIPE)
	defer signal.Stop(pipes)

	// When a terminal goes, both the shell and the kernel send SIGHUP. The second
	// must not count as a second interrupt, or the command could not save its result.
	hangups := make(chan os.Signal, 1)
	procgroup.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)

	ctx, stop := procgroup.NotifyContext(ctx)
	defer stop()
	release := procgroup.AllowSecondInterrupt(ctx, stop)
	defer release()

	return MainWith(ctx, args, p.Factory, p.runTUI, p.demo)
}

func (p *program) run(ctx context.Context, args []string) error {
	p.Context = ctx
	args = p.fromWindowsShell(args)
	root := p.root()
	args = addressesAsNodes(root, args)
	untranslated := args
	// The shell's question for completions is a command that cobra adds only
	// when it runs.
	completing := len(args) > 0 && (args[0] == cobra.ShellCompRequestCmd || args[0] == cobra.ShellCompNoDescRequestCmd)
	hasBareH := false
	if completing {
		option.Complete(root)
	} else {
		line, err := splitCommandLine(root, args)
		if err != nil {
			return err
		}
		hasBareH = line.bareH
		args, err = line.translateOptions(args, p.Env)
		if err != nil {
			return err
		}
	}
	// Without arguments of its own cobra reads those of the process.
	root.SetArgs(append([]string{}, args...))
	if _, _, err := root.Find(args); err != nil && !completing {
		return cmdutil.ExplainLongDash(unknownCommand(root, err, untranslated), args)
	}
	_, isTerminal := p.Terminal(p.Stdout)
	err := root.ExecuteContext(ctx)
	if err == nil && hasBareH && !isTerminal { // a script would take the help for a result
		return missingHost()
	}
	return cmdutil.ExplainLongDash(err, args)
}
