package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dlock/ui/cli/internal/cmdutil"
)

// This file has dlock COMMAND --help. As with git, it is short, and dlock help COMMAND has the full text.

// cautions has what the short help keeps of a command's full text: up to four lines whose absence could stop a job or
// pass a check.
var cautions = map[string]string{
	"acquire": `The lock is not renewed: it expires after --ttl unless you extend it.`,
	"extend": `Do not shorten the TTL of a lock held by "dlock run": it could expire while the
command is still running. Use the same --ttl for every extend of a token.`,
	"ls": `Without a --max-hold or --exporter, --fail-on can pass despite a dead holder, a
hung one or a leak. From cron, run "dlock why --no-monitor" instead.
It also passes if a mistyped GLOB matches nothing.`,
	"release": `A release does not stop the holder, so make sure that it has stopped.
Give --if-held-for with --watch. Without it, most ages are not proven, and a
job that renews less often than every 30s can lose its lock.`,
	"run": `If the lock is lost, the command is terminated, and two runs can overlap.
If the command fails, its background work is terminated too.
Daemons, and processes under sudo, can keep running without the lock.`,
	"why": `It exits with 9 for a problem, and with 8 if it cannot tell. A suspect gives 0.
So does a KEY that does not exist, and a deadlock or convoy without MONITOR.`,
}

// wantsShortHelp is false for the demo, whose help lists its scenarios, and for the completion of each shell, whose
// help is the steps to install it.
func wantsShortHelp(c *cobra.Command) bool {
	hasOption, _ := c.Flags().GetBool("help")
	isCommand := c.Parent() == c.Root() && !c.IsAdditionalHelpTopicCommand()
	return hasOption && isCommand && c.Name() != "demo"
}

// shortHelp returns the paragraphs that follow a command's purpose.
func shortHelp(c *cobra.Command) []string {
	options := new(pflag.FlagSet)
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Name != "help" {
			options.AddFlag(f)
		}
	})
	needsServers := c.Annotations[cmdutil.TraitNeeds] == "" && c.Runnable() && !c.HasSubCommands()
	var global string
	if needsServers {
		global = "Global options, such as --node URL: dlock help options\n"
	}
	return []string{
		usageSections(c, firstExamples(c.Example), options),
		cautions[c.Name()],
		global + "Full help: dlock help " + c.Name(),
	}
}

// firstExamples returns three examples, each with the lines that continue it.
func firstExamples(all string) string {
	const most = 3
	var first strings.Builder
	count := 0
	for line := range strings.Lines(all) {
		if count == most {
			break
		}
		first.WriteString(line)
		if !strings.HasSuffix(line, "\\\n") {
			count++
		}
	}
	return strings.TrimSuffix(first.String(), "\n")
}
