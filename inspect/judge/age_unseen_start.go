package judge

import (
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

// This file has the starts of holds that this run's polls have not seen.

const (
	// StartSlack is how long before the poll that saw a hold begin it may have been acquired.
	StartSlack = time.Second
	// startPrecision also allows for the rounding of saved times, and for the way of a report.
	startPrecision = StartSlack + 500*time.Millisecond
)

// recallsStart reports whether another process has seen the hold begin at the lock's HeldSince.
func (c *Case) recallsStart() bool {
	l := c.lock
	tr := c.track
	if !l.HeldIsMinimum || l.ageAssumed() {
		return false
	}
	isNear := func(m evidence.Moment) bool { return m != 0 && l.HeldSince.Sub(m.Time()).Abs() <= startPrecision }
	return tr.reportedStart && isNear(tr.start[exporter]) || c.stated != nil && isNear(tr.start[runWithout])
}

// StartBound is a time at which the present hold had not begun, for a later run, or zero. Without it that run could not
// tell that a hold is within its stated limit, which may have been raised meanwhile.
func (l *Lock) StartBound() time.Time {
	switch {
	case l.Stated == nil || l.State != Held:
		return l.YoungSince()
	case l.startSeen():
		return l.HeldSince.Add(-StartSlack)
	case l.observed != nil:
		return l.observed.notBefore
	}
	return time.Time{}
}

// followTracedRelease starts the age again if a trace has seen the tracked token released and then acquired again.
// To polls, a client that does so between two of them has one long hold.
func (c *Case) followTracedRelease() {
	tr := c.track
	if tr.tracked.tokenUnknown {
		return
	}
	released, acquired := c.Holds.Reacquired(c.id.Key, func() string { return trace.TokenHash(tr.tracked.token) })
	if released.IsZero() || acquired.After(c.now) {
		return
	}

	end := evidence.MomentOf(released)
	isEarlier := func(m evidence.Moment) bool { return m != 0 && m < end }
	if isEarlier(tr.start.earliest(startSource.isLocal).at) || isEarlier(tr.start[exporter]) {
		tr.resetAge(acquired)
		tr.resetRenewals(c.now)
		tr.start[pollWithout] = end
	}
}
