package lockcore

import "time"

// A node cannot know whether the waiter to which it hands a lock is still running. So a handover
// never gives a long lease. A waiter with a long TTL gets a short one, which is no vote, and claims
// the whole TTL by asking again. If it has frozen, the short lease expires and the next waiter
// follows. model/handover.pml checks the votes.

// queueWindow is how long a waiter stays queued without asking again, and the longest lease that a
// handover gives it. serve in common.lua relies on both being the same.
func (c *config) queueWindow() time.Duration {
	if c.ttl > c.brief {
		return max(shortestWindow, c.brief/2)
	}
	return max(shortestWindow, c.ttl)
}

// mustClaim reports whether a handover gives less than the TTL.
func (a *attempt) mustClaim() bool { return a.window < a.cfg.ttl }

func (a *attempt) isHandedAny() bool {
	for i := range a.ballots {
		if a.ballots[i].handed {
			return true
		}
	}
	return false
}

// mayClaim reports whether a new round is likely to find a quorum. An earlier round would find the
// last holder on the other nodes, and yield.
func (a *attempt) mayClaim(now time.Time) bool {
	handed := 0
	idle := false
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.handed && !b.slow {
			handed++
			idle = idle || !b.inFlight
		}
	}
	return idle && handed+len(a.counting(now)) >= a.locker.quorum
}

// acceptHandovers lets the nodes on which the holder is still queued add their entries. A handover to
// a token without a handler would be released.
func (k *Lock) acceptHandovers() {
	att := k.attempt
	if !att.mustClaim() {
		k.locker.handovers.register(att, func(int, int64) {})
		return
	}
	k.locker.handovers.register(att, func(node int, _ int64) { k.claimOn(node) })
	for i := range att.ballots {
		// The message may have gone to the attempt's handler, which is no longer read.
		if att.contended && att.ballots[i].awaitsHandover() {
			k.claimOn(i)
		}
	}
}

// claimOn gives an entry that node i has handed over the whole TTL. It is a step of the node's
// sequencer, so that it does not overwrite a minimum hold.
func (k *Lock) claimOn(i int) {
	k.attempt.sequencers[i].then(func(done func()) {
		if !k.lasting() {
			done()
			return
		}
		k.locker.voters[i].extend(k.attempt.entry.warily(), k.Fence(), false, func(answer) { done() })
	})
}
