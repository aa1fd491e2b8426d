package trace

import (
	"dlock/inspect/dialect"
	"dlock/inspect/internal/holds"
)

// A short trace of a job that outlasts its TTL has no hold from its acquisition to its release. It has
// the failed release of one hold, and the expiry of another. Neither alone makes the key a lock: a key
// may be meant to expire, and a client may release what it never held.

// checkLongJob takes a key that has shown both for a lock, so that its findings count.
func (l *lock) checkLongJob(now instant) {
	hasMiss := l.releasedLate || l.deferredMiss != nil
	if !hasMiss || l.checked || l.group.releasesUnheld {
		return
	}
	if !l.ranToExpiry(now) || dialect.NamedLikeData(l.key) {
		return
	}
	if l.deferredMiss != nil && l.deferredMiss.script.onlyReleases() {
		l.reportStrayRelease(l.deferredMiss)
		l.deferredMiss = nil
	}
	if l.releasedLate {
		l.markChecked()
		l.keepSign(holds.Upkeep)
		l.dirty = true
	}
}

// ranToExpiry reports whether a random token has expired without a renewal or a release.
func (l *lock) ranToExpiry(now instant) bool {
	// Nothing has removed the key since the first attempt, so its hold has expired, or the one that refused it.
	attemptIsOver := l.firstExpiry != 0 && now-edge > l.firstExpiry && l.changed < l.table.period.began
	hasExpired := attemptIsOver || l.expiries > 0
	return l.storesRandom && !l.renewed && hasExpired
}

func (s *script) onlyReleases() bool { return s.purpose == releases && !s.ambiguous }

// mayBeFailedRelease reports whether a call only read a key, and got nothing but a token.
func (c *call) mayBeFailedRelease(a *access) bool {
	hasOneToken := len(c.args) == 1 && len(c.args[0]) <= dialect.MaxToken
	if !hasOneToken || !c.onlyTested(a) {
		return false
	}
	mayRelease := c.script.purpose == unknownPurpose || c.script.onlyReleases()
	return mayRelease && classOf(c.args[0]) >= word && !dialect.NamedLikeData(a.key)
}
