package lockcore

import (
	"errors"
	"slices"
	"time"
)

const mostRevotes = 8

// leaseRecoveryWait is how long WithoutWait allows lease recovery to shorten a long
// quarantine.
const leaseRecoveryWait = roundLimit + leaseRecoveryPause + admissionPause

// revotes decides whether an acquisition of WithoutWait makes another attempt. It does so after split
// votes, at most mostRevotes times, and while it needs nodes whose quarantine can end in time. It holds
// no votes between attempts, and never waits for a holder.
type revotes struct {
	splits uint8
	stuck  bool     // the last attempt met a quarantine that could not end
	found  []string // what the nodes stored in the last attempt that a quarantine stopped
}

// pause returns how long to wait before the next attempt, or false if the refusal is final.
func (r *revotes) pause(att *attempt, refusal error, asked time.Time) (time.Duration, bool) {
	if att.cfg.revotes == 0 {
		return 0, false
	}
	if r.splits < att.cfg.revotes && att.split(refusal) {
		r.splits++
		return pollPause(int(r.splits) - 1), true
	}
	return r.pauseForQuarantine(att, refusal, asked)
}

func (r *revotes) pauseForQuarantine(att *attempt, refusal error, asked time.Time) (time.Duration, bool) {
	left, ok := quarantineLeft(refusal)
	longest := max(att.cfg.ttl, att.cfg.brief)
	isAlone := len(att.ballots) == 1
	if isAlone {
		longest = singleLimit
	}
	waited := elapsed(asked, att.cfg.now())
	endsTooLate := waited > leaseRecoveryWait && waited+left > leaseRecoveryWait+withDrift(longest)
	if !ok || endsTooLate {
		return 0, false
	}

	// One such attempt is not final: a witness may only have been slow, or be restarting.
	wasStuck := r.stuck
	r.stuck = lacksWitnesses(refusal)
	if r.stuck && wasStuck {
		return 0, false
	}

	// The review of a single server may still waive its quarantine, and a holder would then be named.
	if isAlone && left == admissionDue {
		return pollPause(3), true
	}

	// Other clients' attempts change from round to round. A value that stays may be the minimum hold of a
	// host that has just run this job, so waiting until it expires would run the job twice.
	before := r.found
	r.found = nil
	for i := range att.ballots {
		b := &att.ballots[i]
		if !b.granted && b.vote.err == nil && b.vote.found != "" {
			if slices.Contains(before, b.vote.found) {
				return 0, false
			}
			r.found = append(r.found, b.vote.found)
		}
	}

	least := max(shortestPause, waited/100) // a node may await its admission for long
	if len(r.found) > 0 {
		least = longestPause
	}
	if r.stuck {
		least = admissionPause
	}
	return min(max(left, least), admissionPause), true
}

// split reports whether the attempt was refused although no holder was seen on a quorum.
func (a *attempt) split(refusal error) bool {
	var taken *NotAcquiredError
	return errors.As(refusal, &taken) && a.refusedFor(taken.Holder) < a.locker.quorum
}
