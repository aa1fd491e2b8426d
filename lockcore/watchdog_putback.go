package lockcore

import (
	"time"

	"dlock/lockcore/node"
)

// putBackTries is how often a put-back is sent after one renewal while waiters take the
// node and give it back.
const putBackTries = 3

// putBack restores the entry on nodes that lack it, so that a quorum does not wear away
// node by node while the lock is held. It runs only after a round in which a quorum
// confirmed the lock. See "Keeping" in docs/internals/protocol.md.
func (k *Lock) putBack(got []*answer, answers <-chan indexedAnswer) {
	restore := func(i int, seen answer) {
		k.putBackOn(i, seen, putBackTries)
		if seen.err == nil && seen.standing != isOurs && !seen.abstains {
			k.startRefill(i)
		}
	}
	for i := range got {
		if got[i] != nil {
			restore(i, *got[i])
		}
	}
	for !all(got) {
		a := <-answers
		got[a.node] = &a.answer
		restore(a.node, a.answer)
	}
}

// putBackOn puts the entry on node i if the node has reported that it is free. The lock
// is still valid after that report, so whatever raised the node's counter was no grant of
// a quorum. The script writes only if the counter has not moved since.
func (k *Lock) putBackOn(i int, seen answer, tries int) {
	att := k.attempt
	isFree := seen.err == nil && seen.standing == isMissing
	lacksFence := att.fence == 0 && seen.fence > 0
	if !isFree || lacksFence {
		return
	}

	att.sequencers[i].then(func(done func()) {
		// A release may have been sent before it was our turn.
		if !k.lasting() || k.Remaining() <= 0 || k.awaitsEviction(i, seen.fence) {
			done()
			return
		}
		counter := max(att.fence, seen.fence)
		k.locker.voters[i].extend(att.entry, counter, true, func(a answer) {
			defer done()
			switch {
			case node.Classify(a.err).Unanswered():
				// On another connection the release may be faster: it must
				// leave a mark for this one to run into.
				att.ballots[i].lost = true
			case a.err != nil:
			case a.standing == isBack:
				att.ballots[i].putBack = true
				att.ballots[i].evicted = 0
			case a.standing != isMissing:
			case a.fence > counter && tries > 1:
				k.putBackOn(i, a, tries-1)
			case a.abstains:
				k.locker.sawUninitialized(i, k.cfg)
			}
		})
	})
}

// awaitsEviction reports whether node i is left free for an eviction that may be in
// progress. An eviction leaves the counter one above the fencing token, but so may a
// waiter. So that value delays the put-back for one TTL; a lock that survives it was not
// evicted from a quorum. It runs as a step of the node's sequencer.
func (k *Lock) awaitsEviction(i int, counter int64) bool {
	b := &k.attempt.ballots[i]
	if counter != k.Fence()+1 || k.attempt.missed(i) && !b.putBack {
		return false
	}

	held := max(1, elapsed(k.granted, k.cfg.now()))
	if b.evicted == 0 {
		b.evicted = held
	}
	return held-b.evicted < k.cfg.ttl
}

// missed reports whether the lock was won without node i, and no hand-over will follow there.
func (a *attempt) missed(i int) bool {
	b := &a.ballots[i]
	if a.queue.skips(i) {
		return true
	}
	if b.granted || b.queued || b.asked.IsZero() {
		return false
	}

	reply := &b.vote
	if b.inFlight {
		reply = a.lastVote(i)
	}
	return reply != nil && reply.err == nil && reply.verdict == refused
}

// missedAny reports whether a node has to be filled by a renewal.
func (a *attempt) missedAny() bool {
	for i := range a.ballots {
		if a.missed(i) {
			return true
		}
	}
	return false
}

// putBackState is what a holder knows of putting its entry back on one node.
type putBackState struct {
	// confirmedBy is the last run of a single server that is known to have had the entry. Lock.mu guards it.
	confirmedBy string

	// Only steps of the node's sequencer use these.
	putBack bool          // the entry was put back at least once
	evicted time.Duration // how long after the grant the node first looked evicted; 0 if it does not
}
