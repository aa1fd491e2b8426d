package settings

import (
	"cmp"
	"fmt"
	"strings"

	"dlock/inspect/dialect"
	"dlock/lockcore"
	"dlock/ui/internal/text"
)

// Prefix precedes a resource's name in the keys of dlock's locks.
func (s *Settings) Prefix() string { return cmp.Or(s.Look.Prefix, lockcore.DefaultPrefix) }

// Globs are the globs that are scanned for: those given, or else the default.
func (s *Settings) Globs() []string {
	switch {
	case len(s.Look.Match) > 0:
		return s.Look.Match
	case s.Store() != dialect.Redis:
		return []string{"*"}
	}
	return append(dialect.Dlocks(s.Prefix(), 1).Patterns(), s.Look.Locks...)
}

// RepeatedPrefix is the option --prefix for another command, if this command was given it.
func (s *Settings) RepeatedPrefix() []string {
	if s.From("prefix").Kind != FromFlag {
		return nil
	}
	return []string{"--prefix", s.typedPrefix}
}

// resolvePrefix reads the prefix as a name is read. A likely typo is rejected, since under another
// prefix a job gets its lock while the lock that was meant is held.
func (s *Settings) resolvePrefix() error {
	given := s.typedPrefix
	from := s.From("prefix")
	prefix, err := text.Unquote(given)
	const meant = `put the prefix in double quotes if it is intended (in a shell: '"…"')`
	switch bare := prefix == given; {
	case err != nil:
		return fmt.Errorf("%s: %w", from, err)
	case prefix == "":
		return fmt.Errorf("%s: the prefix is empty; use the start of the keys, such as %s",
			from, lockcore.DefaultPrefix)
	case text.HasCredentials(prefix):
		return fmt.Errorf("%s: expected a prefix but got a URL; pass URLs with --node", from)
	case text.Hidden(given) != "":
		return fmt.Errorf("%s: the prefix has %s; remove it, or %s", from, text.Hidden(given), meant)
	case bare && strings.ContainsAny(prefix, "*?"):
		return fmt.Errorf("%s: a prefix is not a glob; use orders: for orders:*, or %s", from, meant)
	case bare && strings.IndexAny(prefix, `-–—'"‘’“”„`) == 0:
		return fmt.Errorf("%s: the prefix begins with a dash or a quote; remove it, or %s", from, meant)
	}
	s.Look.Prefix = prefix
	return nil
}
