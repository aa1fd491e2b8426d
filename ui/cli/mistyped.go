package cli

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// nearFlag finds the option that was probably meant, "" if none is near.
func nearFlag(c *cobra.Command, typed string) string {
	var names []string
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	return nearest(typed, names)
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
	return nearest(typed, names)
}

// nearest finds the name with the fewest slips of the keyboard, among those
// that are few enough for the length of the word.
func nearest(typed string, names []string) string {
	best, least := "", max(1, len(typed)/3)+1
	for _, name := range names {
		d := distance(typed, name)
		if len(typed) > 1 && strings.HasPrefix(name, typed) {
			d = 1
		}
		if d < least {
			best, least = name, d
		}
	}
	return best
}

// distance is the number of letters to insert, drop or change between a and b.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			above := row[j+1]
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			row[j+1] = min(above+1, row[j]+1, diagonal+cost)
			diagonal = above
		}
	}
	return row[len(b)]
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
	near := ""
	if plainWord(typed) {
		near = nearCommand(root, typed)
	}
	for _, a := range args {
		if near == "" && (strings.Contains(a, "://") || strings.Contains(a, "@")) {
			// The word may be a piece of a URL with a blank in it, even of
			// its password, so it is not repeated.
			return usage("there is no such command; see dlock --help, and put a URL with blanks in quotes")
		}
	}
	if !plainWord(typed) {
		return usage("there is no such command; see dlock --help")
	}
	if near != "" {
		return usage("there is no command %s; did you mean %s?", typed, near)
	}
	return usage("there is no command %s; see dlock --help", typed)
}
