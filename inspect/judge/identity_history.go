package judge

import "dlock/inspect/dialect"

// This file gives a possible lock its earlier holds once it is certain.

// confirmHistory follows [Case.remember]. wasPossible says that the last step took the key for a possible lock.
func (c *Case) confirmHistory(wasPossible bool) {
	tr := c.track
	if c.extract || c.Store != dialect.Redis {
		return
	}
	switch tr.identity.Is {
	case dialect.Lock:
		// Another value alone is no evidence: a key may be 1 while it is held, and 0 while it is free.
		isSameHold := wasPossible && tr.samples > 1
		isLockByUse := tr.identity.Why == dialect.ByGlob && c.Holds.UsedAsLock(c.id.Key)
		if isSameHold || isLockByUse {
			c.Holds.ConfirmGroup(c.id.Key)
		}
	case dialect.Perhaps:
		if c.hasTracedWaiters() {
			c.Holds.ConfirmGroup(c.id.Key)
			tr.wasAwaited = true
		}
	}
}

// hasTracedWaiters is the evidence by which [Lock.WithTraceResult] confirms a possible lock.
func (c *Case) hasTracedWaiters() bool {
	why := c.track.identity.Why
	if c.verdict.State != Held || why == dialect.OnlyIsolated || why == dialect.OnMinority {
		return false
	}
	_, _, waits := c.Holds.Traced(c.id.Key)
	return waits.Current(c.now) && waits.Waiters > 0
}

// isConfirmedByUse reports whether the rules for a lock apply to a possible one: clients have waited for its present
// hold, and release the holds of its group. Its value stays masked, and a release still takes it for a possible lock.
func (c *Case) isConfirmedByUse() bool {
	tr := c.track
	return tr.wasAwaited && tr.identity.Is == dialect.Perhaps && !c.extract && c.group().HasHistory()
}
