package words

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// IsGone leaves out a hot lock between two holds, whose row would otherwise keep jumping.
func IsGone(l *inspect.Lock) bool { return l.State == inspect.Expired && !l.Hot() }

// IsOver reports whether a lock is gone and needs no attention.
func IsOver(l *inspect.Lock) bool { return IsGone(l) && !l.Status().Problem() }

// KeyOutlivesLock reports whether a node still has the key of a lock that is free. Some libraries keep a holder's
// deadline in the value, and leave the key to the next holder.
func KeyOutlivesLock(l *inspect.Lock) bool {
	hasKey := func(c inspect.Copy) bool { return c.Answer == inspect.AnswerFree && c.Type != "" }
	isFree := l != nil && l.OnRedis() && l.State == inspect.Expired
	return isFree && slices.ContainsFunc(l.Copies, hasKey)
}

// NoHolderLeft explains [KeyOutlivesLock].
const NoHolderLeft = "the key exists, but its value shows that the lock has expired or was released"

// Rows counts the rows of a list of locks. Its parts add up to the length of the list.
type Rows struct {
	Locks    int // a lock that is gone counts as long as it is a problem
	Possible int // possible locks, and named keys that look like data
	Gone     int
}

// Add counts n rows like that of l.
func (r *Rows) Add(l *inspect.Lock, n int) {
	switch {
	case IsOver(l):
		r.Gone += n
	case !l.IsCertain():
		r.Possible += n
	default:
		r.Locks += n
	}
}

// Plus is the sum of two counts.
func (r Rows) Plus(o Rows) Rows {
	return Rows{r.Locks + o.Locks, r.Possible + o.Possible, r.Gone + o.Gone}
}

// Len is the number of rows.
func (r Rows) Len() int { return r.Locks + r.Possible + r.Gone }

// Text is "36 locks + 1 possible + 3 gone".
func (r Rows) Text() text.Safe {
	message := text.Count(r.Locks) + " lock"
	if r.Locks != 1 {
		message += "s"
	}
	if r.Possible > 0 {
		message += " + " + text.Count(r.Possible) + " possible"
	}
	if r.Gone > 0 {
		message += " + " + text.Count(r.Gone) + " gone"
	}
	return message
}

// HasAlarmElsewhere reports whether a lock with this status is stuck, and part of another lock's problem.
func HasAlarmElsewhere(s inspect.Status) bool {
	return s.Name == inspect.StatusChained || s.Name == inspect.StatusLeaked
}
