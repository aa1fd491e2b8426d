package trace

import (
	"cmp"
	"slices"
)

// This file replays the commands that replace a stored token without a check. The hold that they end was not released,
// although polling sees the same change of holder.

// change replays a command that leaves the key's content unknown, unless it is a GETSET on a lock.
func (l *lock) change(o *op) {
	storesToken := o.swaps && o.tokens[0].class > filler
	if !storesToken || !l.attempted {
		l.forget()
		return
	}
	h := l.current()
	if h != nil && h.token.hash == o.tokens[0].hash {
		h.until = never
		h.since = 0
		return
	}
	l.markOverwritten(o)
	l.forget()
	// A GETSET stores its value even if it fails as an attempt, so its sender need not be the holder.
	l.insert(&hold{token: o.tokens[0], start: o.at, startSeen: true, until: never, storedBy: o.client}, false)
}

// markOverwritten marks the stored hold, which a command is about to replace with another token.
func (l *lock) markOverwritten(o *op) {
	h := l.current()
	if h == nil || h.releasedAt != 0 || l.mayBeHeartbeat(h, o) {
		return
	}
	h.overwritten = true
	h.takenOver = h.client != o.client && slices.ContainsFunc(l.waits, func(w *wait) bool {
		return w.client.host == o.client.host && w.last > h.start
	})
}

// mayBeHeartbeat reports whether a command may come from the holder, which stores a new deadline. If that counted as an
// overwrite, the group would learn only the time from the last heartbeat to the release as its usual hold time.
func (l *lock) mayBeHeartbeat(h *hold, o *op) bool {
	holder := cmp.Or(h.client, h.storedBy)
	mayBeHolder := holder == client{} || holder == o.client
	hasWaited := slices.ContainsFunc(l.waits, func(w *wait) bool { return w.client == o.client && w.last > h.start })
	return mayBeHolder && !hasWaited
}
