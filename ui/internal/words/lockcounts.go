package words

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Census is what the brief of a deployment tells of all its locks.
type Census struct {
	Locks int // all but those that are gone or may be data
	Held  int // those of them for which [IsHeld] is true
	// Silent counts the locks whose holder does not renew them, and Oldest is one of them.
	Silent int
	Oldest *inspect.Lock
	// Waiting counts the known waiters of all locks, and WaitingSince is when the first began.
	// Awaited has the most waiters of the locks with a long wait or a problem; it may be nil.
	Waiting      int
	Awaited      *inspect.Lock
	WaitingSince time.Time
	// FirstEnd and LastEnd are about the leases that still run of locks in the state Unknown.
	FirstEnd, LastEnd time.Time

	hints  hints
	first  *inspect.Lock // whose lease ends at FirstEnd
	lapsed int           // leases that have run out
	noTTL  int
	vague  bool // some lease may end sooner than is known

	weakest       *inspect.Margin // nil while all locks have all votes
	withoutQuorum int             // locks that may have a holder, but have no known quorum
}

// IsHeld reports whether a lock counts as held, wherever the live view has such a number. A hot lock that is read
// while it changes hands counts too, as its row says HELD.
func IsHeld(l *inspect.Lock) bool {
	isChangingHands := l.Hot() && l.State != inspect.Expired
	return l.IsCertain() && (l.State == inspect.Held || isChangingHands)
}

// HeldLocks is "14 held locks".
func HeldLocks(n int) text.Safe { return Plural(n, "held lock", "held locks") }

// AddLease counts the lease of a lock in the state Unknown.
func (c *Census) AddLease(l *inspect.Lock, now time.Time) {
	end, atMost := l.LeaseEnd()
	switch left, known := end.Remaining(now); {
	case end.Never:
		c.noTTL++
	case !known:
	case left == 0:
		c.lapsed++
	default:
		c.vague = c.vague || atMost
		if c.first == nil || end.At.Before(c.FirstEnd) {
			c.first = l
			c.FirstEnd = end.At
		}
		if end.At.After(c.LastEnd) {
			c.LastEnd = end.At
		}
	}
}

// sample counts locks of one kind, and keeps the one held longest.
type sample struct {
	n      int
	oldest *inspect.Lock
}

func (s *sample) add(l *inspect.Lock, n int) {
	s.n += n
	if s.oldest == nil || !l.HeldSince.IsZero() && l.HeldSince.Before(s.oldest.HeldSince) {
		s.oldest = l
	}
}

// hints is the part of a [Census] about statuses, and about waiters that are not recorded.
type hints struct {
	// hidden counts the locks whose waiters are not known, and hiddenHeld the held ones among them.
	hidden, hiddenHeld int

	uncertain int // possible locks, of whose waiters nothing is known until a trace confirms them
	likely    int
	severe    sample // locks whose status is no problem, but which have a finding of high severity
	// worst are the locks with the worst status, if that is a problem.
	worst  sample
	status inspect.Status
	// hasStray says that a listed lock has no quorum, although that is no problem.
	hasStray bool
}

// AddHints counts the status of n locks like l, and what is known about their waiters.
// Of a lock that is gone only the findings count: a bug that a trace found outlasts the hold.
func (c *Census) AddHints(l *inspect.Lock, n int) {
	h := &c.hints
	isSevere := func(f inspect.Finding) bool { return f.Severity == inspect.High }
	if !l.Status().Problem() && slices.ContainsFunc(l.Findings, isSevere) {
		h.severe.add(l, n)
	}
	// A hot lock and one with a convoy are only free between two holds.
	if IsGone(l) && !l.Hot() && l.Status().Name != inspect.StatusConvoy {
		return
	}

	if l.CopyVerdict() == inspect.CopiesStray { // it is not held, and keeps no client waiting
		h.hasStray = true
		return
	}

	isTraced := l.TraceResult != nil && l.TraceResult.Continuous
	if l.Status().Name == inspect.StatusPerhaps {
		h.uncertain += n
	} else if !isTraced && l.IsCertain() && mayHideWaiters(l) {
		h.hidden += n
		if IsHeld(l) {
			h.hiddenHeld += n
		}
	}
	if l.LikelyAwaited() && l.Status().Name != inspect.StatusPerhaps {
		h.likely += n
	}

	switch s := l.Status(); {
	case !s.Problem():
	case h.worst.n == 0 || s.Rank() < h.status.Rank():
		h.worst = sample{n, l}
		h.status = s
	case s == h.status:
		h.worst.add(l, n)
	}
}

func mayHideWaiters(l *inspect.Lock) bool {
	if !l.Waiters.Known || l.LikelyAwaited() {
		return true
	}
	return l.Hot() && l.TraceResult == nil
}

// Likely counts the locks that are [inspect.Lock.LikelyAwaited].
func (c Census) Likely() int { return c.hints.likely }

// HiddenWaiters says of how many locks the waiters are not visible, "" if of none.
func (c Census) HiddenWaiters() text.Safe {
	h := &c.hints
	switch {
	case h.hidden == 0:
		return ""
	case h.hiddenHeld == 0:
		return "waiters unknown for " + Plural(h.hidden, "lock", "locks")
	}
	share := onlyIf(h.hiddenHeld < c.Held, text.Count(h.hiddenHeld)+" of ")
	return "waiters unknown for " + share + HeldLocks(c.Held)
}
