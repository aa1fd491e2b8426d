package cmdutil

import (
	"errors"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"dlock/lockcore/typed"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

// KeyArgs reads keys or globs from the command line. One in double quotes is decoded, as everything that dlock
// prints can be pasted back; everything after -- is taken literally, even "-n" or "--help". Duplicates go.
func KeyArgs(c *cobra.Command, args []string) ([]string, error) {
	dash := c.ArgsLenAtDash()
	var keys []string
	for i, arg := range args {
		key, err := NameArg("key "+strconv.Itoa(i+1), arg, dash >= 0 && i >= dash)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return Distinct(keys), nil
}

// MatchArgs reads globs from the command line as KeyArgs does. If there are any,
// they take the place of --match. It rejects a malformed glob, also in the settings.
func (f *Factory) MatchArgs(c *cobra.Command, args []string) ([]string, error) {
	globs, err := f.KeyOrGlobArgs(c, args)
	if err != nil {
		return nil, err
	}
	return globs, CheckGlobs(globs)
}

// CheckGlobs returns a usage error for a malformed glob.
func CheckGlobs(globs []string) error {
	if err := settings.CheckGlobSyntax(globs); err != nil {
		return exit.Usagef("%s", err)
	}
	return nil
}

// CheckSearch is [CheckGlobs] for the settings of all deployments.
func (f *Factory) CheckSearch() error {
	for _, d := range f.Deployments() {
		if err := d.Settings.CheckSearch(); err != nil {
			return exit.Usagef("%s", err)
		}
	}
	return nil
}

// KeyOrGlobArgs is [Factory.MatchArgs] for a command that takes the name of an existing key for that key. It calls
// [CheckGlobs] for the other arguments.
func (f *Factory) KeyOrGlobArgs(c *cobra.Command, args []string) ([]string, error) {
	if err := f.CheckSearch(); err != nil {
		return nil, err
	}
	globs, err := KeyArgs(c, args)
	if len(globs) == 0 {
		return nil, err
	}
	loose := len(globs)
	if dash := c.ArgsLenAtDash(); dash >= 0 {
		before, _ := KeyArgs(c, args[:dash])
		loose = len(before)
	}
	meant := append(typed.Globs(globs[:loose]), globs[loose:]...)
	if !c.Flags().Changed("from") {
		unmasked := f.unmaskGlobs(c.Context(), meant)
		// Otherwise the masked name would be reported as a glob that no lock matches.
		for i, glob := range globs {
			if at := slices.Index(meant, glob); at >= 0 {
				globs[i] = unmasked[at]
			}
		}
		meant = unmasked
	}
	for _, d := range append([]*Factory{f}, f.Fleet...) {
		d.Settings.TypedMatch = globs
		d.Settings.Look.Match = meant
		d.hasKeyArguments = true
	}
	return meant, nil
}

func longDash() error {
	return exit.Usagef("an argument starts with a long dash, which chat tools substitute for --; retype the hyphens (if it is a name, put it after --)")
}

// ExplainLongDash replaces a usage error if an argument begins with a long dash, which would
// be reported as an extra argument.
func ExplainLongDash(err error, args []string) error {
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end]
	}
	exitErr, ok := errors.AsType[*exit.Error](err)
	if ok && exitErr.Code == exit.Usage && slices.ContainsFunc(args, typed.LongDash) {
		return longDash()
	}
	return err
}

// NameArg reads one name; what is how to speak of it.
func NameArg(what, arg string, literal bool) (string, error) {
	name := arg
	if !literal {
		if typed.LongDash(arg) {
			return "", longDash()
		}
		var err error
		if name, err = text.Unquote(arg); err != nil {
			return "", exit.Usagef("%s: %s; names after -- are taken literally", what, err)
		}
		if name == arg && text.HasCredentials(arg) {
			return "", exit.Usagef("a URL or connection string was given where a name is expected; pass a URL with --node (if it is a name, put it after --)")
		}
	}
	if name == "" {
		return "", exit.Usagef("%s is empty", what)
	}
	return name, nil
}

// RequireKeys refuses a command line without a key.
func RequireKeys(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return exit.Usagef("%s needs a key, for example: %s lock:orders:42", c.Name(), c.CommandPath())
	}
	return nil
}

// NoArgs rejects a command line with arguments.
func NoArgs(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return exit.Usagef("%s takes no arguments", c.CommandPath())
	}
	return nil
}

// ShellCommand is a dlock command line to paste into a shell.
func ShellCommand(command string, keys []string, options ...string) text.Safe {
	return cmdline.Command(command, keys, options...)
}
