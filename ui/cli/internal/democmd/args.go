package democmd

import (
	"github.com/spf13/cobra"

	"dlock/demo"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

// noArgs rejects arguments, and names the option that the first one probably stands for.
func noArgs(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	meant := optionFor(args[0])
	if meant == "" {
		return cmdutil.NoArgs(c, args)
	}
	return exit.Usagef("dlock demo takes no arguments; use dlock demo %s", meant)
}

func optionFor(word string) string {
	_, notScenario := demo.FindScenario(word)
	_, isMode := demo.Mode(word).Info()
	switch {
	case notScenario == nil:
		return "--scenario " + word
	case isMode:
		return "--mode " + word
	case word == "tour" || word == "headless":
		return "--" + word
	}
	return ""
}

// checkOptions rejects options that exclude each other.
func checkOptions(
	c *cobra.Command, f *cmdutil.Factory, conf demo.Config, record cmdutil.RecordOptions, headless bool,
) error {
	changed := c.Flags().Changed
	tour, _ := c.Flags().GetBool("tour")
	if changed("node") {
		return exit.Usagef("dlock demo starts its own nodes; omit --node, or use dlock top to watch yours")
	}
	// A profile's read_only is about its nodes, which the demo does not use.
	readOnly, _ := c.Flags().GetBool("read-only")
	if readOnly && conf.Store+conf.Etcd+conf.ZooKeeper != "" {
		return exit.Usagef("the demo writes to the server of --store, --etcd or --zookeeper; omit that option or --read-only")
	}
	if !headless && changed("duration") {
		return exit.Usagef("--duration requires --headless; the live view runs until you quit")
	}
	if !headless && f.Settings.Output != "" {
		return exit.Usagef("-o requires --headless; the live view has no output formats")
	}
	if headless && record.File != "" {
		return exit.Usagef("--record requires the live view; omit --headless")
	}
	if tour {
		for _, name := range []string{
			"scenario", "mode", "faults", "store", "etcd", "zookeeper",
			"nodes", "workers", "resources", "rate", "ttl", "quarantine", "shared-locker", "duration",
		} {
			if changed(name) {
				return exit.Usagef("--%s cannot be used with --tour", name)
			}
		}
	}
	return nil
}
