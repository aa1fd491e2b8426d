package judge

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/holds"
	"dlock/inspect/internal/timetext"
)

// This file applies a [Statement] to one lock. Package holds compares the hold with its limit.

// statedFacts turns a statement, which may be nil, into the input of package holds.
func statedFacts(s *Statement) holds.Stated {
	if s == nil {
		return holds.Stated{}
	}
	return holds.Stated{Limit: cmp.Or(s.MaxHold, AnyLength), IsLeader: s.IsLeader()}
}

// isStatedLock reports whether a statement makes a lock of a key that it names in full. A glob does that as
// any other glob of the user's. A record, or a plain word without a TTL, stays data: the user may have left out a prefix.
func (c *Case) isStatedLock(b *Ballot) bool {
	if !c.isStatedKey() {
		return false
	}
	e := b.Sample.Reading.Entry()
	if e.Type != "string" || !e.HasValue || dialect.IsRecord(e.Value) {
		return false
	}
	holder, _ := b.Sample.Reading.Holder(e.Value)
	return !b.Sample.Never || holder.PID != 0 || b.Sample.StoresRandomToken(c.id.Key)
}

// isStatedKey reports whether the statement that applies names the key in full.
func (c *Case) isStatedKey() bool {
	if c.stated == nil {
		return false
	}
	_, isWhole := c.stated.Key()
	return isWhole
}

// flagStated gives a hold past its limit the flag that other locks get from [Rules.StuckAfter].
func (l *Lock) flagStated(v holds.Verdict) {
	if l.Stated == nil || !v.Overdue {
		return
	}
	at := slices.Index(l.Flags, NoExpiry) + 1
	l.Flags = slices.Insert(l.Flags, at, Stuck)
}

// isStuckByDefault reports whether the flag [Stuck] comes from [Rules.StuckAfter]. With a statement, the
// finding "overdue" says the same.
func (c *Case) isStuckByDefault() bool { return c.lock.Has(Stuck) && c.lock.Stated == nil }

// allowedUntil is until when a stated job needs no TTL: it is not known to have passed its limit before.
func (c *Case) allowedUntil() time.Time {
	return cmp.Or(c.lock.HeldSince, c.now).Add(min(c.lock.Stated.MaxHold, Forever))
}

// limitText is a clause about a limit that was passed.
func limitText(limit time.Duration) string { return "its stated limit is " + timetext.Rounded(limit) }

// Lapsed reports whether the lock is a stated leader's, and its holder has stopped renewing it.
// It is false in a recording, whose [Snapshot.Leaders] has that fact.
func (l *Lock) Lapsed() bool { return l.lapsed }

// reportedLapse is since when a leader has stopped renewing by the word of another process, or zero. That counts if
// the lock still has the expiry that it saw. The holder is not called dead for it.
func (c *Case) reportedLapse() (since time.Time) {
	const sameExpiry = 2 * time.Second
	l := c.lock
	if !l.Stated.IsLeader() || c.Memory == nil {
		return since
	}
	isUnchanged := func(was LapsedLeader) bool {
		return was.Key == l.ID.Key && !was.Expiry.IsZero() && was.Expiry.Sub(l.Expiry.At).Abs() < sameExpiry
	}
	for _, earlier := range c.Memory.Leaders() {
		began := cmp.Or(earlier.MissingSince, c.now).Add(-earlier.Unwatched)
		if slices.ContainsFunc(earlier.Lapsed, isUnchanged) && (since.IsZero() || began.Before(since)) {
			since = began
		}
	}
	return since
}

func (c *Case) lapsedText() string {
	const text = "It is a stated leader's lock, and its renewals have stopped"
	if c.stuck.Holder.Missed() {
		return text + ": none for " + timetext.Rounded(c.stuck.Holder.Quiet) + "."
	}
	return text + "."
}

// Standing says how a hold compares with its statement.
type Standing uint8

// The standings. Only a lock that is held has one.
const (
	Unstated    Standing = iota
	WithinLimit          // any length is normal, or the hold is known to be younger than its limit
	AgeUnknown           // it may be older than its limit
	PastLimit
	Leading // it is a stated leader's, and no renewal is overdue
	Lapsed  // it is a stated leader's, whose renewals have stopped
)

// Standing compares the present hold with [Lock.Stated]. Pass the time of the Snapshot.
func (l *Lock) Standing(now time.Time) Standing {
	if l.Stated == nil || l.State != Held {
		return Unstated
	}
	limit, isLimited := l.Stated.Limit()
	start := l.earliestStart(now) // an estimate from the TTL may be that of the last renewal
	switch {
	case l.Overdue():
		return PastLimit
	case l.lapsed:
		return Lapsed
	case l.Stated.IsLeader():
		return Leading
	case !l.IsCertain():
		return Unstated
	case isLimited && (start.IsZero() || now.Sub(start) > limit+holds.PollDelay):
		return AgeUnknown
	}
	return WithinLimit
}
