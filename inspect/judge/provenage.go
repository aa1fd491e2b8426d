package judge

import (
	"math"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
	"dlock/inspect/timeorder"
)

// A release needs more proof of an age than a warning does. This file leaves out what is only likely, and what rests on
// the clock of the holder or of the server alone.

// ProvenAge is how long the first owner has certainly held a lock.
type ProvenAge struct {
	// AtLeast is zero unless Known, and with Exact it is the age itself.
	AtLeast      time.Duration
	Known, Exact bool
	// Doubt is a clause that says why no more is proven, or "".
	Doubt string

	estimated bool // Lock.HeldSince is earlier than what is proven
}

// unproven is Lock.provenSince if nothing but the idle time can prove an age.
const unproven evidence.Moment = math.MaxInt64

// ProvenAge is the part of [Lock.Age] that a release may rely on. Pass the time of the read.
func (l *Lock) ProvenAge(now time.Time) (p ProvenAge) {
	l = l.WithoutReport()
	since := l.ProvenSince()
	p.estimated = !since.Equal(l.HeldSince)
	if !since.IsZero() && (!p.estimated || since.Before(now)) {
		p.AtLeast = max(0, now.Sub(since))
		p.Known = true
		p.Exact = l.startSeen() && !p.estimated
	}
	if l.Idle.Known { // an acquisition writes the key
		p.AtLeast = max(p.AtLeast, l.ProvenIdle(now))
		p.Known = true
	}
	if l.OnRedis() {
		p.Doubt = l.doubtOfAge(now)
	}
	return p
}

// ProvenSince is [Lock.HeldSince] as far as it is proven, or zero. It may include a [Report].
func (l *Lock) ProvenSince() time.Time {
	owner, _ := l.Holder()
	isFromValue := l.OnRedis() && (l.ageAssumed() || l.HeldSince.Equal(owner.Since))
	switch {
	case l.HeldSince.IsZero(), l.provenSince == unproven, l.provenSince == 0 && isFromValue:
		return time.Time{}
	case l.provenSince > evidence.MomentOf(l.HeldSince):
		return l.provenSince.Time()
	}
	return l.HeldSince
}

// LimitProof makes [Lock.ProvenSince] no earlier than a time. Call it on a copy.
func (l *Lock) LimitProof(since time.Time) {
	l.provenSince = max(l.provenSince, evidence.MomentOf(since))
}

// TakeAge gives a copy of a lock the age, and its proof, that another read has of the same hold.
func (l *Lock) TakeAge(from *Lock) {
	l.HeldSince = from.HeldSince
	l.HeldIsMinimum = from.HeldIsMinimum
	l.provenSince = from.provenSince
}

// fillProof follows the lock's own HeldSince.
func (c *Case) fillProof() {
	l := c.lock
	tr := c.track
	if c.Store != dialect.Redis || l.HeldSince.IsZero() {
		return
	}
	since := tr.firstSeen
	if tr.provenAt != 0 {
		since = min(since, tr.provenAt)
	}
	if tr.granted != 0 { // by the server's clock
		since = min(since, tr.granted+evidence.Moment(max(0, l.ClockOffset().Value)))
	}
	if tr.tracked.tokenUnknown {
		since = unproven
	}
	if since > evidence.MomentOf(l.HeldSince) {
		l.provenSince = since
	}
}

func (l *Lock) doubtOfAge(now time.Time) string {
	owner, _ := l.Holder()
	offset := l.ClockOffset().Value
	doubted := l.Idle.Value - l.ProvenIdle(now)
	switch {
	case doubted > 0 && doubted <= offset:
		return "the server's clock is " + timetext.Rounded(offset) + " ahead of this machine's"
	case doubted > 0:
		return "the idle time may be left from an LFU maxmemory-policy or another setting of the server's clock"
	case owner.Since.IsZero():
		return "the value does not show when the lock was acquired"
	case dialect.AgeIsEstimate(l.Library):
		return "the age of " + l.Library + " locks is an estimate"
	}
	return "the timestamp in the value is no proof"
}

// WithoutEstimates returns the lock as a confirmation shows it: with no age but the proven one.
func (l Lock) WithoutEstimates(now time.Time) Lock {
	l = *l.WithoutReport()
	p := l.ProvenAge(now)
	l.EstimatedSince = time.Time{}
	l.provenSince = 0
	if p.estimated {
		l.HeldSince = time.Time{}
		l.HeldIsMinimum = true
	}
	if p.estimated && p.Known {
		l.HeldSince = now.Add(-p.AtLeast)
	}
	return l
}

// OverdueLimit is the age at which the lock is overdue: its stated limit, or else that of its group, which may be nil.
func (l *Lock) OverdueLimit(g *Group, now time.Time) (limit time.Duration, isLimited bool) {
	if l.Stated != nil {
		return l.Stated.Limit()
	}
	usual := l.Assess(g, now).Usual
	return usual.Limit, usual.Known
}

// ProvenOverdue reports whether the lock is [Lock.Overdue] by its proven age. A hold with a shorter TTL than its
// group had so far is estimated to be old from its first moment.
func (l *Lock) ProvenOverdue(g *Group, now time.Time) bool {
	p := l.ProvenAge(now)
	usesEstimate := p.estimated || !l.EstimatedSince.IsZero() || l.ownSince != 0
	if l.hasConstantValue() {
		usesEstimate = true
		p.AtLeast = l.WithoutReport().timeWithoutWrite(now)
	}
	switch {
	case !l.Overdue():
		return false
	case l.Stated != nil:
		limit, isLimited := l.Stated.Limit()
		return isLimited && p.AtLeast >= limit
	case g != nil && g.Reported:
		return false
	}
	return !usesEstimate || g.IsOutlastedBy(p.AtLeast, now)
}

// timeWithoutWrite is how long the key has certainly not been acquired again. Polls do not see a handover to a
// holder with the same value: it looks like a renewal, or like nothing at all if there is no TTL.
func (l *Lock) timeWithoutWrite(now time.Time) time.Duration {
	since := l.ProvenSince()
	if l.Expiry.Never || since.IsZero() {
		return l.ProvenIdle(now)
	}
	lastWrite := timeorder.Later(since, l.LastRenewal)
	return max(l.ProvenIdle(now), now.Sub(lastWrite))
}
