package diagnosis

import (
	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// shortAdvice is a short form of a finding's advice, for the two lines that the live view has for it. It is "" if
// there is no short form.
func (c explainedLock) shortAdvice() text.Safe {
	advice := c.shortAdviceOnFailover()
	if advice != "" {
		return advice
	}
	switch c.Hold.Name {
	case inspect.StatusTwoHolders:
		return c.shortAdviceOnTwoHolders()
	case inspect.StatusLost:
		return "Check whether " + c.lostHolder() + " is still running; if so, stop it"
	case inspect.StatusConvoy:
		return "Shorten the work under the lock, or split the lock by key"
	case inspect.StatusUnknown:
		return onlyIf(c.Lock.Votes.Unreachable > 0, "Restore the nodes that cannot be read")
	case inspect.StatusDegraded:
		if len(c.nodesWith(inspect.AnswerUnreachable)) > 0 {
			return "Restore the unreachable nodes. Do not restart any node that stores it"
		}
		return "Do not restart any node that stores it"
	}
	return shortAdviceOnBug(c.harmfulBug())
}

// lostHolder names the client that has lost the lock, or describes it if its name is unknown.
func (c explainedLock) lostHolder() text.Safe {
	o, isLost := c.Lock.LostHolder()
	client := lockdesc.ClientOf(c.Lock, &o)
	if isLost && client.IsKnown() && !c.OmitsHolder {
		return client.ID(c.format()) + ", which lost it,"
	}
	return "the holder that lost it"
}

const afterStoppedRenewals = "Renewals stopped: look for a pause or crash, and for work done twice"

func (c explainedLock) shortAdviceOnTwoHolders() text.Safe {
	cause := c.Cause()
	switch {
	case cause != nil && cause.RenewalsStopped:
		return afterStoppedRenewals
	case c.Hold.Unconfirmed:
		return "Check that the earlier holder has stopped, and why it lost the lock"
	}
	return "Check whether work was done twice; if both holders still run, stop one"
}

func shortAdviceOnBug(bug *inspect.Finding) text.Safe {
	const check = "Check whether work was done twice, and "
	switch {
	case bug == nil:
		return ""
	case bug.RenewalsStopped:
		return afterStoppedRenewals
	case bug.ID == evidence.FindingOverrun:
		return check + "why its holder outlasted the TTL"
	case bug.ID == evidence.FindingForeignRelease:
		return check + "make each release compare the token"
	case bug.SecondHolder:
		return "If two processes act as its holder, stop one; then make each renewal compare the token"
	case bug.ID == evidence.FindingForeignRenewal:
		return "Make its clients set the TTL only if the key has their token"
	}
	return check + "how the key was lost"
}
