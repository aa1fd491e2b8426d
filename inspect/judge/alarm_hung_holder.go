package judge

import (
	"slices"
	"time"

	"dlock/inspect/internal/holds"
	"dlock/inspect/trace"
)

// This file tells the log of holds about a hung holder, whose expiry is no new alarm once it has been stopped.

// trackHang runs once the lock has its findings, and before its alarm is updated.
func (c *Case) trackHang() {
	mayHaveAlarm := len(c.lock.Findings) > 0 || c.alarms[c.id.Key] != nil
	if !mayHaveAlarm || c.extract || !c.held() || !c.lock.hasOneHolder() || !c.stuck.Renewing() {
		return
	}
	switch c.lock.Status().Name {
	case StatusOverdue, StatusBlocking:
		c.Holds.NoteHang(c.id.Key, trace.TokenHash(c.track.tracked.token), c.now)
	default:
		if c.alarms[c.id.Key] != nil {
			c.Holds.DropHang(c.id.Key, trace.TokenHash(c.track.tracked.token))
		}
	}
}

// reviewHang takes a hold that has just ended. If a node was away during its last TTL, that may be what has stopped
// its renewals, and its holder may still be running.
func (c *Case) reviewHang(h *holds.Hold) {
	if h.Ending != holds.Expired || c.extract {
		return
	}
	lastRenewal := h.End.Add(-h.TTL - time.Second)
	wasAway := func(b *Ballot) bool {
		past := c.past(b)
		return past.wasAwaySince(lastRenewal) || past.gapEnded.After(lastRenewal)
	}
	if slices.ContainsFunc(c.ballots, wasAway) {
		c.Holds.DropHang(c.id.Key, h.TokenHash)
	}
}
