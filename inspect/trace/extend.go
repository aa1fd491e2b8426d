package trace

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

// This file replays EXPIRE. Like DEL it carries no token, so only the sender shows whose hold it was meant for.

// extend replays an EXPIRE.
func (l *lock) extend(o *op) {
	sound := l.assumeSender(o)
	current := l.current()
	if current != nil && !o.condition.allows(current.until, o.until) { // the server ignores it
		return
	}
	w := l.lastWait(o.client)
	if w != nil && !l.followsAttempt(o, w) {
		w = nil
	}
	l.checkSplit(current, w, o)
	if w != nil && current != nil && o.kind == opExpire {
		l.waitersExtend = true
		current = l.doubtAcquisition(current)
	}

	if o.kind == opExpireIf && (current == nil || current.until != never) {
		if !l.known() || current != nil && current.until == 0 {
			l.forget()
		} else if current != nil && o.condition == ifEarlier {
			l.setExpiry(current, o)
		}
		return
	}

	if former := l.formerHold(o, current); former != nil && sound && blame(former, current, o) > Suspected {
		l.extendLate(former, current, o)
	} else if w != nil {
		l.extendWaiting(w, current, o)
	} else {
		l.extendAsHolder(o)
	}

	if current != nil {
		byOtherHost := o.kind == opExpire && current.client.onOtherHost(o.client)
		current.extendedByOther = current.extendedByOther || byOtherHost
		l.setExpiry(current, o)
	}
	if !l.known() {
		l.extendUnknown(w, o)
	}
}

// doubtAcquisition returns the stored hold, once clients are known to send EXPIRE after a refusal too. The expiry from
// such a command does not show that the attempt before it has succeeded.
func (l *lock) doubtAcquisition(h *hold) *hold {
	if h.ifRefused == nil || h.evidence != acquired {
		return h
	}
	refusals := l.refusals
	l.unrecord(h)
	l.countAcquisition(h.client, -1)
	l.insert(h.ifRefused, false)
	l.refusals = refusals
	return h.ifRefused
}

// checkSplit reports an EXPIRE that completes an acquisition. w is the attempt that it follows, if any.
func (l *lock) checkSplit(current *hold, w *wait, o *op) {
	heldBySender := current != nil && current.startSeen && current.client.host == o.client.host
	justAcquired := heldBySender && o.at-current.start < time.Second
	switch {
	case justAcquired && current.until == never:
		l.reportSplit(current.start, o)
	case w != nil && w.until == never && w.result == undecided:
		l.reportSplit(w.last, o)
	}
}

// extendAsHolder takes an EXPIRE from a client that is neither a former holder nor a waiter.
func (l *lock) extendAsHolder(o *op) {
	i := slices.IndexFunc(l.holds, (*hold).stored)
	onlyRenewalsSeen := len(l.holds) == 0 && !l.known() && !l.attempted
	if i >= 0 && l.unique(l.holds[i].token) {
		l.checkRenewers(l.holds[i], o)
	} else if onlyRenewalsSeen && l.input != samples {
		l.checkRenewers(nil, o)
	}
}

// extendUnknown takes an EXPIRE that may have changed the expiry of any hold or open attempt. w is the
// attempt that it follows, if any.
func (l *lock) extendUnknown(w *wait, o *op) {
	for _, h := range l.holds {
		if h.stored() {
			h.until = 0
			h.since = 0
		}
	}
	for _, other := range l.waits {
		if other == w {
			w.until = o.until
		} else if other.result == undecided {
			other.until = 0
		}
	}
}

// followsAttempt reports whether an EXPIRE is its sender's next command after an attempt.
func (l *lock) followsAttempt(o *op, w *wait) bool {
	readSince := l.reader == o.client && l.readAt >= w.last
	justTried := w.period == l.period && o.at-w.last <= prompt
	return justTried && w.extended < w.last && !readSince
}

// renewers are the last two hosts that have set the TTL of one hold, the latest first.
type renewers struct {
	last [2]struct {
		client client
		at     instant
	}
	reported bool // a foreign renewal of this hold was counted
}

// checkRenewers reports two hosts that renew in turn, although nothing shows that they share a token.
// One change of host is a hold that was passed on. h is nil if the hold is unknown.
func (l *lock) checkRenewers(h *hold, o *op) {
	r := &l.renewers.last
	if o.client.host == "" || o.client.host == r[0].client.host {
		return
	}
	if o.client.host == r[1].client.host {
		confidence := Likely // two proxies make one client look like two
		if h == nil {
			confidence = Suspected
		}
		f := l.report(evidence.FindingForeignRenewal, byCommand, confidence, o, 0, firstTime(&l.renewers.reported))
		if f != nil {
			f.Summary = fmt.Sprintf("%s and %s both keep renewing the lock, so each acts as its holder.",
				o.client.capitalName(), r[0].client.name())
			f.Fix = foreignRenewalFix
			f.SecondHolder = !l.hasWaiterOn(o.client.host) && !l.hasWaiterOn(r[0].client.host)
			f.step(r[1].at, r[1].client, unchecked("set the TTL", o))
			f.step(r[0].at, r[0].client, unchecked("set the TTL", o))
			f.step(o.at, o.client, "set it again")
		}
	}
	r[1] = r[0]
	r[0].client = o.client
	r[0].at = o.at
}

// hasWaiterOn reports whether a host has recently tried to acquire the lock, and is not known to have got it.
func (l *lock) hasWaiterOn(host string) bool {
	return slices.ContainsFunc(l.waits, func(w *wait) bool { return w.client.host == host && w.result != maybeQuery })
}

func (l *lock) reportSplit(attempt instant, o *op) {
	if o.atomic || attempt-l.table.period.began < prompt { // MULTI may have come before the period
		return
	}
	if f := l.report(evidence.FindingNonAtomicAcquire, byCommand, Confirmed, o, o.at-attempt, true); f != nil {
		f.Summary = o.client.capitalName() + " sets the TTL in a second command. If it crashes in between, the lock never expires."
		f.Fix = acquireFix
		f.step(attempt, o.client, "sent SETNX without a TTL")
		f.step(o.at, o.client, fmt.Sprintf("sent EXPIRE, %s later", timetext.Precise(o.at-attempt)))
	}
}

// extendLate takes an EXPIRE from a client whose hold has ended.
func (l *lock) extendLate(former, current *hold, o *op) {
	confidence := blame(former, current, o)
	if former.state != Deleted {
		l.reportLate(former, o, confidence)
	}
	if current == nil {
		return
	}
	f := l.report(evidence.FindingForeignRenewal, byCommand, confidence, o, 0, firstTime(&former.renewedOther))
	if f != nil {
		f.Summary = fmt.Sprintf("%s no longer held the lock, and its EXPIRE extended that of %s.",
			o.client.capitalName(), current.client.name())
		f.Fix = foreignRenewalFix
		f.SecondHolder = true
		f.describeChange(former, current, o, unchecked("set the TTL", o))
	}
}

// extendWaiting takes an EXPIRE that follows its sender's attempt.
func (l *lock) extendWaiting(w *wait, current *hold, o *op) {
	const minRepeats = 3 // fewer may be a holder's renewals on a connection that a waiter shares
	w.extensions++
	w.extended = o.at
	confidence := Likely
	switch {
	case current == nil:
		confidence = Suspected
	case current.until == never || o.at-current.start < prompt: // it repairs a lock without a TTL
		return
	case current.client == o.client || l.unique(w.token) && w.token.hash == current.token.hash:
		return
	case !current.guessed && current.client.onOtherHost(o.client):
		confidence = Confirmed
	}

	if w.extensions < minRepeats && (confidence < Confirmed || w.until != never) {
		return
	}
	f := l.report(evidence.FindingForeignRenewal, byCommand, confidence, o, 0, firstTime(&l.renewers.reported))
	if f != nil {
		f.Summary = o.client.capitalName() + " sets the TTL even after a failed attempt. If the holder crashes, its waiters keep the lock from ever expiring."
		if current != nil {
			f.describeHold(current, current.client)
		}
		f.step(w.last, o.client, "failed to acquire the lock")
		f.step(o.at, o.client, "set the TTL without checking the token")
		f.SecondHolder = false
		f.Fix = acquireFix
	}
}
