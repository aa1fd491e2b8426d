package release

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
)

// This file picks the locks of a running owner that are most likely left from an earlier process with its name.

// ownedLock is a lock on which the owner had a hold when the watch began.
type ownedLock struct {
	first      *inspect.Lock
	token      string
	age        time.Duration // see [apparentAge]
	hasChanged bool
}

// recordRead takes a later read of any lock.
func (a *ownerActivity) recordRead(l *inspect.Lock) {
	owned := a.locks[l.ID.Key]
	if owned == nil || l.State == inspect.Unknown {
		return
	}
	stored := owned.first.StoredToken(owned.token) // only one of the reads may be masked
	hasToken := slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool { return l.StoredToken(o.Token) == stored })
	isRenewed, byAnyHolder := IsRenewed(owned.first, l, owned.token)
	hasEnded := l.State == inspect.Expired || !hasToken
	if hasEnded || isRenewed && !byAnyHolder {
		owned.hasChanged = true
	}
}

// Suggested returns for which of the locks that are left out as [OwnerRunning] to suggest a release by key: the oldest
// of those that stayed unchanged. A hold with less than half their age is more likely a job of the running process.
// Among equals, a lock that the owner waits for comes first.
func (w *Watch) Suggested(spared []*inspect.Lock) []*inspect.Lock {
	ageOf := func(l *inspect.Lock) time.Duration { return w.owner.locks[l.ID.Key].age.Truncate(time.Second) }
	useOf := func(l *inspect.Lock) keyUse { return w.owner.trace.useOf(l.ID.Key) }
	isBefore := func(a, b *inspect.Lock) int {
		return cmp.Or(cmp.Compare(ageOf(b), ageOf(a)), cmp.Compare(useOf(b), useOf(a)), cmp.Compare(a.ID.Key, b.ID.Key))
	}

	var oldest []*inspect.Lock
	for _, l := range spared {
		owned := w.owner.locks[l.ID.Key]
		if owned == nil || owned.hasChanged || useOf(l) == written {
			continue
		}
		at, _ := slices.BinarySearchFunc(oldest, l, isBefore)
		oldest = slices.Insert(oldest, at, l)
		oldest = oldest[:min(len(oldest), MaxSuggested)]
	}
	if len(oldest) == 0 {
		return nil
	}
	leastAge := ageOf(oldest[0]) / 2
	return slices.DeleteFunc(oldest, func(l *inspect.Lock) bool { return ageOf(l) < leastAge })
}
