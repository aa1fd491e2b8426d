package judge

import (
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

// This file applies the releases that only a trace has seen. To polling, a value that is released and stored again
// between two reads looks renewed, and a lock that it has never found held looks expired.

// traceDelay is how long after a poll a trace may pass on the commands from before it.
const traceDelay = 5 * time.Second

// traceMayRefuteRenewal reports whether the tracked holder's last renewal may have been an acquisition,
// and a trace could show that.
func (c *Case) traceMayRefuteRenewal() bool {
	tr := c.track
	return tr.beforeRenewal != 0 && tr.lastRead.Repeats(tr.tracked.token) && c.Holds.HasTrace()
}

// reviewRenewal begins a new hold at the last renewal, if a trace has seen the value removed just before that.
func (c *Case) reviewRenewal() {
	tr := c.track
	if !c.traceMayRefuteRenewal() {
		return
	}
	acquired := tr.lastRenewal.Time()
	if c.Holds.RemovedBetween(c.id.Key, trace.TokenHash(tr.tracked.token), tr.beforeRenewal.Time(), acquired) {
		tr.resetRenewals(c.now)
		tr.resetAge(acquired)
		tr.fullTTL = 0
		if !tr.expiry.At.IsZero() {
			tr.fullTTL = tr.expiry.At.Sub(acquired)
		}
	}
}

// resetRenewals drops the renewals of an earlier hold.
func (tr *openTrack) resetRenewals(now time.Time) {
	tr.renewals = 0
	tr.reportedRenewal = false
	tr.wasExtended = false
	tr.lastRenewal = 0
	tr.beforeRenewal = 0
	tr.round = evidence.MomentOf(now)
	tr.renewalTimer = renewalTimer{}
}

// tracedReleaseListedUntil is long past for a lock that is not among [Rules.TracedReleases].
func (c *Case) tracedReleaseListedUntil() time.Time {
	return c.TracedReleases[c.id.Key].Add(c.Tombstone)
}

// fillTracedRelease says how and when a lock ended that no poll has found held. It would otherwise read as expired.
func (c *Case) fillTracedRelease() {
	released, isTraced := c.TracedReleases[c.id.Key]
	if !isTraced || c.track.everPresent {
		return
	}
	c.lock.GoneAt = released
	for n := range c.lock.Copies {
		one := &c.lock.Copies[n]
		if one.Answer == AnswerFree {
			one.Change = Released
			one.ChangedAt = released
		}
	}
}
