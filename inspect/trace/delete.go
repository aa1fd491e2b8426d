package trace

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/internal/timetext"
)

// This file replays DEL. It carries no token, so only the sender shows whose hold it was meant for.

// atOnce is the longest time from a refused attempt to the DEL in its finally block.
const atOnce = 20 * time.Millisecond

// assumeSender takes an open attempt as successful if its connection goes on to act as the holder.
// It returns false if the evidence for an expired hold is weak.
func (l *lock) assumeSender(o *op) (sound bool) {
	l.settle(o.at, true)
	w := l.lastWait(o.client)
	if l.known() || !l.isOpen(w) {
		return true
	}
	if w.until != 0 && o.at > w.until+edge {
		// A waiter that stopped polling right at that expiry supports it.
		next := l.assumeExpired(w, o.at).next
		return next != nil && next.wait != nil && next.wait.interval() > 0
	}
	isFirst := !slices.ContainsFunc(l.waits, func(other *wait) bool {
		return other.result == undecided && other.last < w.last
	})
	if _, attempts := w.extent(); attempts == 1 && l.mayGuess() && isFirst {
		l.promote(w, guessed, false)
	}
	return true
}

// formerHold returns the sender's own hold if that has ended, and the present one is not the sender's.
func (l *lock) formerHold(o *op, current *hold) (found *hold) {
	mayBeHolder := current != nil && (current.client.addr == "" || current.client == o.client)
	if !l.known() || o.client.addr == "" || mayBeHolder {
		return nil
	}
	// A pool may use another connection, which shows nothing if the holder is on the same host.
	hostSuffices := current == nil || current.client.host != o.client.host
	for _, h := range slices.Backward(l.holds) {
		sameHost := hostSuffices && h.client.host == o.client.host && h.retried == noRetry
		sameConnection := h.client.is(o.client) && h.retried < byItsConnection
		unreleased := h.releasedAt == 0 || h.state == Deleted
		switch {
		case !h.mayAct(o.at) || !unreleased:
		case sameConnection && h.releasedAt == 0: // a later hold of its host may be another worker's
			return h
		case sameConnection || sameHost:
			found = cmp.Or(found, h)
		}
	}
	return found
}

// meetsSuccessor reports whether a script's comparison has passed only because the next holder stores
// the same value. It then acts like a command without a check.
func (l *lock) meetsSuccessor(o *op) bool {
	current := l.current()
	if current == nil || o.member || l.unique(current.token) {
		return false
	}
	former := l.formerHold(o, current)
	return former != nil && former.state == Expired && former.token.is(current.token)
}

// unchecked names a command that changed the lock regardless of its holder.
func unchecked(action string, o *op) string {
	if o.kind == opRelease || o.kind == opRenew {
		return action + " after comparing a value that both holders store"
	}
	return action + " without checking the token"
}

// blame grades the claim that the sender meant its former hold and met the present one.
func blame(former, current *hold, o *op) Confidence {
	switch {
	case former.blamed > Suspected:
		return Likely
	case former.state == Deleted:
		// Hosts that run each other's unique jobs send the same commands, usually within the TTL.
		late := o.at - former.until
		soonAfterTTL := late > 0 && late < 2*former.ttl()
		if soonAfterTTL && current != nil && current.client.host != o.client.host {
			return Suspected
		}
		return 0
	case current == nil && former.next == nil && former.token.class < word: // a flag that is cleared
		return Suspected
	case current != nil && (current.guessed || current.client.host == o.client.host):
		return Likely
	case o.client.addr == unixClient:
		return Likely
	}
	return former.confidence()
}

// delete replays a DEL.
func (l *lock) delete(o *op) {
	if l.library.Enqueued {
		l.finishJob(o)
		return
	}

	sound := l.assumeSender(o)
	current := l.current()
	l.checkRead(current, o)

	isFirst := l.group.addDeleter(o.client)
	former := l.formerHold(o, current)
	var confidence Confidence
	var first *hold // see ending.first
	if former != nil {
		confidence = blame(former, current, o)
		if !sound {
			confidence = Suspected
		}
		if former.state == Deleted {
			first = former.firstRemoved()
		}
		confidence = l.giveUpFormer(former, current, o, confidence)
	} else {
		if l.isUnpaired(current, o) {
			l.countUnpaired(current, o, isFirst)
		}
		first = l.giveUpPresumed(current, o)
	}

	if current != nil {
		if confidence != 0 {
			l.deleteSuccessor(former, current, o, confidence)
		} else {
			l.deleteCurrent(current, o)
		}
		l.recordRemoval(current, first, o)
	}

	l.deleteUnknown(current, o)
	l.markDeleted()
}

// giveUpFormer takes a DEL as the release of its sender's hold that had ended. It takes and returns the
// confidence of that.
func (l *lock) giveUpFormer(former, current *hold, o *op, confidence Confidence) Confidence {
	switch {
	case former.state != Deleted:
		l.reportLate(former, o, confidence)
	case current != nil:
	case former.by.host != o.client.host && former.releasedAt == 0 && !l.expiredSince(former):
		// The holder releases its lock itself, so the first DEL was no worker's.
		l.deletedTwice++
		confidence = Likely
		l.reportVictim(former, o, lateDelete, confidence)
	case former.refused != 0 && former.client == o.client:
		l.reportVictim(former, o, lateDelete, Likely) // two deletions for one acquisition
	}
	// Workers and pooled connections delete what others have acquired, and a hold is released only once.
	wasReleased := former.releasedAt != 0 && confidence == Suspected
	if former.state == Deleted && (confidence == 0 || wasReleased) {
		former.unrelatedDelete = o.at
	}
	former.releasedAt = o.at
	if former.state != Deleted || confidence != 0 {
		l.finish(former, o)
	}
	return confidence
}

// deleteSuccessor takes a DEL that was meant for its sender's former hold, and removes the present one.
func (l *lock) deleteSuccessor(former, current *hold, o *op, confidence Confidence) {
	l.end(current, ending{state: Deleted, ended: o.at, by: o.client, blamed: confidence})
	// If the sender's own lock was removed, this DEL is a consequence of that incident.
	if f := l.report(evidence.FindingForeignRelease, byCommand, confidence, o, 0, former.blamed == 0); f != nil {
		f.Summary = fmt.Sprintf("%s no longer held the lock, and its DEL removed that of %s.",
			o.client.capitalName(), current.client.name())
		f.Fix = l.lateDeleteFix()
		f.describeChange(former, current, o, unchecked("deleted the lock", o))
	}
}

// deleteCurrent takes a DEL from a client that has no earlier hold to release.
func (l *lock) deleteCurrent(h *hold, o *op) {
	byHolder := h.client == o.client || h.client.addr == "" && !l.deletesUnseenHold(h, o)
	if !byHolder {
		l.deleteOthers(h, o)
		return
	}
	if h.client.is(o.client) {
		l.group.sameConnection++
	}
	l.release(h, o)
}

// deleteOthers takes a DEL from a connection that has not acquired the lock.
func (l *lock) deleteOthers(h *hold, o *op) {
	d := ending{state: Deleted, ended: o.at, by: o.client}
	attempts := 0
	w := l.lastWait(o.client)
	triedDuringHold := w != nil && w.period == l.period && w.last > h.start
	if triedDuringHold && o.at-w.last < max(prompt, 2*w.interval()) {
		_, attempts = w.extent()
		d.refused = w.last
	}

	var confidence Confidence // that the sender removed another client's lock
	sameHost := h.client.host == o.client.host
	if !sameHost {
		confidence = l.deletesAfterRefusal(h, o, &d)
	}

	cleansUpAttempt := attempts == 1 && o.at-d.refused < atOnce
	switch {
	case sameHost && d.refused == 0:
		l.group.pooled = true
		l.release(h, o)
		return
	case sameHost && cleansUpAttempt && l.group.keepsConnections():
		confidence = Likely
	case sameHost: // probably the holder, on a pooled connection
		l.checkValue(h, o)
		l.countHold(h, o.at)
		h.startSeen = false
		h.releasedAt = o.at
		h.connection = holds.ReleasedOnOther
	case attempts == 1:
		confidence = Likely
	case confidence == 0:
		l.handovers++
		h.connection = holds.ReleasedOnOther
	}

	l.end(h, d)
	if confidence != 0 {
		l.ownReleases++
		l.reportVictim(h, o, noAction, confidence)
	}
}

// deletesAfterRefusal grades the claim that a DEL is the cleanup of a client whose attempts have failed, and notes the
// last of those in d. It returns 0 if the DEL may as well be a worker's, whose host keeps trying to
// queue the job that it runs.
func (l *lock) deletesAfterRefusal(h *hold, o *op, d *ending) Confidence {
	const promptPerPause = 10 // so that at most one in ten of a worker's DEL commands is as prompt by chance
	var last *wait
	for _, w := range l.waits {
		refusedSender := w.client.host == o.client.host && w.period == l.period && w.last > h.start
		if refusedSender && (last == nil || w.last > last.last) {
			last = w
		}
	}
	if last == nil {
		return 0
	}

	delay := o.at - last.last
	pause := last.interval()
	// A producer sends a new ID with each job, or always the stored value.
	waited := last.attempts > 1 && last.token.class == random && !last.token.is(h.token)
	switch {
	case waited && delay < max(prompt, 2*pause):
		d.refused = last.last
		return Likely
	case delay <= prompt && (pause == 0 || delay <= pause/promptPerPause):
		d.refused = last.last
		return Suspected
	}
	return 0
}

// deleteUnknown takes a DEL for the holds that were not known to be stored, and for the open attempts.
func (l *lock) deleteUnknown(current *hold, o *op) {
	// If the holder is unknown, it may have been the sender.
	holderUnknown := !l.known() || current != nil && current.client.addr == ""
	l.drop(func(h *hold) bool { return h.stored() || holderUnknown && h.client.host == o.client.host })

	deletion := ending{state: Deleted, ended: o.at, by: o.client}
	w := l.lastWait(o.client)
	mayHaveAcquired := w != nil && (!l.known() || w.result == undecided)
	justTried := w != nil && o.at-w.last < prompt
	if mayHaveAcquired || justTried {
		l.endWait(w)
		if o.at-w.last < atOnce {
			deletion.refused = w.last
		}
	}
	l.assumeEnded(o.at, deletion)
}

// markDeleted makes the key known to be free.
func (l *lock) markDeleted() {
	l.content = proven
	l.retries.n = 0
	l.renewers = renewers{}
	l.decideWaits()
}

// reportLate reports a command of a client whose hold has expired or was lost.
func (l *lock) reportLate(former *hold, o *op, confidence Confidence) {
	a := map[opKind]action{
		opDelete:   lateDelete,
		opRelease:  matchingRelease,
		opExpire:   lateExpire,
		opExpireIf: lateExpire,
		opRenew:    matchingRenewal,
	}[o.kind]
	if former.state == Lost {
		l.reportLoss(former, o, a)
	} else {
		l.reportOverrun(former, o, a, confidence)
	}
}

// isUnpaired reports whether a DEL is known to follow no acquisition, attempt or release of its host.
func (l *lock) isUnpaired(current *hold, o *op) bool {
	if !l.known() || current != nil && !current.client.onOtherHost(o.client) {
		return false
	}
	if h := l.released; h != nil && h.client.host == o.client.host && o.at-h.releasedAt < prompt {
		return false
	}
	return !slices.ContainsFunc(l.waits, func(w *wait) bool {
		return w.client.host == o.client.host && o.at-w.last < prompt
	})
}

// countUnpaired takes a DEL that shows a flag. One of a free key may be the late release of a hold that
// fell into a gap. isFirst is for [holds.FirstDelete].
func (l *lock) countUnpaired(current *hold, o *op, isFirst bool) {
	p := &l.table.period
	afterGap := p.began != p.first && o.at-p.began < 3*l.ttl
	switch {
	case current != nil:
		l.keepSign(holds.UnpairedDelete)
	case afterGap:
		return
	default:
		l.keepSign(holds.FreeDelete)
	}
	l.unpairedDeletes++
	if isFirst {
		l.keepSign(holds.FirstDelete)
		l.firstDeletes++
	}
}

// deletesUnseenHold reports whether a DEL comes right after its connection's only attempt, which a hold
// of an unknown client has refused. Where tasks share connections, that would too often be the holder,
// so there only a hold from before the replay counts.
func (l *lock) deletesUnseenHold(h *hold, o *op) bool {
	const opening = 5 * time.Second
	w := l.lastWait(o.client)
	if w == nil {
		return false
	}
	wasRefused := w.result != undecided && w.period == l.period && w.last > h.start
	if !wasRefused || o.at-w.last > atOnce {
		return false
	}
	_, attempts := w.extent()
	older := h.start-l.table.period.first <= opening && l.acquisitions == 0
	ownToken := w.token.is(h.token) && l.unique(h.token)
	unlikelyShared := older || l.group.keepsConnections()
	return attempts == 1 && !ownToken && unlikelyShared
}

// expiredSince reports whether a later hold has ended without a DEL, which a worker may still send.
func (l *lock) expiredSince(former *hold) bool {
	return slices.ContainsFunc(l.holds, func(h *hold) bool { return h.start > former.start && h.state != Deleted })
}

// checkRead reports a DEL that follows its sender's GET outside a transaction.
func (l *lock) checkRead(h *hold, o *op) {
	read := l.readAt
	l.readAt = 0
	justRead := read != 0 && l.reader.is(o.client) && o.at-read <= prompt
	if !justRead || !l.attempted {
		return
	}
	heldByOtherHost := h != nil && h.start < read && h.client.onOtherHost(o.client)
	if heldByOtherHost || h != nil && h.token.class == filler {
		return // no comparison of its own token
	}

	l.group.comparesWithGet = l.group.comparesWithGet || h != nil && l.unique(h.token)
	if o.atomic {
		return
	}
	if f := l.report(evidence.FindingNonAtomicRelease, byCommand, Confirmed, o, o.at-read, true); f != nil {
		f.Summary = o.client.capitalName() +
			" checks the token and deletes the lock in two commands. If the lock expires in between, it deletes the next holder's."
		f.Fix = "Compare and delete in one script, or with DELEX IFEQ (Redis 8.4) or DELIFEQ (Valkey 9)."
		f.step(read, o.client, "sent GET")
		f.step(o.at, o.client, fmt.Sprintf("sent DEL, %s later", timetext.Precise(o.at-read)))
	}
}

func acquiredOnTwoHosts(a, b *hold) bool {
	hostIsKnown := func(h *hold) bool { return h.startSeen && !h.passedOn }
	return hostIsKnown(a) && hostIsKnown(b) && a.client.host != b.client.host
}

// checkValue reports a released hold whose value other holders store too.
func (l *lock) checkValue(h *hold, o *op) {
	previous := l.released
	confidence := Confirmed
	sameValue := previous != nil && h.token.class >= short && previous.token.is(h.token)
	switch {
	case o.member || !l.attempted:
		return
	case h.token.class == filler:
		previous = nil
	case sameValue && acquiredOnTwoHosts(previous, h):
		confidence = Likely // proxies make one client look like several
	default:
		return
	}

	if f := l.report(evidence.FindingConstantValue, byCommand, confidence, o, 0, true); f != nil {
		f.Summary = "Holders store the same value, so a release cannot tell its own lock from the next holder's. This does harm once a hold outlasts the TTL."
		f.Fix = releaseFix
		if previous == nil {
			f.step(h.start, h.client, "stored a constant, such as 1 or true")
		} else {
			f.step(previous.start, previous.client, "stored a value")
			f.step(h.start, h.client, "stored the same value")
		}
		f.step(o.at, o.client, "released the lock")
	}
}
