package diagnosis

import (
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// A leak is released by a glob, and the advice depends on which other locks that glob matches. JSON output may need
// this advice for thousands of leaks, so this file finds the matches by a binary search for the glob's prefix, instead
// of testing every lock each time.

// globMatchesLock reports whether a glob matches a lock that meets a condition. Companion keys do not count.
func (w Writer) globMatchesLock(glob string, meets func(*inspect.Lock) bool) bool {
	locks := w.Snapshot.Locks
	if w.sortedLocks != nil {
		locks = withPrefix(w.sortedLocks(), plainPrefix(glob))
	}
	return slices.ContainsFunc(locks, func(l *inspect.Lock) bool {
		return l.Companion == nil && dialect.GlobMatches(glob, l.ID.Key) && meets(l)
	})
}

// plainPrefix returns the part of a glob before its first special character.
func plainPrefix(glob string) string {
	end := strings.IndexAny(glob, `*?[\`)
	if end < 0 {
		return glob
	}
	return glob[:end]
}

func sortedByKey(locks []*inspect.Lock) []*inspect.Lock {
	return slices.SortedFunc(slices.Values(locks), func(a, b *inspect.Lock) int {
		return strings.Compare(a.ID.Key, b.ID.Key)
	})
}

// withPrefix returns those of the sorted locks whose keys begin with a prefix.
func withPrefix(sorted []*inspect.Lock, prefix string) []*inspect.Lock {
	first, _ := slices.BinarySearchFunc(sorted, prefix, func(l *inspect.Lock, key string) int {
		return strings.Compare(l.ID.Key, key)
	})
	end := first
	for end < len(sorted) && strings.HasPrefix(sorted[end].ID.Key, prefix) {
		end++
	}
	return sorted[first:end]
}
