package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Failovers returns the recent changes of primary. An answer begins with them, since they may be the cause of all
// the rest. They are over, so they count as no problem themselves.
func (s *Survey) Failovers() []inspect.NodeFinding {
	return slices.DeleteFunc(slices.Clone(s.Findings), func(f inspect.NodeFinding) bool {
		return f.ID != evidence.FindingFailover
	})
}

// AfterFailover says what a failover means for the locks.
func AfterFailover(f inspect.NodeFinding) text.Safe {
	return "A lock whose release failed then stays until it expires. " + words.Prose(f.Advice)
}

// wasLost reports whether the harm that a trace has found is a loss, for which the clients are not to blame.
func (c Case) wasLost() bool {
	harm := c.harmfulBug()
	return harm != nil && harm.ID == evidence.FindingLost
}

// mayBeStranded reports whether a hold that draws attention may only stay because of a failover.
func (c Case) mayBeStranded() bool {
	if c.HoldFailover == inspect.NoFailover || c.Holder.Alive() {
		return false
	}
	isLeaked := c.Status.Name == inspect.StatusLeak || c.Status.Name == inspect.StatusLeaked
	isSuspectHold := c.Class() == Suspect && !c.mayOverlap()
	return c.isStuck() || isLeaked || isSuspectHold
}

func (c Case) isAboutExpiry() bool {
	cause := c.Cause()
	return cause != nil && (cause.ID == evidence.FindingRetaken || cause.ID == evidence.FindingOverrun)
}

// failoverBehindExpiry is the effect on an expired hold, if that is the lock's problem and nothing more was seen of
// its holder.
func (c Case) failoverBehindExpiry() inspect.FailoverEffect {
	if !c.isAboutExpiry() || c.hasProvenOverlap() || c.hasConfirmedBug() {
		return inspect.NoFailover
	}
	return c.ExpiryFailover
}

// expiryInFailover is the sentence about such a problem if dlock saw the failover, or "".
func (c explainedLock) expiryInFailover() text.Safe {
	if c.failoverBehindExpiry() != inspect.RenewedOnOldPrimary {
		return ""
	}
	return c.key + " may have had two holders at once because of the failover: one on each primary, " +
		"unless the first had released it on the old primary."
}

// responseToFailover is [explainedLock.firstResponse] for such a problem, or "".
func (c Case) responseToFailover() text.Safe {
	// Two primaries also explain an overlap that is proven.
	if c.isAboutExpiry() && c.ExpiryFailover == inspect.RenewedOnOldPrimary {
		return words.Prose(c.ExpiryFailover.FirstCheck())
	}
	return words.Prose(c.failoverBehindExpiry().FirstCheck())
}

// failoverBehindHold is the effect on a hold that draws attention because it was not released.
func (c Case) failoverBehindHold() inspect.FailoverEffect {
	switch {
	case c.mayBeStranded():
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

// earlierFailover is the evidence of a failover before the run. That may have been months ago, so it is no part of
// the verdict. The finding about an expiry names it too, and is then the only evidence of it.
func (c Case) earlierFailover() Fact {
	isNew := c.failoverBehindHold() == inspect.PossiblyCutOff && c.failoverBehindExpiry() != inspect.PossiblyCutOff
	return Fact{AboutFailover, onlyIf(isNew, "time unknown; if during the hold, the release may have been lost")}
}

// failoverNote is for a list of suspects, unless the answer has begun with the failover.
func (s *Survey) failoverNote() text.Safe {
	if len(s.Suspects) == 0 || len(s.Failovers()) > 0 {
		return ""
	}
	return s.Suspects[0].failoverNote()
}
