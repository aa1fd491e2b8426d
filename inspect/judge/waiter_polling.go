package judge

import (
	"slices"
	"strings"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// LikelyAwaited reports whether a lock that records no waiters probably has some: its idle time shows
// constant polling. A client that only reads the key looks the same, and false does not mean that no client
// waits. Only a Watch can detect this.
func (l *Lock) LikelyAwaited() bool { return l.hasFinding(evidence.FindingLikelyWaiters) }

func (l *Lock) hasFinding(id string) bool {
	return slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.ID == id })
}

// idleIgnoresReads reports whether only a write resets the idle times of a node, as under the policies -lrm.
// They still show a hold's age, but no refused attempt.
func (b *Ballot) idleIgnoresReads() bool { return strings.HasSuffix(b.Node.Eviction, "-lrm") }

// polledAmongMany is for how long a key must be polled if there are many. On one of those, the routine reads of
// several dlock processes follow each other for some seconds by chance.
const polledAmongMany = 10 * time.Second

// polled applies without a quorum too: any token that stays on a node can keep clients waiting.
func (c *Case) polled() bool {
	l := c.lock
	if l.Waiters.Value > 0 || !l.IsCertain() {
		return false
	}
	if c.stuck.evidence.polled {
		return true
	}
	return slices.ContainsFunc(c.ballots, func(b *Ballot) bool {
		polled := b.Sample.Polled() && (!c.ManyKeys || b.Sample.PolledFor() >= polledAmongMany)
		if !b.Answers || !polled {
			return false
		}
		return !c.held() || b.has(c.track.tracked)
	})
}

const polledText = "Clients are likely waiting: the key is accessed frequently (about 1/s or more), excluding renewals. " +
	"Plain reads of the key cannot be distinguished from acquire attempts."

// Waiters that poll reset the idle time, so the age of a dead holder's lock is unknown, and it
// would be stuck only after dlock has watched it for --stuck-after.
const (
	unrenewedText = "Clients appear to be waiting, and no renewal was seen for 45s or more. " +
		"The holder may be dead, or may still be working without renewing the lock."
	unrenewedAdvice = "Check if the holder is still running. If it is dead, release the lock."
)

// unrenewedWithWaiters reports whether waiters that were found after the lock's last classification
// give it the finding "unrenewed".
func (l *Lock) unrenewedWithWaiters(now time.Time) bool {
	return !l.hasHistory && !l.Has(Stuck) && holds.Judge(nil, l.running(l.Demand(), now), now).Unrenewed
}

// isRenewedByWaiters reports whether a trace has seen refused clients reset the TTL. A second holder is no waiter: its
// renewals show that a client is at work.
func (l *Lock) isRenewedByWaiters() bool {
	return slices.ContainsFunc(l.Findings, func(f Finding) bool {
		return f.ID == evidence.FindingForeignRenewal && !f.SecondHolder
	})
}

// extendedByWaiters reports whether MONITOR showed other clients resetting the TTL of a lock with waiters,
// and no activity of its holder for as long as [holds.MinStuck]. Such a lock outlives a dead holder.
func (l *Lock) extendedByWaiters() bool {
	if !l.WaitersAreTraced() || !l.isRenewedByWaiters() || l.HeldSince.IsZero() {
		return false
	}
	o, _ := l.Holder()
	holder, _ := l.TracedHolder(o.Token)
	return min(l.LastRenewal.Sub(l.HeldSince), l.TraceResult.At.Sub(holder.At)) >= holds.MinStuck
}

// blocksUnrenewed leaves out a lock that is old enough for the flag Stuck, whose findings say more.
func (c *Case) blocksUnrenewed() bool { return c.stuck.Unrenewed && !c.lock.Has(Stuck) }
