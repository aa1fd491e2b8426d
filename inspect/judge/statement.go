package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// This file says which of the user's statements applies to a key. statement_hold.go has what follows for a hold, and
// statement_leader.go for a missing leader. statement_masked.go is about those whose glob is masked.

// AnyLength is the [Statement.MaxHold] of locks for which a hold of any length is normal.
const AnyLength = holds.AnyLength

// The bounds of statements, whether they come from the user or from an exporter.
const (
	// MaxStatements bounds a list of them, since each key is compared with all.
	MaxStatements = 500
	MaxLeaders    = 100_000
	MinLimit      = time.Second
	// Forever is the length above which a limit is [AnyLength], so that sums of times cannot overflow.
	Forever = 100 * 365 * 24 * time.Hour
)

// LimitOf returns the [Statement.MaxHold] for a stated length, if that is within the bounds.
func LimitOf(length time.Duration) (maxHold time.Duration, isValid bool) {
	if length > Forever {
		return AnyLength, true
	}
	return length, length >= MinLimit
}

// IsLeaderCount reports whether a stated number of leaders is within the bounds.
func IsLeaderCount(n int) bool { return 0 <= n && n <= MaxLeaders }

// Statement is what the user knows about the locks that match a glob. It replaces each guess from the length of a hold.
type Statement struct {
	// Glob is a Redis glob.
	Glob string
	// MaxHold is the longest normal hold, or [AnyLength]. It is zero if only Leaders is stated.
	MaxHold time.Duration
	// Leaders is how many of the locks are always held and renewed.
	Leaders evidence.Maybe[int]
	// LeaderGlob is set only by [Statements.Of], if Leaders was stated for another glob than MaxHold.
	LeaderGlob string
}

// GlobOfLeaders is the glob for which Leaders was stated.
func (s *Statement) GlobOfLeaders() string { return cmp.Or(s.LeaderGlob, s.Glob) }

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

// Pattern is the glob to send to a server. It is Glob, unless that is a key with a PHP class name such as App\Jobs\Sync.
// As a glob that would lose its backslashes and match nothing, and no glob needs one before a letter.
func (s *Statement) Pattern() string {
	_, rest, hasBackslash := strings.Cut(s.Glob, `\`)
	if !hasBackslash || strings.ContainsAny(s.Glob, "*?") {
		return s.Glob
	}
	next, _ := utf8.DecodeRuneInString(rest)
	if !unicode.IsLetter(next) {
		return s.Glob
	}
	return strings.TrimSuffix(dialect.PrefixGlob(s.Glob), "*")
}

// Key returns the key that the statement names, if it names only one.
func (s *Statement) Key() (key string, isWhole bool) { return dialect.GlobName(s.Pattern()) }

// Matches reports whether the statement is about a key, even if another one takes precedence.
func (s *Statement) Matches(key string) bool { return dialect.GlobMatches(s.Pattern(), key) }

// IsCoveredBy reports whether a scan for some globs is sure to find all keys of the statement.
func (s *Statement) IsCoveredBy(globs []string) bool {
	key, isWhole := s.Key()
	if isWhole {
		return dialect.MatchesAny(globs, key)
	}
	return slices.ContainsFunc(globs, func(glob string) bool { return dialect.GlobCovers(glob, s.Glob) })
}

// Statements has at most one statement for each glob.
type Statements []Statement

// Of returns what is stated about a key, or nil. Its limit and its leaders each come from the statement of that kind
// that wins. A leader may hold its lock for any length, so it has no limit that its own statement wins over.
func (all Statements) Of(key string) *Statement {
	var best, leaders *Statement
	for i := range all {
		s := &all[i]
		if !s.Matches(key) {
			continue
		}
		if best == nil || s.WinsOver(best) {
			best = s
		}
		if s.IsLeader() && (leaders == nil || s.WinsOver(leaders)) {
			leaders = s
		}
	}
	if leaders == nil || leaders == best {
		return best
	}
	return &Statement{Glob: best.Glob, MaxHold: best.MaxHold, Leaders: leaders.Leaders, LeaderGlob: leaders.Glob}
}

// WinsOver decides between two statements that match one key. A whole key wins, and then the longest glob.
func (s *Statement) WinsOver(other *Statement) bool {
	_, isWhole := s.Key()
	_, isOtherWhole := other.Key()
	if isWhole != isOtherWhole {
		return isWhole
	}
	// The order of the list must not decide, since two processes may have read it from different sources.
	return cmp.Or(cmp.Compare(len(other.Glob), len(s.Glob)), strings.Compare(s.Glob, other.Glob)) < 0
}

// With adds the limits and the leaders of other statements, where their globs have none of that kind yet.
func (all Statements) With(others Statements) Statements {
	merged := slices.Clone(all)
	for _, other := range others {
		at := slices.IndexFunc(merged, func(s Statement) bool { return s.Glob == other.Glob })
		if at < 0 {
			merged = append(merged, other)
			continue
		}
		own := &merged[at]
		own.MaxHold = cmp.Or(own.MaxHold, other.MaxHold)
		if !own.IsLeader() {
			own.Leaders = other.Leaders
		}
	}
	return merged
}
