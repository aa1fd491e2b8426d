package listcmd

import (
	"context"
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
)

// suggestPrefix prints the command that was meant by globs that match locks only after the prefix.
// dlock run takes a name without the prefix, so users leave it out here too.
func (r *lister) suggestPrefix(ctx context.Context, c *cmdutil.Connection) {
	prefix := cmdutil.QuoteGlob(r.Settings.Prefix())
	var globs []string
	for _, glob := range r.unmatched() {
		if !strings.HasPrefix(glob, prefix) && !strings.HasPrefix(glob, "*") {
			globs = append(globs, prefix+glob)
		}
	}
	keys := r.SearchForHint(ctx, c, globs)
	globs = slices.DeleteFunc(globs, func(glob string) bool {
		return !slices.ContainsFunc(keys, func(key string) bool { return dialect.GlobMatches(glob, key) })
	})
	if len(globs) > 0 {
		command := cmdutil.ShellCommand("ls", globs, r.Settings.Repeated()...)
		r.Warnf("a glob must match the whole key, so add the prefix: %s", command)
	}
}
