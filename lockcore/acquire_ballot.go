package lockcore

import (
	"time"

	"dlock/lockcore/node"
)

// ballot is what an attempt knows of one node. A ballot is a vote while it is granted, not slow,
// and in time (see counting). Its grant counts from since, which never lies after the node's grant.
type ballot struct {
	asked    time.Time // when the first request was sent
	base     time.Time // when the newest request that got a reply was sent
	sent     time.Time // when the newest request was sent
	answered bool      // the node has replied in this round
	inFlight bool
	lost     bool // a request got no reply, and may still arrive
	queued   bool // a request has asked for a place in the queue
	granted  bool
	handed   bool  // the node has announced a short or unproven lease, which a request must claim
	slow     bool  // the vote does not count, see excludeSlowNodes
	reset    bool  // the node may have lost or omitted its counter, which then does not order its messages
	counter  int64 // the largest that the node has reported
	vote     vote  // the newest reply; its fence is that of the grant if there is one
	putBackState
}

// since is the time from which a grant on this node counts. The node granted, by reply or by handover,
// after the newest request that it replied to was sent. A later request without a reply proves nothing.
func (b *ballot) since() time.Time {
	if b.base.IsZero() {
		return b.asked
	}
	return b.base
}

// isRefused reports whether the node's newest reply is a refusal, and no handover has followed.
func (b *ballot) isRefused() bool {
	return !b.granted && b.vote.err == nil && b.vote.verdict == refused
}

// apply updates a node's ballot.
func (a *attempt) apply(e event, now time.Time) {
	b := &a.ballots[e.node]
	if e.pushed {
		a.applyHandover(b, e.vote.fence)
		return
	}

	b.inFlight = false
	b.answered = true
	b.slow = b.slow && now.Sub(e.sent) > a.cfg.nodeTimeout
	b.lost = b.lost || e.vote.twice
	if e.vote.err == nil {
		a.applyReply(b, e, now)
		return
	}
	b.lost = b.lost || !e.vote.unsent && node.Classify(e.vote.err).Unanswered()
	if !b.granted { // an error does not undo a grant
		b.vote = e.vote
	}
}

func (a *attempt) applyHandover(b *ballot, fence int64) {
	if fence == unproven || a.mustClaim() {
		b.handed = !b.granted
		return
	}

	// Handovers have their own connection, and may arrive after the grant has expired and
	// a reply has reported later ones. The lease would then count from that reply.
	// After a reset only replies count.
	isNewest := fence > b.counter
	mayVote := b.vote.err != nil || b.vote.verdict == refused || b.vote.verdict == granted
	if isNewest && mayVote && !b.reset {
		b.granted = true
		b.counter = fence
		b.vote.fence = fence
		b.vote.err = nil
	}
}

func (a *attempt) applyReply(b *ballot, e event, now time.Time) {
	if e.vote.found != "" {
		if err := a.locker.otherList(e.vote.found); err != nil {
			a.rejectNode(e.node, err)
		}
	}

	b.counter = max(b.counter, e.vote.fence)
	a.contended = a.contended || e.vote.verdict == refused
	a.shared = a.shared || e.vote.shared
	if b.queued && !a.cfg.durable {
		// A silence that outlasts a vote may hide a whole quarantine, or a counter's retirement.
		lostData := e.vote.verdict == quarantined || e.vote.verdict == uninitialized
		b.reset = b.reset || lostData || !a.inTime(b.since(), now)
	}
	// A refusal in an open slot has no counter, and would seem older than a handover that has expired.
	b.reset = b.reset || e.vote.unqueued

	if e.sent.After(b.base) {
		b.base = e.sent
	}

	// Replies and handovers arrive on different connections, so a refusal may be older than a handover.
	isOlderRefusal := e.vote.verdict == refused && e.vote.fence < b.vote.fence
	mayBeHandedOver := b.granted && b.queued && !b.reset
	if mayBeHandedOver && isOlderRefusal {
		return
	}
	b.granted = e.vote.verdict == granted
	b.vote = e.vote
	b.handed = b.handed && !b.granted
	if b.vote.verdict != uninitialized && b.vote.longest > 0 {
		a.locker.sawMarker(b.vote.longest)
	}
}
