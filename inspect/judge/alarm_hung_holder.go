package judge

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/trace"
)

// This file tells the log of holds about a hung holder, whose expiry is no new alarm once it has been stopped.

// HungAt is when this run or an earlier one last found the present hold to be a problem while it was renewed on time.
// It is zero if none has, and in a recording.
func (l *Lock) HungAt() time.Time { return l.hungAt.Time() }

// recallHang applies to a holder that predates the first poll. The advice of one run is often followed in the next.
func (c *Case) recallHang() {
	tr := c.track
	if c.Store == dialect.Redis {
		tr.hungAt = evidence.MomentOf(c.Memory.HungAt(c.id, tr.tracked.token))
	}
}

// trackHang runs once the lock has its findings, and before its alarm is updated.
func (c *Case) trackHang() {
	tr := c.track
	mayHaveHang := len(c.lock.Findings) > 0 || c.alarms[c.id.Key] != nil || tr.hungAt != 0
	if mayHaveHang && !c.extract && c.held() && c.lock.hasOneHolder() {
		c.updateHang()
	}
	c.lock.hungAt = tr.hungAt
}

func (c *Case) updateHang() {
	tr := c.track
	status := c.lock.Status().Name
	// A value that names its holder has no age from an earlier run, so this one may be too short to confirm the hang.
	isRefuted := tr.hungAt != 0 && tr.renewals > 1 && tr.lastRead.LooksRandom(tr.tracked.token)
	switch {
	case !c.stuck.Renewing():
	case status == StatusOverdue, status == StatusBlocking:
		tr.hungAt = evidence.MomentOf(c.now)
	case c.alarms[c.id.Key] != nil, isRefuted:
		tr.hungAt = 0
		c.Holds.DropHang(c.id.Key, trace.TokenHash(tr.tracked.token))
	}
	if tr.hungAt != 0 {
		c.Holds.RecordHang(c.id.Key, trace.TokenHash(tr.tracked.token), c.now)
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
