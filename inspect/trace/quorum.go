package trace

import (
	"slices"
	"time"
)

// A release and the next acquisition reach the nodes of a Redlock at different times, so a client can win the quorum although
// the traced node has refused it. The key is then free on that node for the whole hold. Each attempt of a waiter succeeds
// there, and its client releases it at once because it has missed the quorum. So it does while most nodes are down.

// missedQuorum reports whether a release is such a cleanup: it comes far sooner than the lock's releases usually do, and either
// without a quorum of nodes, or soon enough after a refusal for that client to have the lock still.
func (l *lock) missedQuorum(h *hold, o *op) bool {
	const shorterBy, leastHold = 10, 3 * time.Second
	lasted := o.at - h.start
	if !l.Redlock || h.attempt == nil || o.member || o.kind == opDelete || lasted >= prompt {
		return false
	}
	usual := l.holdTimes.recentP50()
	if l.quorumLost {
		return usual == 0 || shorterBy*lasted < usual
	}
	return shorterBy*lasted < usual && o.at-l.lastRefused < max(leastHold, 2*usual)
}

// resumeWait takes back a hold that was a failed attempt.
func (l *lock) resumeWait(h *hold) {
	w := h.attempt
	l.unrecord(h)
	l.countAcquisition(h.client, -1)
	l.failures++
	if w.isTimed() {
		l.waitTimes.dropLast()
	}
	w.over, w.result = false, failed
	if l.quorumLost { // the length of an outage would read as a long queue
		w.keepLastTwoAttempts()
	}
	if !slices.Contains(l.waits, w) {
		l.waits = append(l.waits, w)
	}
}
