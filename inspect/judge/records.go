package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Applications also keep records under names with a lock word, such as loans in ebook:lease:CARD:ISBN. Each is old, and a
// client that reads one looks like a waiter. Unlike locks they are many, and last for days. This file decides which
// keys seem to be such records. They stay listed as locks, since a large leak looks the same.

const (
	// A group is long-lived if MinLongLived of its keys have a TTL above LongLivedTTL.
	MinLongLived = 20
	LongLivedTTL = longTTL
)

// SeemsRecord reports whether the key is in a long-lived group that no client was seen to use as locks. Neither its age
// nor likely waiters make it a problem then. Recordings and saved documents keep that as a finding.
func (l *Lock) SeemsRecord() bool { return l.Sure() && l.hasFinding(evidence.FindingPerhaps) }

// LongestWork is for how long a client may rely on the lock after it is lost: its FullTTL, unless it seems to be a record.
// The TTLs of those would keep a restart an alarm for weeks.
func (l *Lock) LongestWork() time.Duration {
	if l.SeemsRecord() {
		return 0
	}
	return l.FullTTL
}

// MayBeRecord reports whether the user has not said that a key is a lock, so that it counts for [Rules.LongLived].
func (r *Rules) MayBeRecord(key string) bool {
	if r.Store != dialect.Redis || !r.DoubtsChosen && !r.isOnlyFound(key) {
		return false
	}
	hasLockPrefix := strings.HasPrefix(key, r.Prefix) || strings.HasPrefix(key, dialect.DlockPrefix)
	isDeclared := r.Libraries != nil && dialect.MatchesAny(r.Libraries.Locks, key)
	return !hasLockPrefix && !isDeclared && r.Statements.Of(key) == nil
}

func (r *Rules) isOnlyFound(key string) bool { return Progress{Chosen: r.Chosen}.OnlyFound(key) }

// decideRecord needs the lock's library, waiters and refused attempts. It covers each expiring key of the group, since a
// loan in its last day is still a loan.
func (c *Case) decideRecord() bool {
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

func (c *Case) isUsedAsLock() bool {
	l := c.lock
	return l.Confidence >= dialect.Likely || l.Demand().Certain() || c.group().WasReleased()
}

func (c *Case) seemsRecord() bool { return c.isRecord }

func (c *Case) recordText() string {
	return fmt.Sprintf("This key may be a lock or data: %d or more keys in %s have a TTL of over a day, "+
		"and no release or refused attempt was seen.", MinLongLived, clip(dialect.GroupOf(c.id.Key)))
}

// Choose changes a lock of a file whose key the user has selected, however its writer has found it.
func (l *Lock) Choose() {
	l.OnlyFound = false
	l.refuteRecord()
}

// refuteRecord follows a refused attempt, a glob or a statement. The slice of findings, which other locks may share, is not changed.
func (l *Lock) refuteRecord() {
	if l.SeemsRecord() {
		l.Findings = slices.DeleteFunc(slices.Clone(l.Findings), func(f Finding) bool {
			return f.ID == evidence.FindingPerhaps
		})
	}
}
