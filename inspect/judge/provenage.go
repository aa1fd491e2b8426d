package judge

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/holds"
	"dlock/inspect/internal/timetext"
)

// A release needs more proof of an age than a warning does. This file leaves out what is only likely.

// ProvenAge is how long the first owner has certainly held a lock.
type ProvenAge struct {
	// AtLeast is zero unless Known, and with Exact it is the age itself.
	AtLeast      time.Duration
	Known, Exact bool
	// Doubt is a clause that says why the lock's value proves no age, or "".
	Doubt string

	estimated bool // Lock.HeldSince rests on that value all the same
}

// ProvenAge is [Lock.Age] without the timestamps that may be older than the hold. Pass the time of the read.
func (l *Lock) ProvenAge(now time.Time) (p ProvenAge) {
	l = l.WithoutReport()
	if l.OnRedis() {
		p.Doubt, p.estimated = l.doubtOfTimestamp(now)
	}
	if !l.HeldSince.IsZero() && !p.estimated {
		p.AtLeast = max(0, now.Sub(l.HeldSince))
		p.Known = true
		p.Exact = l.startSeen()
	}
	if l.Idle.Known { // an acquisition writes the key
		p.AtLeast = max(p.AtLeast, l.Idle.Value)
		p.Known = true
	}
	return p
}

func (l *Lock) doubtOfTimestamp(now time.Time) (doubt string, inHeldSince bool) {
	owner, _ := l.Holder()
	if owner.Since.IsZero() {
		return "the value does not show when the lock was acquired", false
	}
	if dialect.AgeIsEstimate(l.Library) {
		return "the age of " + l.Library + " locks is an estimate", true
	}
	library, _ := dialect.ByName(l.Library)
	at, exact := dialect.HeldBy(library, l.ID.Key, dialect.Holder{Token: owner.Token, Since: owner.Since}, now)
	switch left, ends := l.Expiry.Remaining(now); {
	case at.IsZero():
		return "the timestamp in the value may be when the holder started or began waiting", false
	case exact, at.After(now), !l.HeldIsMinimum:
	case ends && !l.Expiry.Never && left < now.Sub(at):
		// A new hold with an old time in its value looks like this, and expires by itself.
		return fmt.Sprintf("the timestamp in the value may predate this lock, which expires in %s",
			timetext.Rounded(left.Round(time.Second))), true
	case at.Equal(at.Truncate(15 * time.Minute)): // a full hour in India or Nepal is none in UTC
		return "the timestamp in the value is exactly on the hour or a quarter hour, so it may be a job's scheduled time", true
	}
	return "", false
}

// WithoutEstimates returns the lock as a confirmation shows it: with no age but the proven one.
func (l Lock) WithoutEstimates(now time.Time) Lock {
	l = *l.WithoutReport()
	p := l.ProvenAge(now)
	l.EstimatedSince = time.Time{}
	if p.estimated {
		l.HeldSince = time.Time{}
		l.HeldIsMinimum = true
	}
	if p.estimated && p.Known {
		l.HeldSince = now.Add(-p.AtLeast)
	}
	return l
}

// ProvenOverdue reports whether the lock is [Lock.Overdue] in its group without an estimate of its age. A hold
// with a shorter TTL than the group had so far is estimated to be old from its first moment.
func (l *Lock) ProvenOverdue(g *Group, now time.Time) bool {
	if g != nil && g.Reported {
		return false
	}
	p := l.ProvenAge(now)
	// A statement or a report must not widen a release, so the proven age has to be overdue in its group too.
	usesEstimate := p.estimated || !l.EstimatedSince.IsZero() || l.Stated != nil || l.ownSince != 0
	owner, _ := l.Holder()
	if l.hasConstantValue() && owner.Since.IsZero() {
		usesEstimate = true
		p.AtLeast = l.WithoutReport().timeWithoutWrite(now)
	}
	return l.Overdue() && (!usesEstimate || holds.Outlasts(g, p.AtLeast, now))
}

// timeWithoutWrite is how long the key has certainly not been acquired again. Polls do not see a handover to a
// holder with the same value: it looks like a renewal, or like nothing at all if there is no TTL.
func (l *Lock) timeWithoutWrite(now time.Time) time.Duration {
	if l.Expiry.Never || l.HeldSince.IsZero() {
		return l.Idle.Value
	}
	lastWrite := slices.MaxFunc([]time.Time{l.HeldSince, l.LastRenewal}, time.Time.Compare)
	return max(l.Idle.Value, now.Sub(lastWrite))
}
