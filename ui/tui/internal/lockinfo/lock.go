// Package lockinfo derives from snapshots what several views need, and draws nothing: predicates
// on a lock, the counts and the order "worst first", and the marked locks.
package lockinfo

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/timeorder"
	"dlock/ui/tui/internal/fn"
)

// OwnerIndex is the index of the owner with this token, -1 if there is none.
func OwnerIndex(owners []inspect.Owner, token string) int {
	return slices.IndexFunc(owners, func(o inspect.Owner) bool { return o.Token == token })
}

// HasCopies reports whether any node that answers has the key.
func HasCopies(l *inspect.Lock) bool { return slices.ContainsFunc(l.Copies, HasKey) }

// IsOverdue reports whether the filter word "overdue" matches a lock. That does not depend on the time.
func IsOverdue(l *inspect.Lock) bool { return l.Is(string(inspect.StatusOverdue), time.Time{}) }

// HasKey reports whether a node stores the lock's key, with any token.
func HasKey(c inspect.Copy) bool {
	return c.Answer == inspect.AnswerHeld || c.Answer == inspect.AnswerOther
}

// Notable reports whether an event is more than what healthy locks do all day.
func Notable(e *inspect.Event) bool {
	switch e.Kind {
	case inspect.Taken, inspect.Renewed, inspect.Released, inspect.Ended, inspect.HandedOver,
		inspect.WentNoTTL: // some libraries never set a TTL
		_, alarm := e.Status() // a loss has the kind Released
		return alarm
	}
	return true
}

// SoleToken is the token of the one owner a lock has, "" where it has several,
// several may be it or none is known.
func SoleToken(l *inspect.Lock) string {
	if o, ok := l.Holder(); ok && !l.Disputed() && len(l.Holders()) < 2 {
		return o.Token
	}
	return ""
}

// ByID finds a lock in a snapshot; it returns nil if there is none.
func ByID(s *inspect.Snapshot, id inspect.ID) *inspect.Lock {
	return fn.Find(s.Locks, func(l *inspect.Lock) bool { return l.ID == id })
}

// ReadAt is when a node last replied about the lock.
func ReadAt(l *inspect.Lock) time.Time { return LastReply(l, func(*inspect.Copy) bool { return true }) }

// LastReply is ReadAt for the nodes whose copy meets a condition.
func LastReply(l *inspect.Lock, meets func(*inspect.Copy) bool) (at time.Time) {
	for i := range l.Copies {
		if c := &l.Copies[i]; meets(c) {
			at = timeorder.Later(at, c.SampledAt)
		}
	}
	return at
}

// HasStuckHold reports whether an alarm says that the present hold has lasted too long, whatever --stuck-after is.
func HasStuckHold(l *inspect.Lock) bool {
	switch l.HoldStatus().Name {
	case inspect.StatusBlocking, inspect.StatusDeadlock, inspect.StatusLeak, inspect.StatusLeaked:
		return true
	}
	return IsOverdue(l)
}
