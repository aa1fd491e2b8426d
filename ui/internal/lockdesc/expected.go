package lockdesc

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// HasExpectedLock reports whether a search need not go on to all keys. A possible lock under another name may be
// a flag, which must not keep the search from the real locks.
func HasExpectedLock(s *inspect.Snapshot) bool {
	return slices.ContainsFunc(s.Locks, func(l *inspect.Lock) bool { return l.Sure() || dialect.MatchesAny(s.Scan.Match, l.ID.Key) })
}
