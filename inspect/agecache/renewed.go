package agecache

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// This file continues the age of a random token that was renewed between two runs, and remembers that its holder hung.

const (
	// longHold is the age from which a hold is worth following, even if none of its renewals was seen.
	longHold = 45 * time.Second
	// Such a hold is kept for keptAges times its age, and at most for maxKept. The file then grows with
	// the number of locks that are held at once, and not with the number of acquisitions.
	keptAges = 20
	maxKept  = 24 * time.Hour
	// hangRetention is how long an operator may take to stop a holder that a run has found hung.
	hangRetention = time.Hour
)

// MarkPolling says that this run keeps reading the locks. Only such a run continues an age through
// renewals. A process may write the same UUID at each acquisition, which polling soon shows, and which
// would fail a periodic check for good.
func (c *Cache) MarkPolling() { c.polling.Store(true) }

func (c *Cache) followsRenewals() bool { return c.polling.Load() && !c.Strict }

// continuesRenewed reports whether a random token with this expiry has the age of entry.first.
func (c *Cache) continuesRenewed(s entry, ends inspect.Expiry, now time.Time) bool {
	return c.followsRenewals() && s.first != 0 && s.isKeptOrExtended(ends, now)
}

// isKeptOrExtended is false for an earlier expiry, by which some libraries release.
func (s entry) isKeptOrExtended(ends inspect.Expiry, now time.Time) bool {
	isExtended := s.ends != 0 && !ends.Never && ends.At.UnixMilli() > s.ends
	return s.endsAlike(ends, now, evidence.SlowReplySlack) || isExtended
}

// firstSeen returns the field first for the new entry s of a lock. before is zero if there was none.
func (c *Cache) firstSeen(before, s entry, l *inspect.Lock) int64 {
	if c.followsRenewals() {
		if lastsThroughRenewals(s, l) {
			return s.since
		}
		return 0
	}
	sawAcquisition := !l.HeldSince.IsZero() && !l.HeldIsMinimum
	if sawAcquisition || !before.isKeptOrExtended(l.Expiry, fromMillis(s.last)) {
		return 0
	}
	return before.first
}

// lastsThroughRenewals reports whether a later expiry of this token is more likely a renewal than an acquisition.
func lastsThroughRenewals(s entry, l *inspect.Lock) bool {
	isLasting := !l.LastRenewal.IsZero() || s.last-s.since >= longHold.Milliseconds()
	return isLasting && !l.Expiry.Never && looksRandom(l)
}

func looksRandom(l *inspect.Lock) bool { return l.ValueKind() == dialect.RandomValue }

// HungAt is [judge.Memory.HungAt].
func (c *Cache) HungAt(id inspect.ID, token string) time.Time {
	s, _ := c.find(id, token)
	if s.hungUntil() < c.now().UnixMilli() {
		return time.Time{}
	}
	return fromMillis(s.hung)
}

// hungUntil is until when the hang of a hold is recalled, or 0.
func (s entry) hungUntil() int64 {
	if s.hung == 0 {
		return 0
	}
	return s.hung + hangRetention.Milliseconds()
}

// keptUntil is until when a hold that may be renewed stays in the file, or 0.
func (s entry) keptUntil() int64 {
	if s.first == 0 {
		return 0
	}
	return s.last + min(keptAges*(s.last-s.first), maxKept.Milliseconds())
}
