package trace

import (
	"slices"
	"time"

	"dlock/inspect/internal/holds"
)

// This file replays the commands that store, renew or release a token.

// store replays a write of the token.
func (l *lock) store(o *op) {
	h := l.holdOf(o)
	w := l.waitOf(o)
	current := l.current()
	// A stored hold whose token was not read may be the sender's.
	otherToken := w == nil && (current == nil || current.token.class != noToken)
	wasRefused := w != nil && w.script == o.script
	acquiresWithOtherToken := o.script != nil && o.script.acquires && otherToken
	byAcquiringScript := o.script != nil && wasRefused || acquiresWithOtherToken
	shortensTTL := current != nil && o.until != 0 && o.until < current.until
	holderShortens := shortensTTL && !current.client.onOtherHost(o.client)
	isStored := h != nil && h.stored()

	switch {
	case o.kind == opStoreIf && current == nil && !l.renewsOpenAttempt(w, o):
		if !l.known() {
			l.forget()
		}
		return
	case o.kind == opStoreIf && h == nil && holderShortens:
		// ShedLock writes a new value when it shortens the TTL to the minimum hold time.
		current.alias = o.tokens[0].hash
		l.shorten(current, o)
		return
	case isStored && (o.kind != opTake || !h.unverified):
	case o.kind == opTake, l.findsFree(h, o), byAcquiringScript:
		if o.script != nil {
			o.script.recordAcquisition(o.kind)
		}
		if !o.member {
			l.confirmLoss(o.at)
		}
		l.promote(l.addAttempt(o), proven, o.member).acquiredBy = o.script
		l.decideWaits()
		return
	case h == nil && otherToken:
		isPlainSet := o.kind == opStore && o.script == nil
		if isPlainSet {
			l.markOverwritten(o)
		}
		h = &hold{token: o.tokens[0], start: o.at, script: o.script}
		l.insert(h, o.member)
	}
	l.renew(l.prove(o), o)
}

// renewsOpenAttempt reports whether a SET XX comes from a client that has worked since its attempt w, which may be nil.
// A cache's client sends it at once, because its SET NX has failed.
func (l *lock) renewsOpenAttempt(w *wait, o *op) bool {
	return l.isOpen(w) && o.at-w.last > prompt && o.at < w.until
}

// findsFree reports whether a write is known to have met a free lock. h is the latest hold with its token, if any.
func (l *lock) findsFree(h *hold, o *op) bool {
	current := l.current()
	free := current == nil || current.expiredBy(o.at)
	noRecentHold := h == nil || h.ended < o.at-edge
	return l.content == proven && free && noRecentHold
}

// grant replays a hold that its client may not know of yet.
func (l *lock) grant(o *op) {
	h := &hold{token: o.tokens[0], start: o.at, until: o.until, doubtful: true}
	l.undoForce(h.token)
	if i := slices.IndexFunc(l.waits, func(w *wait) bool { return w.token.is(h.token) }); i >= 0 && l.unique(h.token) {
		w := l.waits[i]
		h.startSeen = true
		h.attempt = w
		w.granted = true
		l.countAcquisition(w.client, 1)
		l.waitTimes.add(Span{o.at - w.first, !w.startSeen})
		l.endWait(w)
	}
	l.insert(h, o.member)
	l.decideWaits()
}

// prove returns the hold of an operation that found its token stored, and corrects the state.
func (l *lock) prove(o *op) *hold {
	h := l.holdOf(o)
	w := l.waitOf(o)
	current := l.current()
	// A script that usually gets the stored token, and passes with another, shows that lines are missing.
	tokenIsKnown := current != nil && current.evidence == acquired && l.unique(current.token)
	otherHold := o.script != nil && o.script.getsToken && tokenIsKnown
	currentIsProven := current != nil && !current.guessed

	switch {
	case w != nil && h == nil:
		h = l.proveAttempt(w, o)
	case w != nil && !h.stored() && w.last > h.start:
		h = l.proveAttempt(w, o)
	case h != nil:
	case currentIsProven && !o.member && !otherHold:
		h = current
		if h.token.class == noToken {
			h.token = o.tokens[0]
		}
	default:
		h = &hold{token: o.tokens[0], start: o.at}
	}

	if current != nil && current != h && current.guessed {
		l.retract(current)
	}
	if h.spansGap() {
		h.until = 0
		h.since = 0
	}
	h.guessed = false
	h.assumed = false
	h.doubtful = false
	h.wait = nil
	h.miss = nil
	if h != current || h.unverified {
		l.insert(h, o.member)
	}
	l.content = proven
	l.decideWaits()
	return h
}

// proveAttempt returns the hold of a wait whose token has turned out to be stored.
func (l *lock) proveAttempt(w *wait, o *op) *hold {
	if !o.member && l.unique(w.token) {
		l.confirmLoss(w.last)
		if i := slices.IndexFunc(l.holds, (*hold).stored); i >= 0 && o.kind >= opRenew {
			l.vanished(l.holds[i], o)
		} else {
			l.assumeEnded(w.last, ending{state: Lost, cause: unexplained, noticed: o.at})
		}
	}
	wouldBeStored := w.until == 0 || w.until+edge > o.at
	if w.period == l.period && w.script == nil && wouldBeStored {
		return l.promote(w, proven, o.member)
	}
	l.endWait(w) // it acquired the lock in a gap
	return &hold{token: w.token, start: o.at, client: w.client, evidence: tried, at: w.last}
}

func (l *lock) renew(h *hold, o *op) {
	if s := o.script; s != nil {
		if s.purpose < renews || s.ambiguous && o.kind != opRenew {
			s.purpose = renews
			s.ambiguous = false
		}
	}
	l.setExpiry(h, o)
	if o.kind != opStore && !o.member && !l.unique(h.token) {
		l.checkRenewers(h, o)
	}
	if o.client.addr != "" && l.carries(o, h.token, client{}) {
		// A script that writes the stored value again may refresh a cache entry, unless it refuses other values.
		comparedToken := o.isCheckedRenewal() && h.token.class == random && l.unique(h.token)
		refusesOthers := o.script != nil && o.script == l.refusedBy && l.retries.contended
		if comparedToken || refusesOthers {
			l.markChecked()
		}
		h.passedOn = h.passedOn || h.client.onOtherHost(o.client)
		h.client = o.client
		h.evidence = renewed
		h.at = o.at
	}
}

func (l *lock) setExpiry(h *hold, o *op) {
	if o.until == 0 || !o.condition.allows(h.until, o.until) {
		return
	}
	// Symfony acquires for 300 s and then shortens that, which is no renewal.
	h.compareSecondTTL(o)
	l.checkCut(h, o)
	h.releasedAt = 0
	if o.until > h.until+prompt {
		if !h.extended && (h.until != 0 || o.isCheckedRenewal()) {
			h.extended = true
			if h.token.class >= word {
				l.keepSign(holds.Upkeep)
			}
		}
		l.renewed = true
		h.renewed = true
		if h.until != 0 && o.at-h.start > prompt {
			l.group.renewedTTL = o.until - o.at
			l.renewedLater = l.renewedLater || o.script != nil || !h.client.onOtherHost(o.client)
		}
	} else if o.until < h.until-prompt && h.until != never && o.at-h.start > prompt {
		l.shorten(h, o)
	}
	h.until = o.until
	h.since = o.at
}

// shorten takes the release of a lock with a minimum hold time, which leaves the key with the rest of that time.
func (l *lock) shorten(h *hold, o *op) {
	h.fullTTL = max(h.fullTTL, h.ttl())
	h.releasedAt = o.at
	h.until = o.until
	h.since = o.at
}

// markChecked takes a release or renewal that compared a unique token.
func (l *lock) markChecked() {
	l.checked = true
	l.group.checked = true
}

func (l *lock) release(h *hold, o *op) {
	if o.script != nil && o.kind == opRelease {
		o.script.purpose = releases
		o.script.ambiguous = false
		o.script.getsToken = l.carries(o, h.token, h.client)
	}
	if l.isBelowQuorum(h) || l.missedQuorum(h, o) {
		l.resumeWait(h)
		return
	}
	comparesSeenHold := o.kind != opDelete && h.startSeen
	if comparesSeenHold && l.unique(h.token) && l.carries(o, h.token, h.client) {
		l.markChecked()
		l.group.checkedReleases++
	}
	l.checkMargin(h, o)
	l.awaitQuorum(h, o.at)
	l.end(h, ending{state: Released, ended: o.at})
	l.finish(h, o)
	l.retries.n = 0
}

// finish removes a hold that its client has given up, in time or not.
func (l *lock) finish(h *hold, o *op) {
	l.checkValue(h, o)
	l.countHold(h, o.at)
	if h.state != Lost { // its successor may show only later
		l.remove(h)
	}

	if h.state == Expired && !h.doubtful {
		l.expiries = max(0, l.expiries-1)
		l.lateReleases++
	}
	if h.evidence == acquired && h.client.is(o.client) {
		h.connection = holds.ReleasedOnSame
	} else if h.evidence == acquired {
		h.connection = holds.ReleasedOnOther
	}
	h.releasedAt = o.at
	l.released = h
	l.ownReleases++
	l.followGroup(h)
	l.logSibling(h)
	if !slices.Contains(l.history, h) {
		l.record(h)
	}
}

// mayGuess reports whether an open attempt may be taken as successful from its client's behavior
// alone. It may not if a reading decides, or if an earlier hold may still be stored.
func (l *lock) mayGuess() bool {
	return (l.vacant != 0 || l.read != l.period) && !slices.ContainsFunc(l.holds, (*hold).stored)
}

// compare replays a command that acts only if its token is stored.
func (l *lock) compare(o *op) {
	const cleanup = 10 * time.Millisecond // Redlock clients release after each failed attempt
	h := l.holdOf(o)
	w := l.waitOf(o)
	current := l.current()
	tokenUnread := current != nil && current.token.class == noToken
	unknownToken := h == nil && w == nil
	mayHaveSucceeded := l.isOpen(w) && current == nil && l.mayGuess()
	isStored := h != nil && h.stored()
	mayMatchUnread := tokenUnread || current != nil && o.member
	// A collection without a TTL may have data beside its locks.
	mayBeData := o.member && !l.hadTTL && !tokenUnread

	switch {
	case unknownToken && mayBeData:
		return
	case isStored && h.guessed && o.at-h.start < cleanup:
		l.retract(h)
		return
	case isStored:
	case mayHaveSucceeded && o.at-w.last >= cleanup && o.at < w.until:
		h = l.promote(w, guessed, false)
	case unknownToken && mayMatchUnread:
		l.forget()
		l.leaveOpen(o)
		return
	case unknownToken && (o.member || !l.known()): // it may have succeeded: a semaphore has holders from before the replay
		l.leaveOpen(o)
		return
	default:
		o.script = &script{purpose: releases, neverAcquires: true}
		if o.kind == opRenewIf {
			o.script.purpose = renews
		}
		l.missed(o)
		return
	}

	if o.kind == opRenewIf {
		l.renew(h, o)
	} else {
		l.release(h, o)
	}
}

// leaveOpen takes a comparison that may have succeeded.
func (l *lock) leaveOpen(o *op) {
	if o.kind == opRenewIf && o.until != 0 && o.until != never {
		l.openRenewal = o
	}
}

// confirmRenewal replays an open SET IFEQ once its token is read. The command does not change the token, so a reading
// that overlaps it counts too.
func (l *lock) confirmRenewal(r reading) {
	o := l.openRenewal
	if o == nil || len(r.tokens) != 1 {
		return
	}
	sent := o.tokens[0]
	if sent.hash == r.tokens[0].hash && l.unique(sent) {
		l.openRenewal = nil
		l.renew(l.prove(o), o)
	}
}
