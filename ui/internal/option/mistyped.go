package option

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Mistyped puts an error of the flag parser into one sentence. It repeats
// names that we defined ourselves and never what was typed: a mistyped
// command line is where a password ends up in an error.
func Mistyped(c *cobra.Command, err error) string {
	if missing, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return "--" + missing.GetFlag().Name + " needs a value"
	}
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return WrongValue("--"+invalid.GetFlag().Name, invalid.GetFlag(), invalid.Unwrap())
	}
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return "invalid option syntax, use --name or --name=value; a key that begins with '-' goes after --"
	}
	name := unknown.GetSpecifiedName()
	switch near := nearFlag(c, name); {
	case unknown.GetSpecifiedShortnames() != "":
		return "unknown short option; a key that begins with '-' goes after --"
	case name == "password" || name == "pass":
		return "unknown option --" + name + ": other users could read it on the command line; set DLOCK_PASSWORD, or add --askpass"
	case near != "":
		return "unknown option --" + name + "; did you mean --" + near + "?"
	case !PlainWord(name):
		return "unknown option; a key that begins with '-' goes after --"
	default:
		return "unknown option --" + name + " for this command"
	}
}

// WrongValue says what is wrong with the value of a flag or of the
// environment variable that stands for it.
func WrongValue(name string, flag *pflag.Flag, cause error) string {
	if _, ours := flag.Value.(*checked); ours {
		return name + " " + cause.Error()
	}
	switch flag.Value.Type() {
	case "bool":
		return name + " must be true or false"
	case "uint64", "int64":
		return name + " must be a non-negative integer"
	}
	return name + " has an invalid value"
}

// PlainWord reports whether s looks like the name of a command or an option,
// so that it may be repeated in an error.
func PlainWord(s string) bool {
	if s == "" || len(s) > 24 {
		return false
	}
	for i, r := range s {
		isLetter := 'a' <= r && r <= 'z'
		isLaterDash := i > 0 && r == '-'
		if !isLetter && !isLaterDash {
			return false
		}
	}
	return true
}

// nearFlag finds the option that was probably meant, "" if none is near.
func nearFlag(c *cobra.Command, typed string) string {
	var names []string
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	return Nearest(typed, names)
}

// Nearest returns the name with the smallest edit distance, if that is small enough for the word's length.
func Nearest(typed string, names []string) string {
	best := ""
	least := max(1, len(typed)/3) + 1
	for _, name := range names {
		// The lengths give a lower bound. It spares a huge name the comparisons, which take quadratic time.
		d := max(len(typed)-len(name), len(name)-len(typed))
		switch {
		case len(typed) > 1 && strings.HasPrefix(name, typed):
			d = 1
		case d < least:
			d = distance(typed, name)
		}
		if d < least {
			best = name
			least = d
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
