package cmdutil

import "github.com/spf13/pflag"

// plainValue hides that a value is a switch's, after each of which pflag would print "[=true|false]".
type plainValue struct{ pflag.Value }

// FlagUsages lists options for a help text, wrapped at width unless that is 0.
func FlagUsages(flags *pflag.FlagSet, width int) string {
	listed := pflag.FlagSet{SortFlags: flags.SortFlags}
	flags.VisitAll(func(f *pflag.Flag) {
		shown := *f
		if f.Value.Type() == "bool" {
			shown.Value = plainValue{f.Value}
		}
		listed.AddFlag(&shown)
	})
	return listed.FlagUsagesWrapped(width)
}
