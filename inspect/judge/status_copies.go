package judge

import (
	"slices"

	"dlock/inspect/evidence"
)

// A lock has two verdicts: [Lock.HoldStatus] on its hold and its clients, and [Lock.CopyVerdict] on its copies.
// While a quorum stores the token, the first does not depend on the other nodes. [Lock.Status] is the worse of the two.

// CopyVerdict says whether enough nodes store a lock.
type CopyVerdict uint8

// The verdicts on copies. With the last three no token is known to have a quorum.
const (
	CopiesSufficient CopyVerdict = iota // also of a lock that is free, or changing hands
	CopiesDegraded                      // a quorum stores the token and no more, although another node is up
	CopiesUnknown
	CopiesPartial
	CopiesSplit
)

// CopyVerdict is the verdict on the lock's copies, whatever its holder does.
func (l *Lock) CopyVerdict() CopyVerdict {
	switch p := l.presence(); {
	case p == isHeld && l.lacksReachableVote():
		return CopiesDegraded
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
	}
	return Status{Name: names[v]}
}

// hasQuorum reports whether the copies leave no doubt about who holds the lock.
func (v CopyVerdict) hasQuorum() bool { return v <= CopiesDegraded }

// lacksReachableVote ignores votes that are missing because of a current or past outage, which affects all
// locks alike. The finding bare-quorum reports those once.
func (l *Lock) lacksReachableVote() bool {
	dueToOutage := func(f Finding) bool { return f.ID == evidence.FindingDegraded && f.At != 0 }
	return l.Has(Degraded) && len(l.lacking()) > 0 && !slices.ContainsFunc(l.Findings, dueToOutage)
}
