package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// This file says which of the user's statements applies to a key. statedhold.go has what follows for a hold, and
// leaders.go for a missing leader.

// AnyLength is the [Statement.MaxHold] of locks for which a hold of any length is normal.
const AnyLength = holds.AnyLength

// MaxStatements bounds a list of statements, since each key is compared with all of them.
const MaxStatements = 500

// Statement is what the user knows about the locks that match a glob. It replaces each guess from the length of a hold.
type Statement struct {
	// Glob is a Redis glob, or a whole key as it is stored.
	Glob string
	// MaxHold is the longest normal hold, or [AnyLength]. It is zero if only Leaders is stated.
	MaxHold time.Duration
	// Leaders is how many of the locks are always held and renewed.
	Leaders evidence.Maybe[int]
}

// IsLeader reports whether the statement, which may be nil, is about leaders.
func (s *Statement) IsLeader() bool { return s != nil && s.Leaders.Known }

// IsJob reports whether the statement, which may be nil, is about holds that end.
func (s *Statement) IsJob() bool { return s != nil && !s.Leaders.Known }

// Limit returns the age at which a hold is overdue, if there is one. The statement may be nil.
func (s *Statement) Limit() (limit time.Duration, isLimited bool) {
	if s == nil || s.MaxHold == 0 || s.MaxHold == AnyLength {
		return 0, false
	}
	return s.MaxHold, true
}

// Key returns the key that the statement names, if it names only one. Brackets and backslashes alone are part of
// a key, as in job:sync[eu] or a PHP class name.
func (s *Statement) Key() (key string, isWhole bool) {
	if !strings.ContainsAny(s.Glob, "*?") {
		return s.Glob, true
	}
	return dialect.GlobName(s.Glob)
}

// Pattern is the Redis glob that matches the statement's keys.
func (s *Statement) Pattern() string {
	key, isWhole := s.Key()
	if !isWhole {
		return s.Glob
	}
	return strings.TrimSuffix(dialect.PrefixGlob(key), "*")
}

// Matches reports whether the statement is about a key, even if another one takes precedence.
func (s *Statement) Matches(key string) bool {
	if !strings.ContainsAny(s.Glob, "*?") {
		return key == s.Glob
	}
	return dialect.GlobMatches(s.Glob, key)
}

// IsCoveredBy reports whether a scan for some globs is sure to find all keys of the statement.
func (s *Statement) IsCoveredBy(globs []string) bool {
	key, isWhole := s.Key()
	if isWhole {
		return dialect.MatchesAny(globs, key)
	}
	return slices.ContainsFunc(globs, func(glob string) bool {
		prefix, isOpen := strings.CutSuffix(glob, "*")
		_, isPlain := dialect.GlobName(prefix)
		return glob == s.Glob || isOpen && isPlain && strings.HasPrefix(s.Glob, prefix)
	})
}

// Statements has at most one statement for each glob.
type Statements []Statement

// Of returns the statement that applies to a key, or nil. A whole key wins, and then the longest glob.
func (all Statements) Of(key string) (best *Statement) {
	for i := range all {
		s := &all[i]
		if s.Matches(key) && (best == nil || s.precedes(best)) {
			best = s
		}
	}
	return best
}

func (s *Statement) precedes(other *Statement) bool {
	_, isWhole := s.Key()
	_, isOtherWhole := other.Key()
	if isWhole != isOtherWhole {
		return isWhole
	}
	// The order of the list must not decide, since two processes may have read it from different sources.
	return cmp.Or(cmp.Compare(len(other.Glob), len(s.Glob)), strings.Compare(s.Glob, other.Glob)) < 0
}

// With adds those of other statements whose globs have none yet.
func (all Statements) With(others Statements) Statements {
	merged := slices.Clone(all)
	for _, other := range others {
		if !slices.ContainsFunc(merged, func(s Statement) bool { return s.Glob == other.Glob }) {
			merged = append(merged, other)
		}
	}
	return merged
}
