package trace

import (
	"time"

	"dlock/inspect/internal/holds"
)

// This file keeps the effects of a failover from counting as overruns. Only polling notices a failover, and it may do so
// after the replay has seen those effects.

func (l *lock) spansFailover(h Hold) bool { return l.failoverOf(h) == holds.CutOff }

// failoverOf takes a hold by the server's clock.
func (l *lock) failoverOf(h Hold) holds.FailoverEffect {
	if l.Holds == nil {
		return holds.NoFailover
	}
	h.Start = h.Start.Add(-l.offset)
	h.End = h.End.Add(-l.offset)
	return l.Holds.FailoverOfExpiry(l.key, h)
}

// followsFailover reports whether a time by the server's clock is during a failover, or at most so long after one.
func (l *lock) followsFailover(at time.Time, within time.Duration) bool {
	at = at.Add(-l.offset)
	return l.Holds != nil && l.Holds.FailedOver(at.Add(-within), at)
}

// withFailover turns an overrun into a loss if its client could not keep the lock through a failover. A lock that
// expires while its server is available, and is still used after that, remains an overrun.
func (l *lock) withFailover(f Finding) Finding {
	switch {
	case f.ID != IDOverrun:
		return f
	case f.basis == byStrayRelease && l.followsFailover(f.Evidence[0].At, strayTime):
		sender := client{addr: f.Evidence[0].Client}
		f.Summary = sender.capitalName() + " tried to release a lock that the new primary did not have. " +
			"It was lost in the failover, or had expired."
	case f.basis == byCommand && f.Count == 1 && l.followsFailover(f.hold.End, 0):
		f.Summary += " The expiry came during a failover."
	case f.basis == byOutcome && f.Count == 1:
		return f.ExplainedBy(l.failoverOf(f.hold))
	case f.Count == 1 && l.failoverOf(f.hold) == holds.RenewedOnOldPrimary:
		f.Summary = holds.RenewedOnOldPrimary.Explain(f.Summary)
		f.Fix = holds.FailoverAdvice
		f.RenewalsStopped = false
		return f
	default:
		return f
	}
	f.ID = IDLost
	f.Fix = holds.FailoverAdvice
	return f
}

// ExplainedBy returns an overrun of which only the outcome is known, with the failover that may have caused it.
func (f Finding) ExplainedBy(e holds.FailoverEffect) Finding {
	if e == holds.RenewedOnOldPrimary {
		f.Summary = "The lock expired on the new primary, and another client then acquired it."
		f.RenewalsStopped = false
	}
	f.Summary = e.Explain(f.Summary)
	f.Fix = e.Advice(f.Fix)
	return f
}

// logFailedRelease passes on a script that wrote nothing, if it may be the release of a lost hold.
func (l *lock) logFailedRelease(o *op) {
	if l.Holds == nil || !o.script.onlyReleases() || o.matched {
		return
	}
	for _, t := range o.tokens {
		if t.class >= word {
			l.Holds.RecordFailedRelease(l.key, t.String(), l.local(o.at))
		}
	}
}
