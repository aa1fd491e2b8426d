package judge

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect/dialect"
)

// The ranks of [Lock.Trouble], the worst first.
const (
	TroubleSplit = iota - 1
	TroubleContested
	TroubleNoExpiry
	TroubleStuck
	TroublePartial
	TroubleUnknown
	TroubleExpiring
	TroubleMinor // a leftover, a bare quorum, an auxiliary key without its lock
	TroubleNone
	TroubleGone
)

// Trouble is the lock's sort rank in snapshots and JSON: the lower, the worse. That order is released and
// must not change. [Lock.Status] says whether a lock has a problem.
func (l *Lock) Trouble() int {
	switch {
	case l.Companion != nil:
		return TroubleMinor
	case l.State != Expired && !l.IsCertain():
		return TroubleNone
	case l.State != Held && l.State != Expired && l.Hot():
		return TroubleNone
	case l.State == Split:
		return TroubleSplit
	case l.Contested():
		return TroubleContested
	case l.State != Expired && l.Has(NoExpiry):
		return TroubleNoExpiry
	case l.State != Expired && l.Has(Stuck):
		return TroubleStuck
	case l.State == Partial:
		return TroublePartial
	case l.State == Unknown:
		return TroubleUnknown
	case l.State == Expired:
		return TroubleGone
	case l.Has(Expiring):
		return TroubleExpiring
	case l.Has(Leftover), l.Has(Degraded):
		return TroubleMinor
	default:
		return TroubleNone
	}
}

// Place refines [Lock.Trouble]: within one rank, locks that block waiters come first, and possible locks last.
func (l *Lock) Place() int {
	if l.Blocking() || l.LikelyAwaited() {
		return 2*l.Trouble() - 1
	}
	if l.IsCertain() {
		return 2 * l.Trouble()
	}
	return 2*l.Trouble() + 1
}

// Watched reports whether a row counts for alerts and exit codes. A possible lock counts only under names
// at which the user expects locks, so that a check of those cannot pass by ignoring it.
func (s *Snapshot) Watched(l *Lock) bool {
	if l.ReportedProblem() != nil {
		return true
	}
	if l.OnlyFound {
		return l.IsCertain()
	}
	// A saved document has no globs, but these flags are kept under such names only.
	if l.IsCertain() || l.Has(NoExpiry) || l.Has(Stuck) {
		return true
	}
	return slices.ContainsFunc(s.Scan.Match, func(glob string) bool {
		onlyPrefix := !s.Scan.Explicit && dialect.SharedGlob(strings.TrimSuffix(l.ID.Key, l.Resource), glob)
		return !onlyPrefix && dialect.Names(glob) && dialect.GlobMatches(glob, l.ID.Key)
	})
}

// FailsCheck reports whether a check for a word of [Lock.Is] counts a lock. One lock has the alarm of a leak, but a
// ticket or a cleanup needs all of them.
func (s *Snapshot) FailsCheck(l *Lock, word string) bool {
	countsLeaks := word == WordProblem || word == string(StatusLeak)
	asksForNonLocks := word == string(StatusPerhaps) || word == string(StatusData) || word == string(StatusNoLock)
	return (asksForNonLocks || s.Watched(l)) && (l.Is(word, s.At) || countsLeaks && l.InLeak())
}

// SortLocks sorts things by their locks, in the order of [Compare].
func SortLocks[T any](things []T, lock func(T) *Lock) {
	type ranked struct {
		rank  int
		key   string
		thing T
	}
	order := make([]ranked, len(things))
	for n, t := range things {
		l := lock(t)
		order[n] = ranked{l.Place(), l.ID.Key, t}
	}
	slices.SortFunc(order, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), strings.Compare(a.key, b.key))
	})
	for n := range order {
		things[n] = order[n].thing
	}
}

// Sort sorts locks in the order of [Compare].
func Sort(locks []*Lock) { SortLocks(locks, func(l *Lock) *Lock { return l }) }

// Compare orders locks as in a Snapshot: by [Lock.Place], then by key.
func Compare(a, b *Lock) int {
	return cmp.Or(cmp.Compare(a.Place(), b.Place()), strings.Compare(a.ID.Key, b.ID.Key))
}
