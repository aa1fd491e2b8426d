package lockcore

import "time"

// An attempt ends at its quorum, so the other nodes reply to a lock that is already held, or to
// a token that was abandoned. Their replies still decide what the holder and the release must do.

// followLateReplies passes the replies that the acquisition has not read to the lock, those that
// have arrived and those that will.
func (k *Lock) followLateReplies() {
	a := k.attempt
	for i := range a.ballots {
		a.handleAbstention(i, &a.ballots[i].vote)
	}
	for _, e := range a.box.setHolder(k) {
		k.handleLateReply(e)
	}
}

// handleLateReply handles the reply of a node that the quorum did not need.
func (k *Lock) handleLateReply(e event) {
	if e.pushed || e.vote.err != nil || e.vote.verdict == granted {
		return
	}
	k.attempt.handleAbstention(e.node, &e.vote)
	k.checkOtherHolder(e.node, e.vote.found)
	if k.attempt.missed(e.node) && !k.fill.Swap(true) {
		k.wakeAfter(0)
	}
	if k.attempt.ballots[e.node].awaitsHandover() && !k.stillQueued.Swap(true) {
		k.wakeAfter(0)
	}
}

// handleAbstention starts the work that lets a node vote again, if its reply says that it cannot.
func (a *attempt) handleAbstention(i int, v *vote) {
	switch {
	case v.err != nil:
	case v.verdict == uninitialized:
		a.locker.sawUninitialized(i, a.cfg)
	case v.verdict == quarantined:
		a.locker.sawQuarantine(i)
	}
}

// late is how long an acquire of this token may still be on its way to node i: 0 if each
// got a reply. Call it only after the voting, from a step of the node's sequencer.
func (a *attempt) late(i int) time.Duration {
	b := &a.ballots[i]
	if !b.lost {
		if !b.inFlight {
			return 0
		}
		v := a.lastVote(i)
		if v != nil && (v.err == nil || v.unsent) {
			return 0
		}
	}
	return a.tombstone()
}

// raiseOn is the fencing token that a release leaves behind on node i, 0 where
// the node has it already. Call it only where late may be called.
func (a *attempt) raiseOn(i int) int64 {
	b := &a.ballots[i]
	if b.granted && b.vote.fence >= a.fence {
		return 0
	}
	if b.inFlight {
		// A node that the quorum did not need has granted meanwhile.
		v := a.lastVote(i)
		if isGrant(v) && v.fence >= a.fence {
			return 0
		}
	}
	return a.fence
}

// counterOn is the counter that node i has after the release. A late grant may have counted past the fencing
// token, since the node's floor has risen meanwhile. Call it only where late may be called.
func (a *attempt) counterOn(i int) int64 {
	v := a.lastVote(i)
	if isGrant(v) {
		return max(a.fence, v.fence)
	}
	return a.fence
}

func isGrant(v *vote) bool { return v != nil && v.err == nil && v.verdict == granted }

// lastVote is the reply to the request to node i that was in flight when the
// voting ended, or nil if there is none yet.
func (a *attempt) lastVote(i int) *vote {
	a.box.mu.Lock()
	defer a.box.mu.Unlock()
	for j := range a.box.events {
		e := &a.box.events[j]
		if e.node == i && !e.pushed {
			return &e.vote
		}
	}
	return nil
}

// tombstone is how long a node refuses a token that was released before its
// acquire arrived.
func (a *attempt) tombstone() time.Duration { return max(2*a.cfg.ttl, 30*time.Second) }
