package judge

import (
	"cmp"
	"slices"
	"strings"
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
	TroubleMinor // a leftover, a bare quorum, a companion without its lock
	TroubleNone
	TroubleGone
)

// Trouble ranks a lock for sorting: the lower the worse. Below [TroubleExpiring]
// somebody should have a look at the lock.
func (l *Lock) Trouble() int {
	switch {
	case l.Companion != nil:
		return TroubleMinor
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

// SortLocks sorts things that have a lock as the locks of a Snapshot are sorted: by
// trouble, then by key.
func SortLocks[T any](things []T, lock func(T) *Lock) {
	type ranked struct {
		rank  int
		key   string
		thing T
	}
	order := make([]ranked, len(things))
	for n, t := range things {
		l := lock(t)
		order[n] = ranked{l.Trouble(), l.ID.Key, t}
	}
	slices.SortFunc(order, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), strings.Compare(a.key, b.key))
	})
	for n := range order {
		things[n] = order[n].thing
	}
}

// Sort puts locks into the order of a Snapshot.
func Sort(locks []*Lock) { SortLocks(locks, func(l *Lock) *Lock { return l }) }

// Compare compares by trouble, then key.
func Compare(a, b *Lock) int {
	return cmp.Or(cmp.Compare(a.Trouble(), b.Trouble()), strings.Compare(a.ID.Key, b.ID.Key))
}
