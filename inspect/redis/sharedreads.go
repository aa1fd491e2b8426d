package redis

import (
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// Only a read shows the new holder of a key without a TTL, so each dlock process reads it every few seconds. At times
// of their own choice, five processes would access it once a second, exactly as a waiter does. So they all read it at
// the same times of the clock, and only a real waiter fills the pauses between those.

const (
	// sharedReadPeriod leaves a pause that a stray read, such as the first of a new process, does not fill.
	// It is not 5 s, at which a process with that usual interval could miss every pause.
	sharedReadPeriod = 6 * time.Second
	// sharedReadWindow is for how long after such a time a process still joins the others.
	sharedReadWindow = 1500 * time.Millisecond
)

// sharesReads reports whether these rules decide when a key is read again. Among many keys, reads are rarer anyway.
func (q *question) sharesReads() bool {
	hasNewIdleTime := q.Sample.IdleAsked && q.idle != nil
	wasRead := q.Known && q.Before.Content() != evidence.Unread
	return wasRead && q.Before.Never && hasNewIdleTime && !q.once && q.keys < maxDetailedKeys
}

// sharedReadIsDue reports whether a shared time has passed since the last read. A process that has missed it
// waits for the next one, or for a quiet time.
func (q *question) sharedReadIsDue() bool {
	now := q.Sample.Sent()
	lastRead := q.Before.ReadAt()
	// The offset spreads the load. It is in whole seconds like the idle time, which then shows all reads as one access.
	offset := time.Duration(store.Scatter(q.Key)) * time.Second % sharedReadPeriod
	latest := now.Add(-offset).Truncate(sharedReadPeriod).Add(offset)
	if !latest.After(lastRead) {
		return false
	}
	isInTime := now.Sub(latest) < sharedReadWindow
	isQuiet := now.Sub(q.lastTouch) >= quietTime
	isOverdue := now.Sub(lastRead) >= 2*blindRereadInterval
	return isInTime || isQuiet || isOverdue
}

// mayHaveNewHolder reports whether a read should not wait for the next shared time.
func (q *question) mayHaveNewHolder() bool {
	b := &q.Before
	isFirstAccess := evidence.TouchedBetween(*b, q.lastTouch) && !b.ExpectsRead(q.lastTouch)
	if q.Sample.Sent().Sub(b.AbsentAt()) < youngHold {
		wasReadOnce := b.Gap == 0
		return isFirstAccess || wasReadOnce
	}
	return isFirstAccess && untouchedFor(b) >= quietTime
}
