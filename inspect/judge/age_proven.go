package judge

import (
	"math"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/timeorder"
)

// A release needs more proof of an age than a warning does. [Lock.ProvenAge] has that whole rule.

// longestAwaitedTTL is the most of a TTL that may be left for the wait of a release to be sure to see a renewal.
const longestAwaitedTTL = time.Minute

// ProvenAge is how long the first owner has certainly held a lock.
type ProvenAge struct {
	// AtLeast is zero unless Known.
	AtLeast time.Duration
	Known   bool
	// AtMost is known if dlock has seen the acquisition, or its time in dlock's own lock.
	AtMost evidence.Maybe[time.Duration]
	// EvenIfRenewed is AtLeast for a release that need not spare a running holder.
	EvenIfRenewed time.Duration
	// SameValueFor is how long the lock has had its value without a sign of another hold, which a unique token would not
	// show if it was written again. It permits no release by age.
	SameValueFor time.Duration
	// Doubt is a clause that says why no more is proven, or "".
	Doubt string

	estimated bool // Lock.HeldSince is earlier than what is proven
}

// ProvenAge is the part of [Lock.Age] that a release may rely on. Pass the time of the read.
//
// It needs a source that age_bounds.go calls proof, and a sign that the hold is still the one that was seen then. On
// Redis that is the watch of a release, or else an unchanged expiry, unless the next hold may have that too.
//
// The time of a grant says nothing about renewals, so it counts only if the next one would be due during a release.
func (l *Lock) ProvenAge(now time.Time) ProvenAge {
	l = l.WithoutReport()
	p := l.ageOfHold(now)
	p.EvenIfRenewed = p.AtLeast
	left, _ := l.Expiry.Remaining(now)
	if !l.OnRedis() || l.ageSource() != grant || left <= longestAwaitedTTL {
		return p
	}
	p.Doubt = "over a minute of its TTL is left, so a running holder need not renew it soon"
	return p.limitedTo(l.SeenUnrenewedFor(now), p.Doubt)
}

// ageOfHold is [Lock.ProvenAge] whether or not the holder is running. The lock must have no report.
func (l *Lock) ageOfHold(now time.Time) (p ProvenAge) {
	first := l.valueSince()
	since := l.afterRewrite(first)
	p.estimated = !since.Equal(l.HeldSince)
	if !since.IsZero() && (!p.estimated || since.Before(now)) {
		p.AtLeast = max(0, now.Sub(since))
		p.SameValueFor = p.AtLeast
		p.Known = true
	}
	if l.startSeen() && first.Equal(l.HeldSince) {
		p.AtMost = evidence.Known(max(0, now.Sub(first)))
	}
	if !l.OnRedis() || l.ageSource() == releaseWatch {
		return p
	}

	p.Doubt = l.doubtOfAge()
	repeats := l.ValueRepeats()
	if repeats {
		p.SameValueFor = min(p.SameValueFor, l.sameExpiryFor(now))
	}
	switch {
	case l.Expiry.Never: // even a UUID may be that of a process, which writes it at each acquisition
		return p.limitedTo(0, "it has no TTL, so a new hold with the same value would look the same")
	case !repeats:
		return p
	case l.mayKeepDeadline():
		return p.limitedTo(0, "its value is not unique, and a new holder may have the same expiry too")
	}
	unwritten := min(l.UnaccessedFor(now), l.sameExpiryFor(now))
	return p.limitedTo(unwritten, "its value is not unique, and a client may have written it again")
}

// sameExpiryFor bounds the age of a value that repeats. Any new expiry may be an acquisition, and without a TTL polling
// takes several holds in a row for one.
func (l *Lock) sameExpiryFor(now time.Time) time.Duration {
	switch {
	case l.Expiry.Never:
		return 0
	case l.LastRenewal.IsZero():
		return math.MaxInt64
	}
	return max(0, now.Sub(l.LastRenewal))
}

func (p ProvenAge) limitedTo(most time.Duration, doubt string) ProvenAge {
	if !p.Known || p.AtLeast < most {
		return p
	}
	if p.AtLeast > evidence.IdleGrain { // else only this read has seen it, which the first doubt explains
		p.Doubt = doubt
	}
	p.AtLeast = most
	p.Known = most > 0
	p.estimated = true
	return p
}

// ValueRepeats reports whether the next holder of a lock in Redis may write the same value as the first owner.
func (l *Lock) ValueRepeats() bool {
	owner, isHeld := l.Holder()
	return isHeld && l.OnRedis() && modelOf(*l, owner.Token).Repeats(owner.Token)
}

// ValueKind is what an alarm may conclude from finding the first owner's value again. A release needs
// [Lock.ValueRepeats].
func (l *Lock) ValueKind() dialect.ValueKind {
	if !l.ValueRepeats() {
		return dialect.RandomValue
	}
	owner, _ := l.Holder()
	return modelOf(*l, owner.Token).ValueKind(owner.Token)
}

// valueSince is since when the lock has had its value according to the sources that are proof, or zero.
func (l *Lock) valueSince() time.Time {
	seen := l.FirstSeen()
	if l.HeldSince.IsZero() || l.ageSource() != grant {
		return seen
	}
	lead := max(0, l.ClockOffset().Value) // the server's clock may have been set forward since
	return timeorder.EarlierKnown(seen, l.HeldSince.Add(lead))
}

// SeenSince is since when dlock on this machine has seen the present value with no sign of another holder, or zero. Of a
// store other than Redis it is the time that the store reports.
func (l *Lock) SeenSince() time.Time { return l.afterRewrite(l.FirstSeen()) }

func (l *Lock) afterRewrite(since time.Time) time.Time {
	if since.IsZero() {
		return since
	}
	return timeorder.Later(since, l.start.rewritten.Time())
}

// FirstSeen is [Lock.SeenSince] for an alarm, to which a new TTL may be a renewal. It permits no release.
func (l *Lock) FirstSeen() time.Time {
	l = l.WithoutReport()
	switch {
	case !l.OnRedis():
		return l.HeldSince
	case l.HeldSince.IsZero(), l.start.seen == 0:
		return time.Time{}
	}
	return timeorder.Later(l.HeldSince, l.start.seen.Time())
}

// LikelySince is the earliest start of the present hold that any evidence suggests, or zero. It permits no release.
func (l *Lock) LikelySince() time.Time {
	estimated := timeorder.EarlierKnown(l.EstimatedSince, l.start.doubtfulIdle.Time())
	return timeorder.EarlierKnown(l.HeldSince, estimated)
}

// LimitProof makes [Lock.SeenSince] no earlier than a time. Call it on a copy.
func (l *Lock) LimitProof(since time.Time) {
	if !l.SeenSince().IsZero() {
		l.start.seen = max(l.start.seen, evidence.MomentOf(since))
	}
}

// TakeAge gives a copy of a lock the age, and its proof, that another read has of the same hold.
func (l *Lock) TakeAge(from *Lock) {
	l.HeldSince = from.HeldSince
	l.HeldIsMinimum = from.HeldIsMinimum
	l.start = from.start
}

func (c *Case) fillProof() {
	if !c.track.tracked.tokenUnknown {
		c.lock.start.seen = c.track.start.earliest(startSource.isSighting).at
		c.lock.start.rewritten = c.track.rewrittenAt
	}
}

// limitProof takes a time, which may be zero, at which the tracked value was written again. If the value may repeat, a
// release must take that for an acquisition, even where the age of the alarms goes on.
func (c *Case) limitProof(written time.Time) {
	tr := c.track
	at := evidence.MomentOf(written)
	if c.Store == dialect.Redis && at > tr.rewrittenAt && tr.lastRead.Repeats(tr.tracked.token) {
		tr.rewrittenAt = at
	}
}

func (l *Lock) doubtOfAge() string {
	owner, _ := l.Holder()
	switch {
	case owner.Since.IsZero():
		return "the value does not show when the lock was acquired"
	case dialect.AgeIsEstimate(l.Library):
		return "the age of " + l.Library + " locks is an estimate"
	}
	return "the timestamp in the value is no proof"
}

// WithoutEstimates returns the lock with no age but the proven one, even if its holder may be renewing it.
func (l Lock) WithoutEstimates(now time.Time) Lock {
	l = *l.WithoutReport()
	p := l.ageOfHold(now)
	l.EstimatedSince = time.Time{}
	l.start.doubtfulIdle = 0
	switch {
	case !p.estimated:
		return l
	case p.Known:
		return l.SeenFrom(now.Add(-p.AtLeast))
	}
	return l.SeenFrom(time.Time{})
}

// WithoutEarlierHolders returns the lock with no age that may be an earlier holder's. Without a TTL or a timestamp, any
// access to a value that repeats may have been an acquisition.
func (l Lock) WithoutEarlierHolders(now time.Time) Lock {
	owner, _ := l.Holder()
	looksLikeTheNext := l.Expiry.Never && owner.Since.IsZero() && l.ValueRepeats()
	wasAccessed := !l.HeldSince.IsZero() && l.UnaccessedFor(now) < now.Sub(l.HeldSince)
	if looksLikeTheNext && wasAccessed {
		return l.WithoutEstimates(now)
	}
	return l
}

// SeenFrom returns the lock with no age but that of a value which reads have shown since a time.
func (l Lock) SeenFrom(since time.Time) Lock { return l.withOnlyAge(since, firstPoll) }

// WatchedSince returns the lock with no age but that of a hold which a release has watched since a time.
func (l Lock) WatchedSince(since time.Time) Lock { return l.withOnlyAge(since, releaseWatch) }

func (l Lock) withOnlyAge(since time.Time, source startSource) Lock {
	l = *l.WithoutReport()
	l.HeldSince = since
	l.HeldIsMinimum = true
	l.EstimatedSince = time.Time{}
	l.start = lockStart{seen: evidence.MomentOf(since), source: source, hasSource: true}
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

// ProvenOverdue reports whether the lock is [Lock.Overdue] by its proven age, and by hold times that this machine has
// seen. A hold with a shorter TTL than its group had so far is estimated to be old from its first moment.
func (l *Lock) ProvenOverdue(g *Group, now time.Time) bool {
	p := l.ProvenAge(now)
	usesEstimate := p.estimated || !p.Known || !l.EstimatedSince.IsZero() || l.start.hasReport || l.ValueRepeats()
	switch {
	case !l.Overdue(), l.OnRedis() && !p.Known:
		return false
	case l.Stated != nil:
		limit, isLimited := l.Stated.Limit()
		return isLimited && p.AtLeast >= limit
	case g != nil && g.Reported:
		return g.OwnLimit > 0 && p.AtLeast >= g.OwnLimit
	}
	return !usesEstimate || g.IsOutlastedBy(p.AtLeast, now)
}

// MayBeWithinLimit reports whether a lock is overdue only by what an alarm may assume, about its group's holds or about
// its own last write. A release then must not even begin to watch it.
func (l *Lock) MayBeWithinLimit(g *Group, now time.Time) bool {
	return l.Stated == nil && g.HasUnprovenHistory() || l.mayBeNewSinceRewrite(g, now)
}

// mayBeNewSinceRewrite reports whether the lock would not be overdue if its last write was an acquisition. That is ruled
// out if the value names the client that has held it all along, or says when it was acquired. Without a TTL, an
// exporter's polls have ruled out what an access may have been.
func (l *Lock) mayBeNewSinceRewrite(g *Group, now time.Time) bool {
	isPolledElsewhere := l.Expiry.Never && l.start.hasReport
	if l.start.rewritten == 0 || isPolledElsewhere || l.ageSource() == valueStamp {
		return false
	}
	owner, _ := l.Holder()
	kind := l.ValueKind()
	namesClient := kind == dialect.HolderValue && dialect.NamesHolder(l.StoredToken(owner.Token))
	if namesClient || kind == dialect.ConstantValue { // the age of a constant has begun again already
		return false
	}
	limit, isLimited := l.OverdueLimit(g, now)
	due := l.start.rewritten.Time().Add(limit)
	freesItself := l.Stated == nil && !l.Expiry.Never && l.Expiry.At.Sub(due) < holds.ExpiresSoon // no alarm begins then
	return isLimited && (now.Before(due) || freesItself)
}

// SeenUnrenewedFor is how long dlock has seen the first owner's expiry stay the same. It is 0 without a TTL.
func (l *Lock) SeenUnrenewedFor(now time.Time) time.Duration {
	l = l.WithoutReport()
	since := l.SeenSince()
	if l.Expiry.Never || since.IsZero() {
		return 0
	}
	return max(0, now.Sub(timeorder.Later(since, l.LastRenewal)))
}

// UnaccessedFor is the longest time for which other clients may have left the key alone, or 0 without an idle time.
// It can be far too long, so it may only shorten an age that is proven otherwise.
func (l *Lock) UnaccessedFor(now time.Time) time.Duration {
	if !l.Idle.Known {
		return 0
	}
	return max(0, now.Sub(l.lastAccess(now))) + evidence.IdleGrain
}
