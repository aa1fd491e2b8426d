package option

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Complete makes the shell complete the values of a command's flags and of
// those of the commands below it: with the words that a flag takes, with files, or
// with nothing. Flags that are completed in another way stay so.
func Complete(c *cobra.Command) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		takes, usage := pflag.UnquoteUsage(f)
		f.Usage = usage // the shell shows it, and cobra leaves the backquotes in
		complete := cobra.NoFileCompletions
		if v, ours := f.Value.(*checked); ours && v.complete != nil {
			complete = v.complete
		} else if takes == "file" {
			return // which is what the shell does by itself
		}
		_ = c.RegisterFlagCompletionFunc(f.Name, complete)
	})
	for _, below := range c.Commands() {
		Complete(below)
	}
}

// completeList completes a comma-separated list of the given words.
func completeList(words []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		before := typed[:strings.LastIndexByte(typed, ',')+1]
		offered := make([]string, 0, len(words))
		given := strings.Split(before, ",")
		for _, w := range words {
			if !slices.Contains(given, w) {
				offered = append(offered, before+w)
			}
		}
		return offered, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
}
