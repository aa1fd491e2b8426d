package inspect

import (
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/judge"
)

// What the user has stated about locks, and what follows from it.
type (
	Statement    = judge.Statement
	Statements   = judge.Statements
	Leadership   = judge.Leadership
	LapsedLeader = judge.LapsedLeader
)

// The limits of statements, and the values of [judge.Standing].
const (
	AnyLength     = judge.AnyLength
	MaxStatements = judge.MaxStatements
	LeaderGrace   = judge.LeaderGrace

	WithinLimit = judge.WithinLimit
	AgeUnknown  = judge.AgeUnknown
	PastLimit   = judge.PastLimit
	Leading     = judge.Leading
	Lapsed      = judge.Lapsed
)

// assumeStated applies the statements to the scope of a Redis inspector, and returns the globs that say where locks are.
func assumeStated(c *Config) (named []string) {
	given := slices.Concat(c.Match, c.Locks)
	// A search of all keys skips those that look like data, so it covers no statement.
	covering := slices.DeleteFunc(slices.Clone(c.Match), func(glob string) bool { return !dialect.Names(glob) })
	all := slices.Clone(c.Statements)
	for _, glob := range c.WatchedElsewhere {
		all = append(all, Statement{Glob: glob})
	}
	for _, s := range all {
		glob := s.Pattern()
		if slices.Contains(given, glob) {
			continue
		}
		given = append(given, glob)
		_, isWhole := s.Key() // it is then read in each poll, however long the scan takes
		if c.ScanStated && (isWhole || !s.IsCoveredBy(covering)) {
			c.Match = append(slices.Clip(c.Match), glob)
		}
		if dialect.Names(glob) && !dialect.InLockPrefix(c.Prefix, glob) {
			named = append(named, glob)
		}
	}
	c.AssumedLocks = slices.Concat(c.AssumedLocks, named)
	return named
}
