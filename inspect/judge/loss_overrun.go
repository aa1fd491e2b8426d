package judge

import (
	"fmt"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// This file detects a lock that expires and is then acquired by another client. The first holder is not
// notified, so both may be in the critical section.

const (
	// retakenWithin is how long after an expiry the next holder is reported.
	retakenWithin = time.Minute
	// retakenFor is how long the finding stays.
	retakenFor = 5 * time.Minute
	// slowPoll is how long a poll may take over a slow link, however short the refresh interval.
	slowPoll = time.Second
)

// Retaken reports whether, in the last few minutes, another client acquired the lock after a hold expired,
// was lost in a restart or was possibly evicted. The previous holder may still be working. Only a Watch can
// detect this.
func (l *Lock) Retaken() bool { return l.hasFinding(evidence.FindingRetaken) }

// Retaken reports whether this event is the acquire that made a lock [Lock.Retaken].
func (e *Event) Retaken() bool {
	r := e.Why()
	reacquired := r.Has(CauseAfterExpiry|CauseAfterLoss) || e.Kind == HandedOver && r.Has(CauseLost|CauseEvicted)
	return reacquired && !r.Has(CauseExpected)
}

// expiredHold is a hold that ran to the end of its TTL. It is immutable.
type expiredHold struct {
	token, who string
	at         time.Time
	unique     bool // no later holder writes the same token
	unseen     bool // it may have been renewed at the last moment instead
	record     holds.Hold
	comparison string
}

// followedBy takes the value of the next hold. The same one shows that it was no token, however random it looks.
func (h expiredHold) followedBy(token string) *expiredHold {
	h.record.Constant = h.record.Constant || token == h.token
	return &h
}

// trackExpiry records a hold that expired, and marks the event of an acquisition that follows soon after.
func (c *Case) trackExpiry(events []Event) {
	for i := range events {
		e := &events[i]
		before := c.track.holder
		handedOver := e.Kind == HandedOver && !e.Hot()
		endsHold := e.Kind == Ended && before.held || handedOver
		if endsHold && c.ranToExpiry() {
			c.locks.open(c.id.Key).expired = &expiredHold{
				token:  before.token,
				who:    c.holderLabel(before),
				at:     c.track.expiry.At,
				unique: !c.track.lastRead.Repeats(before.token),
				unseen: e.Why().Has(CauseMaybeRenewed),
				record: c.endedHold,
			}
		}

		s := c.locks.of(c.id.Key)
		isAcquisition := e.Kind == Taken || e.Kind == HandedOver
		if !isAcquisition || s == nil || s.expired == nil {
			continue
		}
		// The event's token may be masked.
		next, _ := c.verdict.holder()
		anotherClient := next.token != s.expired.token || !s.expired.unique
		if !e.Hot() && anotherClient && c.now.Sub(s.expired.at) <= retakenWithin {
			r := e.Why()
			r.Cause |= CauseAfterExpiry
			s.unexplained = s.expired.followedBy(next.token)
			if c.explainExpiry(s, c.Holds.Group(c.id.Key)) {
				r.Comparison = s.retaken.comparison
			} else if !e.Retaken() {
				r.Cause |= CauseExpected
			}
			e.withReason(r)
		}
		s.expired = nil
	}
	c.reviewExpiry()
}

// explainExpiry makes the unexplained expiry an alarm if the group shows that it is one.
func (c *Case) explainExpiry(s *lockHistory, g *Group) bool {
	h := *s.unexplained
	if h.record.Failover == holds.CutOff { // its successor may have shown since that the lock is renewed
		h.record.Failover = c.Holds.FailoverOfExpiry(c.id.Key, h.record)
	}
	if !g.ExpiryIsAlarm(h.record) {
		return false
	}
	h.comparison = comparison(g, h.record.TTL)
	s.retaken = &h
	s.unexplained = nil
	return true
}

// reviewExpiry applies evidence that came after the next acquisition, such as the group's first release.
func (c *Case) reviewExpiry() {
	s := c.locks.of(c.id.Key)
	if s == nil {
		return
	}
	if s.unexplained != nil && c.now.Sub(s.unexplained.at) >= retakenFor {
		s.unexplained = nil
	}
	if s.unexplained != nil && c.explainExpiry(s, c.Holds.Group(c.id.Key)) {
		expiry := "the lock expired at " + s.retaken.at.Format(time.TimeOnly) + " and was reacquired"
		c.eventFor(AlarmRaised, holder{}, Reason{
			Cause:      CauseAfterExpiry,
			Note:       expiry,
			Comparison: s.retaken.comparison,
		})
	}
	if h := c.retaken(); h != nil && c.Holds.ExpiryIsRefuted(c.id.Key, h.record) {
		s.retaken = nil
		c.eventFor(AlarmEnded, holder{},
			Reason{Note: "two-holders? withdrawn: the earlier hold was released or spanned a failover, or the key is not a lock"})
	}
}

// ranToExpiry reports whether the hold that has just ended expired, and its holder may rely on it.
func (c *Case) ranToExpiry() bool {
	tr := c.track
	if c.Store != dialect.Redis || tr.identity.Is != dialect.Lock || !c.seenUntilExpiry() {
		return false
	}
	// Some libraries let the key expire on purpose, and a shared lock allows other holders.
	behaviour := tr.lastRead.Recognised().Habits
	meantToBeReleased := (!behaviour.Lingers || c.wasRenewed()) && !behaviour.Enqueued
	return meantToBeReleased && !tr.lastRead.Shared()
}

// seenUntilExpiry reports whether the hold that has just ended was last seen so close to its
// expiry that a release in between is unlikely. A key that is merely missing at a read
// after its expiry may have been released long before.
func (c *Case) seenUntilExpiry() bool {
	tr := c.track
	if tr.holder != tr.tracked || tr.holder.tokenUnknown {
		return false
	}
	if notified := c.notifiedEnd(tr.holder); notified != 0 || tr.samples < 2 {
		return notified == evidence.KeyExpired
	}
	last := c.lastQuorumAt(tr.holder)
	shortlyBefore := tr.expiry.At.Sub(last.Time()) <= min(tr.fullTTL/3, 2*max(c.interval, slowPoll))
	return last != 0 && c.endOf(tr.holder, tr.expiry) == Ended && shortlyBefore
}

// mayHaveExpiredFirst reports whether a TTL that was reset may have expired first, so that the same value is
// another client's. A polling client reacquires the key before any read finds it missing.
func (c *Case) mayHaveExpiredFirst(h holder) bool {
	if !c.track.lastRead.Repeats(h.token) || !c.ranToExpiry() {
		return false
	}
	isLateRenewal := c.track.wasExtended && c.storedOwnToken()
	return !isLateRenewal
}

// Counted records a node's counts of evicted and expired keys, and its last flush.
func (t *History) Counted(node string, f *evidence.Facts) {
	t.recordPromotion(node, f)
	t.nodes.of(node).readServer(f)
	if t.Quorum > 1 {
		t.nodes.of(node).rejectsLocks = DeploymentFacts{}.rejectionBy(ServerFacts{Name: node, Facts: *f}) != RejectsNone
	}
	t.nodes.of(node).updateCounts(f, t.now)
}

// notExpiredOn reports whether a node's copy was due to expire by the time of its newest reply,
// and the node has expired no key meanwhile. A client has then deleted or renewed it.
func (c *Case) notExpiredOn(n int) bool {
	b := c.ballots[n]
	last := c.track.nodes[n].sample()
	if last.Presence != evidence.Present || endKind(last.Expiry(), b.Sample.Asked) != Ended {
		return false
	}
	return c.past(b).expiredNoKey(period{last.Expiry().At.Add(-evidence.RenewalStep), b.Sample.Received()})
}

// expiryRuledOut reports whether [Case.notExpiredOn] holds for every reachable node that had the holder's
// token. It is false for a shared lock, whose holder can expire while the key stays.
func (c *Case) expiryRuledOut(h holder) (ruledOut bool) {
	if c.track.lastRead.Shared() {
		return false
	}
	for n, b := range c.ballots {
		nt := c.track.nodes[n]
		if last := nt.ballot(b.Node); b.voteKnown() && nt.answered() && last.has(h) {
			ruledOut = c.notExpiredOn(n)
			if !ruledOut {
				break
			}
		}
	}
	return ruledOut
}

// holderLabel names a holder in a sentence: by its name, else by its token if that is unique or a name, else "".
func (c *Case) holderLabel(h holder) string {
	name := dialect.SharedName(c.id.Key, c.shownToken(h), c.ownerName(h))
	if name != "" {
		return clip(name)
	}
	mayBeSecret := dialect.HasPrivateValues(c.id.Key) && !c.masksHolder(h)
	if mayBeSecret || h.tokenUnknown {
		return ""
	}
	token := c.shownToken(h)
	if c.track.lastRead.Repeats(h.token) {
		return clip(dialect.SharedName(c.id.Key, token, dialect.Chosen(token)))
	}
	return "token " + dialect.Excerpt(token)
}

// retaken returns the expired hold that the finding is about, or nil.
func (c *Case) retaken() *expiredHold {
	if s := c.locks.of(c.id.Key); s != nil && s.retaken != nil && c.now.Sub(s.retaken.at) < retakenFor {
		return s.retaken
	}
	return nil
}

func (c *Case) retakenText() string {
	// The lock may have changed hands again since, so this need not be the previous holder.
	h := c.retaken()
	who := "its holder at that time"
	if h.who != "" {
		who += ", " + h.who + ","
	}
	how := "with no release seen, and was reacquired"
	compared := ""
	if h.unseen {
		how = "and was reacquired, or was renewed at the last moment"
	}
	if h.comparison != "" {
		compared = " In its group, " + h.comparison + "."
	}
	expiry := fmt.Sprintf("The lock expired at %s %s: %s may still be running.", h.at.Format(time.TimeOnly), how, who)
	return c.failoverOfRetaken().Explain(expiry) + compared
}

// retakenDespiteRenewals reports whether the holder of the expired hold would have renewed it, had it kept running.
func (c *Case) retakenDespiteRenewals() bool {
	expired := c.retaken()
	isAboutLoss := lostHoldIs(func(h *lostHold) bool { return h.retaken })(c)
	if expired == nil || isAboutLoss || c.failoverOfRetaken() == holds.RenewedOnOldPrimary {
		return false
	}
	presentHoldRenewed := c.held() && c.wasRenewed()
	return expired.record.Renewed || presentHoldRenewed || c.Holds.WasRenewed(c.id.Key)
}

func (c *Case) retakenAdvice() string { return c.failoverOfRetaken().Advice(c.adviceAboutHolder()) }

func (c *Case) adviceAboutHolder() string {
	const check = "Check that the earlier holder has stopped. "
	if c.retakenDespiteRenewals() {
		return check + "Its renewals stopped, so look for a crash, a pause or a lost connection."
	}
	return check + "If the work can take that long, raise the TTL or renew the lock. " +
		"If the code skips the release, a longer TTL makes the waits worse."
}
