package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/internal/timetext"
	"dlock/inspect/timeorder"
	"dlock/inspect/trace"
)

// This file detects holds that end before their TTL without a release, because nodes restart without their
// data, are flushed or evict the key. The holder is not notified, and may rely on the lock until the TTL expires.

const (
	// lostForever is how long to report a lost hold that had no TTL.
	lostForever = time.Hour
	// routineEviction is the longest pause within one period of evictions, and the longest hold whose end
	// during such a period is not reported.
	routineEviction = time.Minute
)

// PossiblyEvicted reports whether this event ended a hold before its TTL while a node that
// had the key was evicting keys. A release at that time looks the same.
func (e *Event) PossiblyEvicted() bool { return e.endsHold(CauseEvicted) }

// CertainlyEvicted reports whether a keyspace notification has confirmed [Event.PossiblyEvicted].
func (e *Event) CertainlyEvicted() bool { return e.endsHold(CauseNotified) }

// lostHold is a hold that ended before its TTL with no certain release. It is immutable.
type lostHold struct {
	token, who  string
	how         string // see [Reason.Loss]
	firstSeen   time.Time
	at          time.Time // when it was found missing
	until       time.Time // when to stop reporting it at the latest
	expiry      evidence.Expiry
	possible    bool // it may have been released instead
	retaken     bool
	released    bool // its remaining copies were deleted since, or sentRelease is set
	sentRelease bool // a trace has seen its holder try to release it
	unique      bool // see [hasOneWriter]
	// perNode has the tokens of a hold that had a different one on each node.
	perNode []string
}

// hasOneWriter reports whether a token identifies its holder: it is random, or only one thread writes it.
func hasOneWriter(r *evidence.Reading, token string) bool {
	return r.LooksRandom(token) || r.Thread(token) != ""
}

// holder returns the holder to look for on the nodes. It is not held if other holders write the same token.
func (h *lostHold) holder() holder { return holder{held: h.unique, token: h.token} }

// Evicted records the last time at which a node's count of evicted keys was seen to rise.
func (t *History) Evicted(node string, at time.Time) { t.nodes.of(node).recordEviction(at) }

// Kept records that a node has kept all writes up to a time through its last outage. Zero means unknown.
func (t *History) Kept(node string, through time.Time) { t.nodes.of(node).kept = through }

// survivedOn reports whether a node is known to have kept its copy of the hold through an outage, so that a
// client has deleted it since. A copy on another node shows that the holder has not.
func (c *Case) survivedOn(n int, last nodeTrack) bool {
	noticed := c.track.firstSeen().Time()
	if last.last != nil && last.last.at.After(noticed) {
		noticed = last.last.at // without its last renewal, the copy may have expired
	}
	kept := c.past(c.ballots[n]).kept
	written := !kept.Before(noticed) || !kept.Before(last.asked.End())
	return written && !c.stillStored(c.track.holder)
}

// trackLoss searches the events of this step for a lost hold, and for the next holder after one.
func (c *Case) trackLoss(events []Event) {
	tr := c.track
	if c.Store != dialect.Redis || tr.identity.Is != dialect.Lock {
		return
	}
	for i := range events {
		e := &events[i]
		mayEndEarly := tr.holder.held && (e.Kind == Released || e.Kind == HandedOver)
		if mayEndEarly && !e.Hot() && !e.EndsSplit() {
			c.recordLoss(e)
		}
	}
	c.recordPerNodeLoss()
	c.markLostHoldRetaken(events)
	c.detectRewrite()
	c.markLostHoldReleased()
}

// markLostHoldReleased records that the holder of a lost hold has finished. From then on the alarm is about the past.
func (c *Case) markLostHoldReleased() {
	h := c.lost()
	if h == nil || h.released || !h.unique {
		return
	}
	// An earlier release may have followed a failed attempt with the same token.
	sent := c.Holds.AwaitRelease(c.id.Key, trace.TokenHash(h.token)).After(h.firstSeen)
	sent = sent && !c.stillStored(h.holder())
	if !sent && !c.releaseSeen(h.holder()) {
		return
	}
	next := *h
	next.released = true
	next.sentRelease = sent
	c.keepLoss(&next)
}

// markLostHoldRetaken records that a lost lock was acquired again, and marks the event of that acquisition.
func (c *Case) markLostHoldRetaken(events []Event) {
	now, _ := c.verdict.holder()
	h := c.lost()
	if h == nil || h.retaken {
		return
	}
	if !now.held {
		now = c.perNodeHolderAfter(h)
	}
	if !now.held {
		return
	}

	s := c.locks.of(c.id.Key)
	if now == h.holder() {
		s.lost = nil // its holder has restored it
		return
	}
	next := *h
	next.retaken = true
	s.lost = &next
	if i := slices.IndexFunc(events, func(e Event) bool { return e.Kind == Taken }); i >= 0 {
		events[i].addCause(CauseAfterLoss)
		if h.possible {
			events[i].addCause(CauseUnconfirmed)
		}
	}
}

// detectRewrite detects a non-unique value that comes back with a new TTL on nodes that may have lost it. A
// polling client reacquires a lost lock before any read finds it missing.
func (c *Case) detectRewrite() {
	tr := c.track
	away := 0
	back := false
	if h, _ := c.verdict.holder(); !h.held || h != tr.holder || !tr.expiry.At.After(c.now) {
		return
	}
	written := tr.expiry.At.Add(-tr.fullTTL)
	for n, b := range c.ballots {
		past := c.past(b)
		last := tr.nodes[n]
		if past.mayHaveLostWrite(written) {
			away++
			firstSinceOutage := past.wasAwaySince(last.asked.End()) || last.presence == evidence.Absent
			if firstSinceOutage && b.voteKnown() && b.has(tr.holder) {
				back = true
			}
		}
	}

	quorumWasAway := away > len(c.ballots)-c.Quorum
	if !back || !quorumWasAway {
		return
	}
	if c.mayBeReacquired(tr.holder) && c.lost() == nil {
		c.locks.open(c.id.Key).lost = &lostHold{
			how:      "possibly lost in a restart or failover",
			at:       c.now,
			until:    c.now.Add(retakenFor),
			expiry:   tr.expiry,
			possible: true,
			retaken:  true,
		}
	}
}

// recordLoss records the hold that an event ends as lost, if there is evidence of data loss or eviction.
func (c *Case) recordLoss(e *Event) {
	tr := c.track
	if !e.Forgotten() {
		if c.endOf(tr.holder, tr.expiry) != Released || !c.evictedSince(tr.holder) {
			return
		}
		e.addCause(CauseEvicted)
		if c.notifiedEnd(tr.holder) == evidence.KeyEvicted {
			e.addCause(CauseNotified)
		}
	}

	// A shared lock allows other holders. A certain loss is not replaced by a possible one.
	old := c.lost()
	certainLossReported := old != nil && c.mayRelyOn(old) && !old.possible
	if tr.lastRead.Shared() || certainLossReported && !e.certainlyLost() {
		return
	}

	h := &lostHold{
		token:     tr.holder.token,
		who:       c.holderLabel(tr.holder),
		how:       e.Why().Loss(),
		firstSeen: tr.firstSeen().Time(),
		at:        c.now,
		expiry:    tr.expiry,
		possible:  !e.certainlyLost(),
	}
	h.released = e.Why().Has(CauseRestDeleted)
	h.unique = !tr.holder.tokenUnknown && hasOneWriter(tr.lastRead, h.token)
	c.keepLoss(h)
}

// keepLoss stores a lost hold, with the time until which it is reported.
func (c *Case) keepLoss(h *lostHold) {
	h.until = c.now.Add(retakenFor)
	switch {
	case h.released:
	case h.expiry.Never:
		h.until = c.now.Add(lostForever)
	case h.expiry.At.After(h.until):
		h.until = h.expiry.At
	}
	// A TTL is often far longer than any work in the group, and without a trace no release can end the alarm.
	if work := c.longestWork(); work > 0 {
		h.until = timeorder.Earlier(h.until, c.now.Add(max(retakenFor, work)))
	}
	c.locks.open(c.id.Key).lost = h
}

// longestWork is the age at which a hold of the lock is overdue, or zero if there is none.
func (c *Case) longestWork() time.Duration {
	mayBeQueued := c.track.lastRead.Recognised().Habits.Enqueued
	mayBeLeader := c.group().MayBeElection() && c.wasRenewed()
	if mayBeQueued || mayBeLeader {
		return 0
	}
	return c.group().Usual(holds.Age{}, c.now).Limit
}

// releaseSeen reports whether the last reachable copy of a token has just gone before its
// expiry, from a node that has neither restarted nor evicted keys. A release without a quorum
// leaves no other trace. A token that several clients write may be that of a waiter that gave up.
func (c *Case) releaseSeen(h holder) bool {
	if !h.held || h.tokenUnknown || c.stillStored(h) {
		return false
	}
	for n, b := range c.ballots {
		nt := c.track.nodes[n]
		if !b.voteKnown() || !nt.answered() || nt.torn {
			continue
		}
		last := nt.ballot(b.Node)
		read := last.Sample.Received()
		if !last.stores(h.token) || !hasOneWriter(nt.reading, h.token) {
			continue
		}
		past := c.past(b)
		keptData := !past.wasAwaySince(read) && !past.hasEvictedSince(read) && !c.flushedOn(n)
		if keptData && endKind(last.Sample.Expiry(), b.Sample.Asked) == Released {
			return true
		}
	}
	return false
}

// flushedOn reports whether a node was flushed after it last had the hold, and no notification explains the
// end. A hold that outlived the poll which noticed the flush must be older than the flush.
func (c *Case) flushedOn(n int) bool {
	b := c.ballots[n]
	last := c.track.nodes[n].sample()
	f := c.past(b).flushed
	// The time of the newest sample does not show which poll found the hold missing: nodes that
	// disagree are read again.
	outlivedPoll := last.Received().After(f.stepBefore)
	affected := !outlivedPoll || c.track.firstSeen().Time().Before(f.from)
	if !last.Received().Before(f.to) || !affected {
		return false
	}
	return endAfter(last, c.notified.of(nodeKey{b.Node.Name, c.id.Key})) == 0
}

// stillStored reports whether a reachable node has the holder's token.
func (c *Case) stillStored(h holder) bool {
	return h.held && slices.ContainsFunc(c.ballots, func(b *Ballot) bool { return b.voteKnown() && b.has(h) })
}

// evictedSince reports whether a node that lacks the holder's token has evicted keys since the holder was
// last seen with a quorum. A full cache evicts all the time, which would make every release suspect, so
// there only long holds count, and the node's finding warns of the rest.
func (c *Case) evictedSince(h holder) bool {
	if cause := c.notifiedEnd(h); cause != 0 {
		return cause == evidence.KeyEvicted
	}
	began, _ := c.track.seenSince(c.now, c.interval)
	short := began.IsZero() || c.now.Sub(began) < routineEviction
	return slices.ContainsFunc(c.ballots, func(b *Ballot) bool {
		routine := short && !c.past(b).evicted.from.After(c.track.firstSeen().Time())
		return c.mayHaveEvicted(b, h) && !routine
	})
}

// mayHaveEvicted reports whether a node lacks the holder's token, and has evicted keys since the holder was last seen.
func (c *Case) mayHaveEvicted(b *Ballot, h holder) bool {
	since := max(c.lastQuorumAt(h), c.track.firstSeen()).Time()
	return b.voteKnown() && !b.has(h) && c.past(b).hasEvictedSince(since)
}

// evictionsExplainEnd reports whether evictions alone, however routine, may have cost the holder its quorum.
func (c *Case) evictionsExplainEnd(h holder) bool {
	if c.notifiedEnd(h) != 0 {
		return false
	}
	evicting := 0
	for _, b := range c.ballots {
		isSpared := c.track.expiry.Never && b.Node.evictsOnlyWithTTL()
		if c.mayHaveEvicted(b, h) && !isSpared {
			evicting++
		}
	}
	return evicting > len(c.ballots)-c.Quorum
}

func (n *NodeStatus) evictsOnlyWithTTL() bool { return strings.HasPrefix(n.Eviction, "volatile") }

// mayRelyOn reports whether the holder of a lost hold may still assume that it holds the lock: no release
// was seen and its TTL has not expired, or some node still stores its token.
func (c *Case) mayRelyOn(h *lostHold) bool {
	unexpired := h.expiry.At.IsZero() || c.now.Before(h.expiry.At)
	return c.stillStored(h.holder()) || !h.released && unexpired
}

// lost returns the lost hold to report, or nil. One that overlapped with the next hold is still reported
// after its expiry, because the work may have been done twice.
func (c *Case) lost() *lostHold {
	s := c.locks.of(c.id.Key)
	if s == nil || s.lost == nil {
		return nil
	}
	if h := s.lost; c.now.Before(h.until) && (h.retaken || c.mayRelyOn(h)) {
		return h
	}
	return nil
}

// staysListed reports whether a lock that no node stores keeps its row: for a short while, or
// for as long as a loss or a possible overlap is reported.
func (c *Case) staysListed() bool {
	return c.now.Sub(c.track.goneAt.Time()) < c.Tombstone || c.lost() != nil || c.retaken() != nil
}

// lostHoldIs is the condition of a finding about a lost hold that its holder may rely on.
func lostHoldIs(meets func(*lostHold) bool) func(*Case) bool {
	return func(c *Case) bool {
		h := c.lost()
		return h != nil && c.mayRelyOn(h) && meets(h)
	}
}

// lossAt says how and when a hold was lost.
func lossAt(how string, at time.Time) string { return how + " at " + at.Format(time.TimeOnly) }

// loss is lossAt with the remaining TTL.
func (h *lostHold) loss() string {
	left := "no TTL"
	if d, ok := h.expiry.Remaining(h.at); ok {
		left = timetext.Rounded(d.Round(time.Second)) + " left"
	}
	return fmt.Sprintf("%s (the key had %s)", lossAt(h.how, h.at), left)
}

func (c *Case) lostText() string {
	h := c.lost()
	who := "The holder"
	then := ""
	if h.retaken {
		who = "The previous holder"
		then = ", then reacquired"
	}
	if h.who != "" {
		who += " (" + h.who + ")"
	}
	return fmt.Sprintf("Lock %s%s. %s may still be running.", h.loss(), then, who)
}

// goneFindings returns the findings of a lock that no node stores: lost or retaken, if either applies.
func (c *Case) goneFindings() []Finding {
	for _, e := range slices.Backward(c.lock.History) {
		switch {
		case e.Forgotten(), e.PossiblyEvicted():
			f := Finding{
				ID:       evidence.FindingLost,
				Severity: Medium,
				Advice:   goneAdvice,
				Text:     "Lock " + lossAt(e.Why().Loss(), e.At) + ". The holder may still be running.",
			}
			h := c.lost()
			if h != nil && c.mayRelyOn(h) && e.certainlyLost() {
				f.Severity = High
			}
			if h != nil && !h.retaken { // no row names the holder of a free lock
				f.Text = c.lostText()
			}
			s := c.locks.of(c.id.Key)
			if s != nil && s.lost != nil && s.lost.sentRelease {
				f.Text = "Lock " + lossAt(e.Why().Loss(), e.At) + ". The " + holderSentRelease + "."
				f.Advice = pastOverlapAdvice
			}
			if !c.lock.IsCertain() {
				f.Severity = Low
			}
			return []Finding{f}
		case e.Forced(), e.Kind == Taken, e.Kind == HandedOver, e.Kind == Released, e.Kind == Ended:
			return c.overlapFindings()
		}
	}
	return nil
}

// overlapFindings returns the finding retaken of a lock that is gone. The end of the second hold does not
// undo an overlap, and a per-item lock is gone as soon as its second holder is done.
func (c *Case) overlapFindings() []Finding {
	for i := range rules {
		if r := &rules[i]; r.id == evidence.FindingRetaken && r.when(c) {
			return []Finding{c.finding(r)}
		}
	}
	return nil
}

// lossExplainsMinority reports whether the token on a minority of nodes is that of a lost hold.
func (c *Case) lossExplainsMinority() bool {
	h := c.lost()
	if h == nil || h.retaken || !c.mayRelyOn(h) {
		return false
	}
	if o, ok := c.lock.Holder(); ok {
		return o.Token == h.token
	}
	return c.stillStored(h.holder()) // tokens that may differ on each node have no votes
}

func (c *Case) pastOverlapText() string {
	h := c.lost()
	end := "TTL has since expired"
	if h.sentRelease {
		end = holderSentRelease
	} else if h.released {
		end = "token has since been deleted"
	}
	return fmt.Sprintf("Lock %s, then reacquired. Two holders may have overlapped. The earlier %s.", h.loss(), end)
}

const holderSentRelease = "holder has since sent its release"

const (
	lostAdvice        = "Stop the holder that lost the lock if it is still running: other clients can now acquire the lock."
	goneAdvice        = "Check if the holder is still running, and whether work was done twice: other clients can now acquire the lock."
	overlapAdvice     = "Check whether the previous holder is still running, and whether work was done twice. If two holders are running, stop one."
	pastOverlapAdvice = "Check that the previous holder has stopped, and whether work was done twice."
)
