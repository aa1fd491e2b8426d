package cmdutil

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

const (
	// completionTimeout bounds the wait after the user presses tab.
	completionTimeout = 700 * time.Millisecond
	maxCompletions    = 200
)

// RegisterCompletions makes the shell complete the names of profiles, and of the
// formats that a command has. The errors are that there is no such flag, which a
// test would see.
func (f *Factory) RegisterCompletions(root *cobra.Command) {
	profiles := func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		names := slices.DeleteFunc(f.Settings.Profiles(), func(name string) bool { return !plainArgument(name) })
		return names, cobra.ShellCompDirectiveNoFileComp
	}
	formats := func(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return strings.Fields(c.Annotations[TraitFormats]), cobra.ShellCompDirectiveNoFileComp
	}
	_ = root.RegisterFlagCompletionFunc("profile", profiles)
	_ = root.RegisterFlagCompletionFunc("output", formats)
}

// CompleteKeys offers the keys of locks that are there now. Whatever goes wrong,
// it offers nothing and says nothing.
func (f *Factory) CompleteKeys(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	const directive = cobra.ShellCompDirectiveNoFileComp
	if err := f.Settings.Resolve(false); err != nil || f.Settings.Askpass {
		return nil, directive
	}
	if typed != "" {
		// Open at both ends, the glob is a search and does not say that its keys are locks.
		look := &f.Settings.Look
		look.Match = append(look.Match, "*"+EscapeGlob(typed)+"*")
		look.All = false
	}

	f.Settings.Timeout = min(f.Settings.Timeout, completionTimeout)
	ctx, cancel := context.WithTimeout(c.Context(), completionTimeout)
	defer cancel()
	keys, _ := Await(ctx, func() ([]string, error) { return f.lockKeys(ctx, typed) })
	return slices.DeleteFunc(keys, func(key string) bool { return slices.Contains(args, key) }), directive
}

func (f *Factory) lockKeys(ctx context.Context, prefix string) ([]string, error) {
	c, err := f.Connect(f, true)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	s, err := c.Look(ctx)
	if err != nil {
		return nil, err
	}

	var keys []string
	for _, l := range s.Locks {
		if !l.IsCertain() && !dialect.SaysLock(l.ID.Key) {
			continue // it may be listed only because the typed letters were searched for
		}
		if key := l.ID.Key; plainArgument(key) && strings.HasPrefix(key, prefix) && len(keys) < maxCompletions {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// plainArgument reports whether a word can be typed in any shell as it is and
// means itself.
func plainArgument(word string) bool {
	if word == "" || word[0] == '-' {
		return false
	}
	return text.Shell(word) == word && string(text.Argument(word)) == word
}

// EscapeGlob returns a pattern that matches just the text.
func EscapeGlob(s string) string {
	return globEscaper.Replace(s)
}

var globEscaper = strings.NewReplacer(`*`, `\*`, `?`, `\?`, `[`, `\[`, `]`, `\]`, `^`, `\^`, `\`, `\\`)
