package listcmd

import (
	"slices"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/cmdutil"
)

// suggestNodes prints the command that was meant by arguments that look like addresses and match no key, as in
// dlock ls HOST:PORT. all is empty if no list was made.
func suggestNodes(f *cmdutil.Factory, c *cobra.Command, args []string, all []*lister) {
	hidesMatches := c.Flags().Changed("only") || c.Flags().Changed("groups")
	var globs, nodes []string
	for i, arg := range args {
		isAfterDash := c.ArgsLenAtDash() >= 0 && i >= c.ArgsLenAtDash()
		hasMatch := slices.ContainsFunc(all, func(r *lister) bool { return r.matched[arg] })
		looksLikeAddress := cmdutil.IsAddress(arg) || !hidesMatches && cmdutil.MayBeHosts(arg) // job:7001 may be a key
		if isAfterDash || hasMatch || !looksLikeAddress {
			globs = append(globs, arg)
		} else {
			nodes = append(nodes, "--node", arg)
		}
	}
	if len(nodes) > 0 {
		command := cmdutil.ShellCommand("ls", globs, slices.Concat(f.Settings.Repeated(), nodes)...)
		f.Warnf("if you meant a server, give it with --node: %s", command)
	}
}
