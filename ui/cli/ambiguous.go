package cli

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

// isOption reports whether an argument is one of the command's options, or the end of them. As
// the value of another option it would have no effect: --reason $EMPTY --dry-run would release.
func isOption(c *cobra.Command, arg string) bool {
	name, _, _ := strings.Cut(arg, "=")
	if long, ok := strings.CutPrefix(name, "--"); ok {
		return arg == "--" || c.Flags().Lookup(long) != nil
	}
	letters, short := strings.CutPrefix(name, "-")
	return short && areShortOptions(c, letters)
}

// areShortOptions reports whether letters are short options, of which the last may be joined to its
// value, as in -0okeys. The value must be valid, so that a token or a glob such as -orders* stays a value.
func areShortOptions(c *cobra.Command, letters string) bool {
	if letters == "" {
		return false
	}
	flag := c.Flags().ShorthandLookup(letters[:1])
	rest := letters[1:]
	switch {
	case flag == nil || rest == "":
		return flag != nil
	case flag.NoOptDefVal != "":
		return areShortOptions(c, rest)
	case flag.Name == "output":
		return slices.Contains(strings.Fields(c.Annotations[cmdutil.TraitFormats]), rest)
	}
	return strings.Trim(rest, "0123456789") == "" // the other short options take a number
}

// resemblesOption matches a word that may be a misspelt option, also with the dash of a word processor.
var resemblesOption = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\s*\p{Pd}+\pL\S*\s*$`) })

// swallows reports whether an option must not take the next argument as its value. A release
// also rejects what only resembles an option, such as --dryrun, except as a token: random
// tokens can begin with a dash, and a wrong one releases nothing.
func swallows(c *cobra.Command, option, next string) bool {
	name, _, _ := strings.Cut(next, "=")
	isStrict := c.Name() == "release" && option != "--token"
	return isOption(c, next) || isStrict && resemblesOption().MatchString(name)
}

// decisive are the options that select what is changed, or forbid changes. Of other options the
// last value wins, so that an alias can set defaults.
var decisive = []string{"--db", "--profile", "--token", "--hold", "--owner", "--dry-run", "--read-only"}

// givenOptions has the values of those options in decisive that a command line sets.
type givenOptions map[string]string

func (g givenOptions) add(name, value string) error {
	if earlier, ok := g[name]; ok && earlier != value {
		return exit.Usagef("%s is given twice, with different values; remove one of them", name)
	}
	if slices.Contains(decisive, name) {
		g[name] = value
	}
	return nil
}
