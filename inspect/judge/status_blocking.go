package judge

import (
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// This file decides when a lock is BLOCKING, certainly or likely. status.go ranks that among the other statuses.

// certainlyBlocking counts a single refused attempt on an overdue lock: a scheduler tries once and skips its run.
func (l *Lock) certainlyBlocking() bool {
	overdue := l.Overdue() && !l.Muted && l.Demand().Certain()
	return (l.blocks() || overdue) && !l.chained()
}

// likelyBlocking is false while an earlier holder may rely on the lock: a guess about waiters must not hide
// that two clients may be in the critical section.
func (l *Lock) likelyBlocking() bool {
	stuckWithoutUpkeep := l.Has(Stuck) && !l.Renewing() && !l.lastsWithSession()
	old := stuckWithoutUpkeep || l.hasStoreFault() || l.Overdue()
	stalledWithDemand := l.stalled() && l.Demand().Any()
	awaited := old && l.Demand().Retries() || stalledWithDemand
	likely := awaited || l.hasFinding(evidence.FindingUnrenewed) || l.extendedByWaiters()
	return likely && l.hasOwnAlarm()
}

// Blocking reports whether the lock is stuck and has known waiters. If a store other than Redis reports a
// serious problem with the holder, the lock need not be old.
func (l *Lock) Blocking() bool {
	return l.Waiters.Value > 0 && l.blocksAnyWaiter() && !l.isFoundLeader()
}

// blocksAnyWaiter reports whether a known waiter would make the lock [Lock.Blocking].
func (l *Lock) blocksAnyWaiter() bool {
	if l.State != Held || !l.IsCertain() {
		return false
	}
	// The standbys of a leader wait for its named lock in MySQL for as long as it lives.
	mayBeLeader := l.isElection() || l.Habits.Store == dialect.MySQL && l.Kind == dialect.Advisory
	isTooOld := l.Has(Stuck) && (!mayBeLeader || l.Stated != nil)
	return isTooOld || l.hasStoreFault()
}

// blocks is [Lock.Blocking], except for a leader with a standby. It includes waiters that have just left.
func (l *Lock) blocks() bool {
	hasWaiters := l.Waiters.Value > 0 || l.hasKeptWaiters()
	return hasWaiters && l.blocksAnyWaiter() && !l.Renewing()
}

// blocks is [Lock.blocks] before the lock has its findings.
func (c *Case) blocks() bool { return c.lock.Blocking() && !c.renewsLikeALeader() }
