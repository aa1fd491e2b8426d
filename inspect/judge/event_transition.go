package judge

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

// transition is the change of one lock between two steps, from which its events are derived.
type transition struct {
	*Case
	changes       nodeChanges
	before, after holder
	lastQuorum    evidence.Moment // when the previous holder was last seen with a quorum
}

// events compares the nodes' current replies with their previous ones, and adds an event for each change of
// the lock as a whole. The first step adds none, since its locks predate the watch.
func (c *Case) events() {
	tr := c.track
	h, settled := c.verdict.holder()
	t := transition{Case: c, changes: c.compareNodes(), before: tr.holder, after: h}
	if t.before.held && (!settled || h != t.before) {
		t.lastQuorum = c.lastQuorumAt(t.before)
	}
	t.carryEvidence(settled)
	if c.steps == 0 {
		return
	}
	if settled && h != t.before {
		tr.voteLoss = nil
		tr.doubtReported = false
	}

	switch {
	case tr.turnover.hot(), c.unconfirmed && !settled:
	case c.verdict.State == Split:
		t.split()
	case !settled:
		if t.before.held && !t.before.tokenUnknown {
			c.addVoteEvents(t.changes, t.before)
		}
	case !h.held:
		t.freed()
	case !t.before.held:
		t.noTTL(t.taken())
	case t.before.tokenUnknown != h.tokenUnknown:
		t.replaced()
	default:
		t.noTTL(t.stillHeld())
	}
}

// carryEvidence keeps the evidence of how the hold ended until the lock's state is known again.
func (t *transition) carryEvidence(settled bool) {
	tr := t.track
	open := tr.contention()
	hasEvidence := open.lostInOutage != nil || open.released != 0 || tr.lastQuorum != 0
	if !settled || hasEvidence {
		open.lostInOutage = nil
		open.released = 0
		tr.lastQuorum = 0
		if !settled {
			open.lostInOutage = t.changes.lostInOutage
			open.released = t.changes.released
			tr.lastQuorum = t.lastQuorum
		}
		tr.setContention(open)
	}
}

func (t *transition) split() {
	if t.track.split {
		return
	}
	first, _ := t.verdict.trackedHolder()
	t.lock = &Lock{ID: ID{Key: t.id.Key}, Votes: Votes{Need: t.Quorum, Of: len(t.ballots)}}
	t.fillOwners()
	t.event(WentSplit, first, t.splitText())
	t.track.voteLoss = nil
	t.track.doubtReported = t.before.held
}

// freed adds the events for a lock that no client holds.
func (t *transition) freed() {
	tr := t.track
	note := ""
	if n := t.verdict.Agree; n > 0 {
		note = t.votes() + " still " + plural(n, "stores", "store") + " a token, below quorum"
	}
	switch {
	case t.before.nonToken: // the previous value was not a lock
	case t.before.held:
		if note == "" && t.isRowLock() {
			note = "or it no longer has waiters"
		}
		t.recordHold(t.addHoldEnd(t.before, tr.expiry, note), t.late())
		for _, g := range tr.contention().otherHolders {
			t.addHoldEnd(holder{held: true, token: g.Token}, g.Expiry, note)
		}
	case tr.split:
		t.eventFor(t.lastLoss(), holder{}, Reason{Cause: CauseSplitOver, Note: note})
	}
}

// taken adds the events for a lock that had no holder. It reports whether the lock is known to have been
// free; it may not have been if some nodes had not replied yet.
func (t *transition) taken() bool {
	h := t.after
	if !t.track.settled && t.notBefore(h).IsZero() {
		return false
	}
	note := t.votes()
	if slices.ContainsFunc(t.ballots, func(b *Ballot) bool { return b.voteKnown() && !b.has(h) }) {
		note += " when first seen"
	}
	t.eventFor(Taken, h, t.since(evidence.MomentOf(t.notBefore(h)), note))
	_, came := t.holderChanges()
	t.joined(slices.DeleteFunc(came, func(token string) bool { return token == h.token }))
	return true
}

func (t *transition) joined(tokens []string) {
	for _, token := range tokens {
		t.event(Taken, holder{held: true, token: token}, "shared with other holders")
	}
}

// replaced adds the events for a token that was replaced by a non-token value, or the reverse. A token that
// has merely become unreadable may still be there.
func (t *transition) replaced() {
	const what = "a non-token value"
	switch {
	case t.verdict.Strange:
		t.recordHold(t.addHoldEnd(t.before, t.track.expiry, "replaced by "+what), t.late())
	case t.before.nonToken:
		t.event(Taken, t.after, clauses(t.votes(), "previously "+what))
		t.noTTL(true)
	}
}

// stillHeld adds the events for a lock that was and is held. It reports whether the holder changed.
func (t *transition) stillHeld() bool {
	gone, came := t.holderChanges()
	oneForOne := len(gone) == 1 && len(came) == 1
	if oneForOne && len(t.track.contention().otherHolders) == 0 && t.verdict.Holders == 1 {
		t.handedOver()
		return true
	}
	for _, g := range gone {
		other := holder{held: true, token: g.Token}
		e := t.eventFor(t.endOf(other, g.Expiry), other, t.since(t.lastQuorum, "other holders remain"))
		if g.Token == t.before.token {
			t.recordHold(e, t.late())
		}
	}
	t.joined(came)
	if t.before == t.after {
		t.addSameHolderEvents(t.changes, t.after)
	}
	return false
}

func (t *transition) handedOver() {
	if t.late() { // it may have been free in between
		t.addHoldEnd(t.before, t.track.expiry, "")
		t.eventFor(Taken, t.after, t.since(t.lastQuorum, t.votes()))
		return
	}
	r := Reason{From: t.ownerName(t.before), FromToken: t.shownToken(t.before)}
	if t.endOf(t.before, t.track.expiry) == Released {
		r = t.withLoss(r)
	}
	t.recordHold(t.eventFor(HandedOver, t.after, r), false)
}

// noTTL adds the event for a hold that has just been found to have no TTL. On Redis, many libraries acquire
// without one, so the event for a new hold waits until that is no longer young.
func (t *transition) noTTL(taken bool) {
	tr := t.track
	lacksTTL := t.verdict.Expiry.Never && !t.bySession()
	isNew := !tr.noTTL && (taken || tr.settled)
	switch {
	case !lacksTTL:
	case t.Store == dialect.Redis && taken:
		tr.noTTLUnreported = true
	case t.Store == dialect.Redis && isNew:
		t.event(WentNoTTL, t.after, noTTLNote)
	case isNew:
		t.event(WentNoTTL, t.after, "not tied to a session or lease")
	}
}

const noTTLNote = "the key has no TTL"

// reportNoTTL adds the event that [transition.noTTL] has left for later. It runs once the lock has its findings.
func (c *Case) reportNoTTL() {
	tr := c.track
	if !tr.noTTLUnreported || c.lock.State == Unknown || c.youngWithoutTTL() {
		return
	}
	tr.noTTLUnreported = false
	if c.held() && c.lock.Expiry.Never {
		c.event(WentNoTTL, tr.holder, noTTLNote)
	}
}

// addHoldEnd adds the event for the end of a hold. A hold that expired is never reported as lost.
func (t *transition) addHoldEnd(h holder, e evidence.Expiry, note string) *Event {
	kind := t.endOf(h, e)
	r := t.since(t.lastQuorum, note)
	if kind == Released {
		r = t.withLoss(r)
	}
	return t.eventFor(kind, h, r)
}

// withLoss adds the causes of data loss to r, if nodes were flushed or came back from an outage without the token.
func (t *transition) withLoss(r Reason) Reason {
	r.LostOn = t.changes.lostInOutage
	if len(r.LostOn) == 0 {
		if len(t.releasedOn) > 0 {
			r.Note = clauses(r.Note, "probably released, as the node kept its data through the outage")
		}
		return r
	}
	r.Cause |= CauseLost
	if t.changes.released != 0 {
		r.Cause |= CauseRestDeleted
	} else if !t.stillStored(t.before) || !hasOneWriter(t.ballots.readingOf(t.before), t.before.token) {
		// Only a copy that the holder has not deleted shows that it was still running.
		r.Cause |= CauseUnconfirmed
	}
	for _, node := range r.LostOn {
		past := t.nodes.of(node)
		if past.wasFlushedSince(t.track.firstSeen().Time()) {
			r.Cause |= CauseFlushed
		} else if past.failover != nil {
			r.Cause |= CauseFailover
			r.Failover = past.failover
		}
	}
	return r
}

// late reports whether the previous hold may have ended long before this step.
func (t *transition) late() bool { return t.since(t.lastQuorum, "").Unseen > 0 }

// since returns the reason for a change that happened at some time after last, which is zero if unknown.
func (c *Case) since(last evidence.Moment, note string) Reason {
	if ago := time.Duration(evidence.MomentOf(c.now) - last); last != 0 && ago > longPause(c.interval) {
		return Reason{Note: note, Unseen: ago.Round(time.Second)}
	}
	return Reason{Note: note}
}

func (t *transition) votes() string {
	switch {
	case t.isRowLock():
		return "or earlier: a row lock is visible only while it has waiters"
	case t.Store != dialect.Redis || len(t.ballots) == 1:
		return ""
	}
	return fmt.Sprintf("%d of %d nodes", t.verdict.Agree, len(t.ballots))
}

// holderChanges returns the holders that have left and joined since the holders were last known.
func (c *Case) holderChanges() (gone []Hold, came []string) {
	if c.verdict.Strange {
		return nil, nil
	}
	tr := c.track
	holds := c.verdict.Tallies[:c.verdict.Holders]
	had := func(token string) bool {
		if tr.holder.held && !tr.holder.tokenUnknown && tr.holder.token == token {
			return true
		}
		return slices.ContainsFunc(tr.contention().otherHolders, func(h Hold) bool { return h.Token == token })
	}
	for _, t := range holds {
		if !had(t.Token) {
			came = append(came, t.Token)
		}
	}
	if len(holds) == 0 {
		return nil, came
	}
	has := func(token string) bool {
		return slices.ContainsFunc(holds, func(t Tally) bool { return t.Token == token })
	}
	if h := tr.holder; h.held && !h.tokenUnknown && !has(h.token) {
		gone = append(gone, Hold{Token: h.token, Expiry: tr.expiry})
	}
	for _, h := range tr.contention().otherHolders {
		if !has(h.Token) {
			gone = append(gone, h)
		}
	}
	return gone, came
}

// recordHold adds a hold that was observed from start to end to the lock's statistics, and sets the event's
// Held, which stops at the expiry, and Waited. late is set if the hold may have ended long ago.
func (c *Case) recordHold(end *Event, late bool) {
	tr := c.track
	// For a hold that only one read saw, only an upper bound of the duration is known.
	durationUnknown := late || tr.samples < 2
	if tr.holder != tr.tracked || durationUnknown || c.isRowLock() {
		return
	}
	since, minimum := tr.seenSince(c.now, c.interval)
	if since.IsZero() || minimum || since.After(c.now) {
		return
	}
	if r := tr.lastRead; r != nil && r.Recognised().Library == dialect.Dlock {
		if one, ok := r.Holder(tr.holder.token); ok && !one.Since.IsZero() && !one.Since.After(since) {
			end.Waited = evidence.Known(since.Sub(one.Since))
		}
	}
	end.Held = evidence.Known(max(0, c.untilExpiry(tr.expiry).Sub(since)))
	c.locks.hold(c.id.Key, end.Held.Value, end.Waited)
}

// addSameHolderEvents adds the events for a lock that the same token still holds: vote changes and renewals.
func (c *Case) addSameHolderEvents(changes nodeChanges, h holder) {
	tr := c.track
	v := &c.verdict
	if h.tokenUnknown {
		return
	}
	c.addVoteEvents(changes, h)
	// The quorum's expiry must have moved too, since a single copy's may jitter with its node's clock.
	later := !tr.expiry.Never && !v.Expiry.Never && v.Expiry.At.After(tr.expiry.At.Add(evidence.RenewalStep))
	isNewRenewal := changes.renewed && later && tr.lastRenewal < tr.round
	if isNewRenewal && c.renewedBy(h) >= c.Quorum {
		c.addRenewal(h)
	}
}

// addRenewal counts a renewal and adds its event. One that may have followed the expiry starts a new hold instead.
func (c *Case) addRenewal(h holder) {
	tr := c.track
	v := &c.verdict
	if c.mayHaveExpiredFirst(h) {
		c.eventFor(Ended, h, Reason{Cause: CauseMaybeRenewed})
		c.eventFor(Taken, h, Reason{Cause: CauseMaybeRenewed})
		tr.resetRenewals(c.now)
		tr.resetAge(c.now)
		return
	}

	tr.renewals++
	tr.wasExtended = tr.wasExtended || c.wasOnlyExtended(h)
	tr.beforeRenewal = c.lastQuorumAt(h)
	tr.lastRenewal = evidence.MomentOf(c.now)
	tr.renewalTimer.add(c.now, c.polledInTime())
	left, _ := v.Expiry.Remaining(c.now)
	text := timetext.Rounded(left) + " left"
	c.limitProof(c.now)
	if !c.keepsAge(h) {
		tr.resetAge(c.now)
		text += "; or reacquired, as its value is not unique"
	}
	c.event(Renewed, h, text)
}

// ownerName is the holder's name for display, or "" if it is unknown or masked.
func (c *Case) ownerName(h holder) string {
	if c.masksHolder(h) {
		return c.nameInMasked(h.token, c.storedName(h))
	}
	return c.storedName(h)
}

// storedName is the name in a holder's value, which may be part of a secret.
func (c *Case) storedName(h holder) string {
	if !h.held || h.tokenUnknown {
		return ""
	}
	for n, b := range c.ballots {
		if one, ok := b.Sample.Reading.Holder(h.token); ok {
			return one.Owner
		}
		if one, ok := c.track.nodes[n].reading.Holder(h.token); ok {
			return one.Owner
		}
	}
	if one, ok := c.track.lastRead.Holder(h.token); ok {
		return one.Owner
	}
	return ""
}

// shownToken is a holder's token, masked if it may be a secret.
func (c *Case) shownToken(h holder) string {
	if c.masksHolder(h) {
		return c.mask(h.token)
	}
	return h.token
}

// event adds an event for the lock. The returned pointer is valid until the next event is added.
func (c *Case) event(kind EventKind, h holder, note string) *Event {
	return c.eventFor(kind, h, Reason{Note: note})
}

func (c *Case) eventFor(kind EventKind, h holder, r Reason) *Event {
	c.Add(Event{
		At:      c.now,
		Kind:    kind,
		Key:     c.id.Key,
		Token:   c.shownToken(h),
		Owner:   c.ownerName(h),
		Perhaps: c.track.identity.Is == dialect.Perhaps,
	})
	e := &c.pending[len(c.pending)-1]
	e.isGuessable = c.track.isGuessable
	return e.withReason(r)
}
