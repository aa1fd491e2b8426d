package cli

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/exit"
	"dlock/ui/option"
)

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
