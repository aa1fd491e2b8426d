package judge

import "time"

// Alerts, logs and reports list problems, and not locks. This file says under which status a lock appears there.

// Alarm returns the status under which the lock is a problem of its own, or the zero Status. The locks of a leak share
// the alarm of one. The alerts on splits and on stated limits also count locks whose status is no problem.
func (l *Lock) Alarm(now time.Time) Status {
	status := l.Status()
	switch {
	case l.InLeak() && status.Rank() > StatusLeak.Rank():
		return Status{}
	case status.Problem():
		return status
	case l.Is(string(Split), now):
		return CopiesSplit.Status()
	case l.IsPastLimit(now):
		return Status{Name: StatusOverdue}
	}
	return Status{}
}

// IsPastLimit reports whether the hold has passed a stated limit, and is not muted.
func (l *Lock) IsPastLimit(now time.Time) bool { return l.Standing(now) == PastLimit && !l.Muted }

// StuckStatus returns the problem of the present hold, as opposed to one of the lock, such as a split or a convoy. Each
// hold of a leak has that status. Without such a problem it returns HELD.
func (l *Lock) StuckStatus() Status {
	status := l.HoldStatus()
	switch status.Name {
	case StatusDeadlock, StatusBlocking, StatusLeak, StatusOverdue, StatusNoExpiry:
		return status
	case StatusLeaked:
		return Status{Name: StatusLeak}
	}
	return Status{Name: StatusHeld}
}

// Explains reports whether a status only repeats that too few nodes can be read. The outage is then the problem.
func (q Quorum) Explains(s Status) bool { return s.Name == StatusUnknown && !q.CanRead() }
