package judge

import (
	"fmt"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Applications keep loans under names such as ebook:lease:CARD:ISBN. Each is old, and a client that reads one looks like
// a waiter. Unlike the locks of that name they are many, and last for days, so such a key is only a possible lock.
// No other lock word is excused, since a leak of locks with a TTL in the wrong unit looks the same.

const (
	// A group is long-lived if MinLongLived of its keys have a TTL above LongLivedTTL.
	MinLongLived = 20
	LongLivedTTL = longTTL
)

// SeemsRecord reports whether the key is not a certain lock only because it is among many long leases. Alarms need no such
// test, since it is a possible lock like any other. Files omit it.
func (l *Lock) SeemsRecord() bool { return l.amongLoans && !l.IsCertain() }

// isSavedLoan reports whether a file has a loan in the form of 0.23.0: a certain lock with its flags, and only the finding
// of a possible one. A glob or a statement makes a lock of it.
func (l *Lock) isSavedLoan() bool {
	return l.OnlyFound && l.Stated == nil && l.IsCertain() && l.hasFinding(evidence.FindingPerhaps)
}

// LongestWork is for how long a client may rely on the lock after it is lost: its FullTTL, unless it seems to be a record.
// The TTLs of those would keep a restart an alarm for weeks.
func (l *Lock) LongestWork() time.Duration {
	if l.SeemsRecord() {
		return 0
	}
	return l.FullTTL
}

// MayBeRecord reports whether a key may name a loan, and the user has not said that it is a lock. Only such a key counts
// for [Rules.LongLived].
func (r *Rules) MayBeRecord(key string) bool {
	if r.Store != dialect.Redis || !r.DoubtsChosen && !r.isOnlyFound(key) {
		return false
	}
	hasLockPrefix := strings.HasPrefix(key, r.Prefix) || strings.HasPrefix(key, dialect.DlockPrefix)
	isDeclared := r.Libraries != nil && dialect.MatchesAny(r.Libraries.Locks, key)
	return !hasLockPrefix && !isDeclared && r.Statements.Of(key) == nil && dialect.MayNameLoan(key)
}

func (r *Rules) isOnlyFound(key string) bool { return Progress{Chosen: r.Chosen}.OnlyFound(key) }

// isAmongLoans needs the lock's library, waiters and refused attempts. It covers each expiring key of the group, since a
// loan in its last day is still a loan.
func (c *Case) isAmongLoans() bool {
	l := c.lock
	key := c.id.Key
	isExpiringLock := c.held() && !l.Expiry.Never && c.track.identity.Is == dialect.Lock
	if len(c.LongLived) == 0 || !isExpiringLock || !c.MayBeRecord(key) {
		return false
	}
	// The user suspects a key that they ask about, so only a trace may overrule its likely waiters.
	if !c.isOnlyFound(key) && !c.Holds.WasSampled() {
		return false
	}
	return c.LongLived[dialect.GroupOf(key)] && !c.isUsedAsLock()
}

// isUsedAsLock ignores deletions, since a loan can be returned early.
func (c *Case) isUsedAsLock() bool {
	l := c.lock
	return l.Confidence >= dialect.Likely || l.Demand().Certain()
}

func (c *Case) seemsRecord() bool { return c.lock.amongLoans }

func (c *Case) recordText() string {
	return fmt.Sprintf("This key is a possible lock: %d or more keys in %s have a TTL of over a day, "+
		"and no refused attempt was seen.", MinLongLived, clip(dialect.GroupOf(c.id.Key)))
}
