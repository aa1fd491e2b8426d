package cli

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/option"
)

// missingCommands says what to do in place of the commands that users expect and dlock lacks.
var missingCommands = map[string]string{
	"status":  "dlock ls lists the locks, dlock why says whether one is stuck, and dlock doctor checks the servers",
	"trace":   "dlock --trace opens the live view with tracing on, and dlock who prints the result of a trace",
	"connect": "dlock HOST:PORT opens the live view, and dlock help connecting has the other forms",
	"undo":    "the live view can undo its own release: press u there within a minute; dlock release offers an undo only for a key in an unknown format",
}

// mistypedOption is [option.Mistyped] with dlock's form of the options that other tools have.
func mistypedOption(c *cobra.Command, err error) string {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return option.Mistyped(c, err)
	}
	name := unknown.GetSpecifiedName()
	typed := "--" + name
	if unknown.GetSpecifiedShortnames() != "" {
		typed = "-" + name
	}
	instead := insteadOfForeign(c, typed)
	switch formats := strings.Fields(c.Annotations[cmdutil.TraitFormats]); {
	case instead != "":
	case slices.Contains(formats, name):
		instead = "use -o " + name
	case name == "json" && slices.Contains(formats, "jsonl"):
		instead = "use -o jsonl"
	case name == "json":
		instead = "this command prints no JSON, but dlock ls -o json and dlock why -o json do"
	case name == "force", typed == "-f" && c.Name() == "unlock":
		instead = "to free a lock that another client holds, use dlock release KEY --force"
	case hasSubcommand(c, name):
		instead = "use dlock " + name
	default:
		return option.Mistyped(c, err)
	}
	return "unknown option " + typed + "; " + instead
}

// foreignOptions are those that users know from flock, kubectl and other tools. Options and commands are separated
// by spaces, and no command stands for all.
var foreignOptions = []struct{ options, commands, instead string }{
	{"-w", "run acquire", "to wait for the lock, use --wait with a unit, as in --wait 10s"},
	{"-c --command", "run", "to run a shell command, use dlock run RESOURCE -- sh -c 'COMMAND'"},
	{"-x -e --exclusive", "run acquire", "omit it, since dlock's locks are always exclusive"},
	{"-s --shared", "run acquire", "dlock has no shared locks, so omit it for an exclusive one"},
	{"-n --nb --nonblock", "run acquire", "omit it, since dlock waits only with --wait"},
	{"-u --unlock", "run acquire", "use dlock unlock RESOURCE --token T"},
	{"-w --watch --follow", "ls get", "dlock watch prints each change, and dlock without a command opens the live view"},
	{"-a -A", "dlock top ls watch export", "to search all keys, use --all"},
	{"--redis --redis-url --server --addr", "", "use --node redis://HOST:6379, or rediss:// for TLS"},
	{"--no-color --no-colour --nocolor", "", "use --color never, or set NO_COLOR=1"},
}

// insteadOfForeign says what to do in place of one of foreignOptions, and is "" for any other option.
func insteadOfForeign(c *cobra.Command, typed string) string {
	for _, o := range foreignOptions {
		applies := o.commands == "" || slices.Contains(strings.Fields(o.commands), c.Name())
		if applies && slices.Contains(strings.Fields(o.options), typed) {
			return o.instead
		}
	}
	return ""
}

func hasSubcommand(c *cobra.Command, name string) bool {
	return slices.ContainsFunc(c.Commands(), func(sub *cobra.Command) bool { return sub.Name() == name })
}

// nearCommand finds the command that was probably meant, "" if none is near.
func nearCommand(root *cobra.Command, typed string) string {
	var names []string
	for _, c := range root.Commands() {
		if slices.Contains(c.SuggestFor, typed) {
			return c.Name()
		}
		names = append(names, c.Name())
	}
	return option.Nearest(typed, names)
}

// unknownCommand says that there is no such command, and which one was
// probably meant.
func unknownCommand(root *cobra.Command, err error, args []string) error {
	typed := ""
	if q, ok := strings.CutPrefix(err.Error(), "unknown command "); ok {
		if q, err := strconv.QuotedPrefix(q); err == nil {
			typed, _ = strconv.Unquote(q)
		}
	}
	if instead := missingCommands[typed]; instead != "" {
		return exit.Usagef("unknown command %s; %s", typed, instead)
	}
	if cmdutil.IsPort(typed) {
		return exit.Usagef("unknown command; for a port, give the host too: dlock localhost:PORT")
	}
	plain := option.PlainWord(typed)
	if near := nearCommand(root, typed); plain && near != "" {
		return exit.Usagef("unknown command %s; did you mean %s?", typed, near)
	}
	for _, a := range args {
		if strings.Contains(a, "://") || strings.Contains(a, "@") {
			// The word may be a piece of a URL with a blank in it, even of
			// its password, so it is not repeated.
			return exit.Usagef("unknown command; see dlock --help, and quote a URL that contains spaces")
		}
	}
	if !plain {
		return exit.Usagef("unknown command; see dlock --help")
	}
	return exit.Usagef("unknown command %s; see dlock --help", typed)
}
