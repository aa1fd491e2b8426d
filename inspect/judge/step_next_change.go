package judge

import (
	"time"

	"dlock/inspect/evidence"
)

// nextChange returns when the lock's display may change without a new sample, or zero for never. ask is set
// if the nodes must be queried first: a lock that is due to expire may have been renewed.
func (c *Case) nextChange() (due time.Time, ask bool) {
	tr := c.track
	l := c.lock
	sooner := func(at time.Time, first bool) {
		if at.After(c.now) && (due.IsZero() || at.Before(due)) {
			due = at
			ask = first
		}
	}

	if h := c.retaken(); h != nil {
		sooner(h.at.Add(retakenFor), false)
	}
	if h := c.lost(); h != nil {
		sooner(h.until, false)
		if end := h.expiry.At; end.After(c.now) {
			sooner(end, false)
		}
	}
	c.alarmTimes(func(at time.Time) { sooner(at, false) })
	if l.State == Unknown {
		sooner(c.awaitedUntil(), false)
		sooner(c.hiddenUntil(), false)
	}

	if c.votesDependOnNodes() {
		sooner(c.voteChecks.schedule(c.now), false)
	}

	switch {
	case tr.turnover.hot(), tr.turnover != nil && tr.turnover.rechecked, c.awaitsLastingTokens:
		// The next read confirms a token even if it shows nothing new.
		return c.now.Add(1), false
	case c.hasOnlyAttempt(), c.recoveredToken() == recoveredJustNow:
		// A quarantine begins and ends without a change to the key.
		return c.now.Add(1), false
	case l.State == Expired:
		sooner(tr.goneAt.Time().Add(c.Tombstone), false)
		sooner(c.tracedReleaseListedUntil(), false)
		return due, ask
	case tr.start.earliest(startSource.isLocal) == bound{evidence.MomentOf(c.now), firstPoll}:
		// Right after this step, the lock gets a minimum age. If the idle time has given it one already,
		// classifying it again would only double the memory of new locks.
		return c.now.Add(1), false
	case l.State == Held:
		sooner(l.HeldSince.Add(c.StuckAfter), false)
		sooner(c.stuck.Next, true)
		sooner(c.stuck.LapsesAt, true)
		sooner(c.youngUntil(), true)
		if l.Renewing() || c.stuck.Renewing() && c.stuck.Holder.Inferred {
			sooner(c.stuck.Holder.Due.Add(1), true)
		}
		if c.now.Sub(tr.lastRenewal.Time()) < traceDelay && c.traceMayRefuteRenewal() {
			sooner(c.now.Add(1), false)
		}
		if l.Votes.Agree == l.Votes.Need {
			sooner(c.raceOverAt(), false)
		}
	}

	if end := l.Expiry.At; !end.IsZero() {
		sooner(end, true)
		sooner(end.Add(-drift(l.FullTTL)-expiringBelow(l.FullTTL, tr.samples)), true)
		sooner(end.Add(-longTTL), false) // see the finding wrong-unit
	}
	if since := l.WaitingSince(); !since.IsZero() {
		// A long wait becomes a finding, whose text contains the wait time.
		sooner(since.Add(max(0, c.now.Sub(since)).Truncate(LongWait)+LongWait), false)
	}
	if cont := tr.contention(); cont.increases >= minWaiterIncreases {
		sooner(cont.lastIncrease.Time().Add(growingFor+1), false) // the number of waiters stops counting as growing
	}
	if l.State == Held {
		c.findingTimes(func(at time.Time) { sooner(at, false) })
	}
	return due, ask
}

// findingTimes yields the times at which held-long, renewed-forever or renewal-stopped may start to apply.
func (c *Case) findingTimes(yield func(time.Time)) {
	l := c.lock
	after := func(at time.Time) { yield(at.Add(1)) }
	if since := l.HeldSince; !since.IsZero() {
		if usual, ok := usualHold(l); ok {
			after(since.Add(usual))
		}
		if l.Renewals >= minRenewalsForever && l.FullTTL > 0 {
			after(since.Add(max(time.Minute, 10*l.FullTTL)))
		}
	}
	if l.renews() > 0 {
		after(c.stuck.Holder.Due)
	}
}

// Stands reports whether l is still up to date after a node's next sample, so that it need not be
// classified again. The caller then records the sample with [Track.Repeat].
func (tr *Track) Stands(l *Lock, voter int, before, one evidence.Sample) bool {
	if !evidence.SameAnswer(before, one) || !tr.nodes[voter].answered() {
		return false
	}
	if tr.unsettled() || tr.becomesExpiring(l, one.Received()) {
		return false
	}
	if one.Presence != evidence.Present || one.Never {
		return true
	}
	// The server computed the TTL at some time during the round trip, so a slow reply that allows
	// the expiry that is shown is no reason to replace it by a less exact one.
	later := l.Copies[voter].Expiry.At.Sub(one.Expiry().At)
	return -evidence.LatencySlack <= later && later <= evidence.LatencySlack+one.Received().Sub(one.Sent())
}

// unsettled reports whether even an unchanged sample is evidence: a second one establishes the full TTL,
// and further ones confirm that TTLs differ between nodes or that votes stay missing.
func (tr *Track) unsettled() bool {
	d := tr.unusual
	skewUnconfirmed := d != nil && d.ttlsDiffer && d.ttlDifferSamples < minTTLDifferSamples
	votesMissing := d != nil && d.voteLoss != nil
	return tr.samples == 1 || skewUnconfirmed || votesMissing
}

// becomesExpiring reports whether an unchanged sample that arrives at this time would add the flag [Expiring].
func (tr *Track) becomesExpiring(l *Lock, at time.Time) bool {
	if l.State != Held || l.Expiry.At.IsZero() || l.Has(Expiring) {
		return false
	}
	return !at.Before(l.Expiry.At.Add(-drift(l.FullTTL) - expiringBelow(l.FullTTL, tr.samples)))
}

// Repeat records the TTL from an otherwise unchanged sample.
func (tr *Track) Repeat(voter int, ttl time.Duration, asked *evidence.Trip) {
	tr.nodes[voter].ttl = ttl
	tr.nodes[voter].asked = asked
}
