package lockcore

import "time"

// A slow node is one that recently took longer than the node timeout. Each round with
// split votes would wait that long for it, and its late replies name holders that are
// gone. So it still gets every request, but its vote is ignored while the other nodes
// can decide. Counting fewer votes is always safe.

const (
	// slowNodeSpan is how long a node counts as slow after a slow pipeline.
	slowNodeSpan = 5 * time.Second
	// slowNodeRounds is the number of rounds after which slow nodes count again: the
	// other nodes may be held by a client that has died.
	slowNodeRounds = 8
)

// excludeSlowNodes marks the ballots that do not count in the round that begins.
func (a *attempt) excludeSlowNodes() {
	if len(a.ballots) == a.locker.quorum {
		return
	}
	a.rounds++
	now := time.Now() // the pipeliners use the real clock, not cfg.now
	for i := range a.ballots {
		a.ballots[i].slow = a.rounds <= slowNodeRounds && a.locker.voters[i].pipeliner.isSlow(now, a.cfg.nodeTimeout)
		if a.ballots[i].slow {
			a.box.wakeForEach() // the round may be over with fewer grants than a quorum
		}
	}
}

// includeSlowNodes counts slow nodes again if the others are fewer than a quorum, and
// reports whether that changed a ballot. timedOut says that the node timeout has passed.
func (a *attempt) includeSlowNodes(timedOut bool) (changed bool) {
	able := 0
	for i := range a.ballots {
		b := &a.ballots[i]
		mayReply := b.inFlight && !timedOut
		hasRefused := !b.inFlight && b.isRefused()
		canVote := b.granted || mayReply || hasRefused
		if canVote && !b.slow {
			able++
		}
	}

	for i := 0; i < len(a.ballots) && able < a.locker.quorum; i++ {
		changed = changed || a.ballots[i].slow
		a.ballots[i].slow = false
	}
	return changed
}
