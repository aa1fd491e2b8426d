package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// addNodesAlias lets c and its subcommands take --nodes for --node, since the variable and the profile's key are
// plural. cobra's global normalisation would also rename the demo's own --nodes.
func addNodesAlias(c *cobra.Command) {
	if c.Flags().Lookup("nodes") == nil {
		c.Flags().SetNormalizeFunc(nodesAsNode)
	}
	for _, sub := range c.Commands() {
		addNodesAlias(sub)
	}
}

func nodesAsNode(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	if name == "nodes" {
		return "node"
	}
	return pflag.NormalizedName(name)
}
