package cmdutil

import (
	"context"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/who"
	"dlock/ui/internal/text"
)

// GivesHints reports whether a person reads the output. A script often finds no lock, and must not pay for a hint's
// second scan each time.
func (f *Factory) GivesHints() bool {
	_, onTerminal := f.Terminal(f.Stderr)
	return onTerminal && slices.Contains([]string{"text", "table", "wide"}, f.Format)
}

// PrefixHint names the command that was meant by those of the unmatched globs that match locks after the prefix, or is
// "". dlock run takes a name without the prefix, and the live view shows it so, so users leave it out of a glob too.
func (f *Factory) PrefixHint(ctx context.Context, c *Connection, command string, unmatched []string) text.Safe {
	if !f.GivesHints() {
		return ""
	}
	prefix := QuoteGlob(f.Settings.Prefix())
	var globs []string
	for _, glob := range unmatched {
		if !strings.HasPrefix(glob, prefix) && !strings.HasPrefix(glob, "*") {
			globs = append(globs, prefix+glob)
		}
	}
	keys := f.SearchForHint(ctx, c, globs)
	globs = slices.DeleteFunc(globs, func(glob string) bool {
		return !slices.ContainsFunc(keys, func(key string) bool { return dialect.GlobMatches(glob, key) })
	})
	if len(globs) == 0 {
		return ""
	}
	return "a glob must match the whole key, so add the prefix: " + ShellCommand(command, globs, f.Settings.Repeated()...)
}

// WarnIfAny prints a hint unless it is "".
func (f *Factory) WarnIfAny(hint text.Safe) {
	if hint != "" {
		f.Warnf("%s", hint)
	}
}

// UnmatchedGlobs returns those of the globs that match none of the locks.
func UnmatchedGlobs(globs []string, locks []*inspect.Lock) []string {
	return slices.DeleteFunc(slices.Clone(globs), func(glob string) bool {
		return slices.ContainsFunc(locks, func(l *inspect.Lock) bool { return dialect.GlobMatches(glob, l.ID.Key) })
	})
}

// UnseenGlobs returns the user's globs of which neither the trace nor the last poll of a report has a lock.
func (f *Factory) UnseenGlobs(r who.Report) []string {
	globs := slices.DeleteFunc(slices.Clone(f.Settings.TypedMatch), func(glob string) bool {
		return slices.ContainsFunc(r.Locks, func(l who.Lock) bool { return dialect.GlobMatches(glob, l.Key) })
	})
	if r.Polling == nil {
		return globs
	}
	return UnmatchedGlobs(globs, r.Polling.Last.Locks)
}
