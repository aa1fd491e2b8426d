package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dlock/ui/text"
)

const (
	// completionPatience is how long a person who pressed the tab key waits
	// at most.
	completionPatience = 700 * time.Millisecond
	maxCompletions     = 200
)

// completeProfiles makes the shell complete the names of profiles, and of the
// formats that a command has. The errors are that there is no such flag, which a
// test would see.
func (p *program) completeProfiles(root *cobra.Command) {
	_ = root.RegisterFlagCompletionFunc("profile", func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		s := p.settings // a copy: what completion finds out stays here
		s.origins = make(map[string]origin)
		file, err := s.readConfig(root.PersistentFlags(), p.env)
		if err != nil || file == nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return slices.DeleteFunc(file.names(), func(name string) bool { return !plainArgument(name) }), cobra.ShellCompDirectiveNoFileComp
	})
	_ = root.RegisterFlagCompletionFunc("output", func(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return strings.Fields(c.Annotations[formats]), cobra.ShellCompDirectiveNoFileComp
	})
}

// completeFlags makes the shell complete the values of a command's flags and of
// those of the commands below it: with the words that a flag takes, with files, or
// with nothing. Flags that are completed in another way stay so.
func completeFlags(c *cobra.Command) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		complete := noCompletion
		if v, ours := f.Value.(*checked); ours && v.complete != nil {
			complete = v.complete
		} else if takes, _ := pflag.UnquoteUsage(f); takes == "file" {
			return // which is what the shell does by itself
		}
		_ = c.RegisterFlagCompletionFunc(f.Name, complete)
	})
	for _, below := range c.Commands() {
		completeFlags(below)
	}
}

// completeList completes some of a few words with commas between them.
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

// completeKeys offers the keys of locks that are there now. Whatever goes wrong,
// it offers nothing and says nothing.
func (p *program) completeKeys(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	const directive = cobra.ShellCompDirectiveNoFileComp
	if err := p.settings.resolve(c.Root().PersistentFlags(), p.env, false); err != nil || p.settings.askpass {
		return nil, directive
	}
	if typed != "" {
		p.settings.match = []string{globOf(typed) + "*"}
	}
	p.settings.timeout = min(p.settings.timeout, completionPatience)
	ctx, cancel := context.WithTimeout(c.Context(), completionPatience)
	defer cancel()
	keys, _ := await(ctx, func() ([]string, error) { return p.lockKeys(ctx, typed) })
	return slices.DeleteFunc(keys, func(key string) bool { return slices.Contains(args, key) }), directive
}

func (p *program) lockKeys(ctx context.Context, prefix string) ([]string, error) {
	c, err := p.connect(&p.settings, true)
	if err != nil {
		return nil, err
	}
	defer c.close()
	s, err := c.Look(ctx)
	if err != nil {
		return nil, err
	}
	var keys []string
	for _, l := range s.Locks {
		if key := l.ID.Key; plainArgument(key) && strings.HasPrefix(key, prefix) && len(keys) < maxCompletions {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// plainArgument reports whether a word can be typed in any shell as it is and
// means itself.
func plainArgument(word string) bool {
	return word != "" && text.Shell(word) == word && string(text.Argument(word)) == word && word[0] != '-'
}

// globOf returns a pattern that matches just the text.
func globOf(s string) string {
	var b strings.Builder
	for i := range len(s) {
		if strings.IndexByte(`*?[]^\`, s[i]) >= 0 {
			b.WriteByte('\\')
		}
		b.WriteByte(s[i])
	}
	return b.String()
}
