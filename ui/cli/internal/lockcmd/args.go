package lockcmd

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
)

// resourceArg reads the name of a resource from the command line, as KeyArgs
// reads keys. Where it is not literal, the full key of a lock is refused: it
// would lock something else than what dlock ls shows under that name.
func resourceArg(prefix, arg string, literal bool) (string, error) {
	name, err := cmdutil.NameArg("the resource", arg, literal)
	if err != nil {
		return "", err
	}
	if rest, isKey := strings.CutPrefix(name, prefix); isKey && !literal {
		if rest == "" {
			rest = cmp.Or(strings.TrimPrefix("orders:42", prefix), "42")
		}
		return "", exit.Usagef("omit the prefix %s from the resource name: %s; if the name really begins with it, put it after --",
			text.Argument(prefix), text.Argument(rest))
	}
	return name, nil
}

// takeable refuses to take a lock whose name, as it was typed, looks like that of another
// one: a carriage return at the end of a line of a script would have two jobs run at a
// time. In double quotes, with escapes, the name shows what it has. What is held under
// such a name can be seen, extended and given back either way.
func takeable(typed, resource string) error {
	if what := text.Hidden(typed); what != "" {
		return exit.Usagef("the resource name has %s, so it is a different lock from the one it looks like; "+
			"remove the character, or write %s if it is intended",
			what, text.Escaped(text.SingleQuoted(text.Quote(resource))))
	}
	return nil
}

func oneResource(c *cobra.Command, args []string, prefix string) (string, error) {
	switch len(args) {
	case 1:
		return resourceArg(prefix, args[0], c.ArgsLenAtDash() == 0)
	case 0:
		return "", exit.Usagef("%s needs a resource, for example: %s orders:42", c.Name(), c.CommandPath())
	default:
		return "", exit.Usagef("%s takes one resource", c.CommandPath())
	}
}

// heldResource is oneResource for a lock that is already held. It takes the full key too, since the token
// shows whether that lock was meant.
func heldResource(c *cobra.Command, args []string, prefix string) (string, error) {
	if len(args) != 1 || c.ArgsLenAtDash() == 0 {
		return oneResource(c, args, prefix)
	}
	name, err := cmdutil.NameArg("the resource", args[0], false)
	if err != nil || name == prefix {
		return oneResource(c, args, prefix)
	}
	key := cmdutil.ResolveName(prefix, name, func(key string) bool { return strings.HasPrefix(key, prefix) })
	return strings.TrimPrefix(key, prefix), nil
}
