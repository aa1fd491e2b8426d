package judge

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/timeorder"
)

// A lock has two verdicts: [Lock.HoldStatus] on its hold and its clients, and [Lock.CopyVerdict] on its copies.
// While a quorum stores the token, the first does not depend on the other nodes. [Lock.Status] is the worse of the two.

// CopyVerdict says whether enough nodes store a lock.
type CopyVerdict uint8

// The verdicts on copies. With all but the first two, no token is known to have a quorum.
const (
	CopiesSufficient CopyVerdict = iota // also of a lock that is free, or changing hands
	CopiesDegraded                      // a quorum stores the token and no more, although another node can vote
	CopiesUnknown
	CopiesPartial
	CopiesSplit
	CopiesStray // a quorum is free, and nothing says that a client relies on the other nodes' token
)

// CopyVerdict is the verdict on the lock's copies, whatever its holder does.
func (l *Lock) CopyVerdict() CopyVerdict {
	if l.settled == l {
		return l.decision.copies
	}
	return l.copyVerdict(l.presence())
}

func (l *Lock) copyVerdict(p presence) CopyVerdict {
	switch {
	case p == isHeld && l.lacksReachableVote(), p != isHeld && l.hasStaleCopy():
		return CopiesDegraded
	case (p == isPartial || p == isGone) && l.hasStrayCopy():
		return CopiesStray
	case p == isPartial:
		return CopiesPartial
	case p == isUndecided && l.State == Split:
		return CopiesSplit
	case p == isUndecided:
		return CopiesUnknown
	}
	return CopiesSufficient
}

// Status is the status that names the verdict. It is zero for [CopiesSufficient].
func (v CopyVerdict) Status() Status {
	names := [...]StatusName{
		CopiesDegraded: StatusDegraded,
		CopiesUnknown:  StatusUnknown,
		CopiesPartial:  StatusPartial,
		CopiesSplit:    StatusSplit,
		CopiesStray:    StatusStray,
	}
	return Status{Name: names[v]}
}

// lacksReachableVote ignores the nodes that are down or in quarantine, which affects all locks alike.
func (l *Lock) lacksReachableVote() bool {
	isExcused := func(f Finding) bool { return f.Excused }
	return l.Has(Degraded) && l.isLackedByNode() && !slices.ContainsFunc(l.Findings, isExcused)
}

func (l *Lock) hasStrayCopy() bool {
	return slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.Stray })
}

// lackingNodesQuarantinedAt is when the lock was first seen beside the quarantine of all nodes that lack it. It is zero
// if one of them votes.
func (c *Case) lackingNodesQuarantinedAt() (last evidence.Moment) {
	for n, b := range c.ballots {
		answer := c.lock.Copies[n].Answer
		if answer != AnswerFree && answer != AnswerOther {
			continue
		}
		if !c.withholdsVote(b) {
			return 0
		}
		last = max(last, happenedAt(timeorder.Later(c.track.firstSeen().Time(), b.Node.Since)))
	}
	return last
}

// withholdsVote reports whether a node is in quarantine. One that no dlock client has found yet may last forever, while
// other libraries use the node, so it counts only for dlock's own locks.
func (c *Case) withholdsVote(b *Ballot) bool {
	past := c.past(b)
	awaitsClient := past.awaitsAdmission || past.marker.Missing && c.hasMarkedNode()
	return c.isInQuarantine(b) || awaitsClient && c.lock.Library == dialect.Dlock
}

// hasMarkedNode reports whether dlock's own clients use the nodes, so that those can be in quarantine.
func (c *Case) hasMarkedNode() bool {
	return slices.ContainsFunc(c.ballots, func(b *Ballot) bool { return c.past(b).marker.There })
}

// votesDependOnNodes reports whether the verdict on the copies can change while the key does not, as when a quarantine
// ends or a node evicts other keys.
func (c *Case) votesDependOnNodes() bool {
	l := c.lock
	isHeldBesideToken := l.State == Held && c.track.minority != nil
	return c.mayBeStray() || isHeldBesideToken || l.Has(Degraded) && c.hasMarkedNode() && l.isLackedByNode()
}

// voteChecks schedules the steps of those locks. A few get one at each refresh. A restart can leave very many, which
// then take turns.
type voteChecks struct{ next time.Time }

const (
	betweenVoteChecks = time.Millisecond
	latestVoteCheck   = time.Minute
)

// schedule returns the time for one lock's next step.
func (v *voteChecks) schedule(now time.Time) time.Time {
	due := timeorder.Later(now.Add(1), v.next)
	due = timeorder.Earlier(due, now.Add(latestVoteCheck))
	v.next = due.Add(betweenVoteChecks)
	return due
}
