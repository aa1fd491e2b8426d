package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Failovers returns the recent changes of primary. An answer begins with them, since they may have caused its other
// problems. They are over, so they do not count as problems themselves.
func (s *Survey) Failovers() []inspect.NodeFinding {
	return slices.DeleteFunc(slices.Clone(s.Findings), func(f inspect.NodeFinding) bool {
		return f.ID != evidence.FindingFailover
	})
}

// AfterFailover is the text that follows the finding f about a failover. It warns that a lock whose release failed
// during the failover stays until it expires, and adds f's advice.
func AfterFailover(f inspect.NodeFinding) text.Safe {
	return "A lock whose release failed then stays until it expires. " + words.Prose(f.Advice)
}

// wasLost reports whether the lock's harmful finding is that the server has lost it, for which the clients are not to
// blame.
func (c Case) wasLost() bool {
	harm := c.harmfulBug()
	return harm != nil && harm.ID == evidence.FindingLost
}

// mayStayAfterFailover reports whether a stuck, leaked or suspect hold may stay only because its release was lost in a
// failover.
func (c Case) mayStayAfterFailover() bool {
	if c.HoldFailover == inspect.NoFailover || c.Holder.Alive() {
		return false
	}
	isLeaked := c.Hold.Name == inspect.StatusLeak || c.Hold.Name == inspect.StatusLeaked
	isSuspectHold := c.Class() == Suspect && !c.mayOverlap()
	return c.isStuck() || isLeaked || isSuspectHold
}

func (c Case) isAboutExpiry() bool {
	cause := c.Cause()
	return cause != nil && (cause.ID == evidence.FindingRetaken || cause.ID == evidence.FindingOverrun)
}

// failoverBehindExpiry says how a failover may have caused a hold to expire, if that expiry is the lock's problem. It
// is NoFailover if a trace has proven two holders at once or a bug in the clients.
func (c Case) failoverBehindExpiry() inspect.FailoverEffect {
	if !c.isAboutExpiry() || c.hasProvenOverlap() || c.hasConfirmedBug() {
		return inspect.NoFailover
	}
	return c.ExpiryFailover
}

// expiryInFailover is the verdict on a hold that expired because its holder kept renewing it on the old primary, or "".
func (c explainedLock) expiryInFailover() text.Safe {
	if c.failoverBehindExpiry() != inspect.RenewedOnOldPrimary {
		return ""
	}
	return c.key + " may have had two holders at once because of the failover: one on each primary, " +
		"unless the first had released it on the old primary."
}

// shortAdviceOnFailover is the live view's brief advice on a hold that may have expired because of a failover, or "".
func (c Case) shortAdviceOnFailover() text.Safe {
	// failoverBehindExpiry ignores a failover once a trace has proven two holders. But a holder that kept renewing on
	// the old primary explains even that, so check for this case first.
	if c.isAboutExpiry() && c.ExpiryFailover == inspect.RenewedOnOldPrimary {
		return words.Prose(c.ExpiryFailover.FirstCheck())
	}
	return words.Prose(c.failoverBehindExpiry().FirstCheck())
}

// failoverBehindHold says how a failover may explain a missing release, for a lock that is reported because a hold has
// stayed or expired. It is NoFailover for any other lock.
func (c Case) failoverBehindHold() inspect.FailoverEffect {
	switch {
	case c.mayStayAfterFailover():
		return c.HoldFailover
	case c.losesHolds() && !c.TakenOver:
		return c.ExpiryFailover
	}
	return inspect.NoFailover
}

// failoverNote names a failover that dlock saw as a possible reason why a hold was not released, or is "".
func (c Case) failoverNote() text.Safe {
	switch c.failoverBehindHold() {
	case inspect.CutOff:
		return "A release may have been lost in the failover."
	case inspect.RenewedOnOldPrimary:
		return "Since the failover, its holder may be renewing it on the old primary."
	}
	return ""
}

// earlierFailover is the line of evidence about a failover at an unknown time before the run. The verdict does not
// mention such a failover, since it may have been months ago. The fact has no text if there was no such failover, or if
// the finding about an expired hold already names it.
func (c Case) earlierFailover() Fact {
	isNew := c.failoverBehindHold() == inspect.PossiblyCutOff && c.failoverBehindExpiry() != inspect.PossiblyCutOff
	return Fact{AboutFailover, onlyIf(isNew, "time unknown; if during the hold, the release may have been lost")}
}

// failoverNote is the headline's sentence that a failover may explain why the first suspect is still held. It is "" if
// the answer already begins with a report of the failover.
func (s *Survey) failoverNote() text.Safe {
	if len(s.Suspects) == 0 || len(s.Failovers()) > 0 {
		return ""
	}
	return s.Suspects[0].failoverNote()
}
