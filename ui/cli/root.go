package cli

import (
	"context"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/democmd"
	"dlock/ui/cli/internal/doctorcmd"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/exportcmd"
	"dlock/ui/cli/internal/listcmd"
	"dlock/ui/cli/internal/livecmd"
	"dlock/ui/cli/internal/lockcmd"
	"dlock/ui/cli/internal/releasecmd"
	"dlock/ui/cli/internal/watchcmd"
	"dlock/ui/cli/internal/whocmd"
	"dlock/ui/cli/internal/whycmd"
	"dlock/ui/internal/draw"
)

// commands lists the commands. Each constructor is in a file of its name, with its help.
// A new command also needs a place in commandGroups.
func (p *program) commands() []*cobra.Command {
	return []*cobra.Command{
		livecmd.NewCmdTop(p.Factory, p.runTUI, "top"),
		whycmd.NewCmdWhy(p.Factory),
		listcmd.NewCmdLs(p.Factory),
		listcmd.NewCmdGet(p.Factory),
		whocmd.NewCmdWho(p.Factory),
		watchcmd.NewCmdWatch(p.Factory),
		releasecmd.NewCmdRelease(p.Factory),
		lockcmd.NewCmdRun(p.Factory),
		lockcmd.NewCmdAcquire(p.Factory),
		lockcmd.NewCmdExtend(p.Factory),
		lockcmd.NewCmdUnlock(p.Factory),
		doctorcmd.NewCmdDoctor(p.Factory),
		livecmd.NewCmdReplay(p.Factory, p.runTUI),
		exportcmd.NewCmdExport(p.Factory),
		democmd.NewCmdDemo(p.Factory, p.runTUI, p.demo, runNested),
		newCmdConfig(p.Factory),
		newCmdVersion(p.Factory),
	}
}

// runNested runs a command line for the demo, with settings of its own.
func runNested(ctx context.Context, args, env []string, out io.Writer) error {
	p := newProgram(env, strings.NewReader(""), out, out)
	err := p.run(ctx, args)
	p.Close(err)
	return err
}

// Commands returns the command tree for the program in internal/manual. It takes no Factory, since that
// program would then compile the method wrappers of go-redis's client.
func Commands() *cobra.Command {
	return newProgram(nil, strings.NewReader(""), io.Discard, io.Discard).root()
}

func (p *program) root() *cobra.Command {
	p.Version = version()
	root := livecmd.NewCmdTop(p.Factory, p.runTUI, "dlock")
	root.SetIn(p.Stdin)
	root.SetOut(p.Stdout)
	root.SetErr(p.Stderr)
	root.Short = "Inspect, hold and release distributed locks"
	root.Long = rootHelp()
	root.Example = rootExamples
	root.SilenceErrors = true
	root.SilenceUsage = true
	root.Args = nil // cobra then looks for a command and reports what is none

	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return exit.Usagef("%s", mistypedOption(c, err))
	})
	p.Settings.Register(root.PersistentFlags(), p.Env, draw.Themes())
	p.RegisterCompletions(root)
	root.PersistentPreRunE = func(c *cobra.Command, args []string) error {
		if err := p.Prepare(c); err != nil {
			return err
		}
		return p.checkAddressOperands(c, args)
	}
	root.SetHelpCommand(helpCommand())
	root.SetHelpFunc(printHelp)

	root.AddCommand(p.commands()...)
	root.AddCommand(helpTopics(root.PersistentFlags())...)
	addCompletion(root)
	root.InitDefaultHelpCmd()
	for _, c := range root.Commands() {
		c.DisableFlagsInUseLine = true
	}
	root.SetUsageFunc(printUsage)
	addVersionOption(root, p.Version)
	addNodesAlias(root)
	return root
}
