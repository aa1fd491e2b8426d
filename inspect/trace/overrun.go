package trace

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// missed replays a script that wrote nothing: a failed attempt, release or renewal, or a query.
func (l *lock) missed(o *op) {
	s, h, w := o.script, l.holdOf(o), l.waitOf(o)
	stored := h != nil && h.stored() && !h.expiredBy(o.at)
	mayHaveMatched := h == nil || h.stored() || h.guessed || h.doubtful
	looksLikeAttempt := o.timed && s.purpose != releases && !s.neverAcquires && o.tokens[0].class >= word
	mayCleanUp := w != nil && o.at-w.last <= prompt || l.group.releasesUnheld // after a failed attempt
	releasesFirstHold := s.purpose == releases && !mayCleanUp && l.isOpen(w) && w == l.waits[0]
	switch {
	case o.cut && mayHaveMatched:
	case o.kind == opRefused && s.purpose != releases, s.acquires && o.timed:
		l.refuse(o)
	case stored && o.matched:
	case stored && h.guessed:
		l.retract(h)
		if h.wait != nil {
			h.wait.decide()
		}
	case stored && !h.spansGap() && s.purpose <= queries:
		s.purpose = queries
	case s.purpose == queries:
	case stored && s.purpose != unknownPurpose && l.vanished(h, o):
		l.content = unknown
		l.late(h, o)
	case stored: // it was deleted in a gap
		l.remove(h)
		l.content = unknown
	case h != nil && h.assumed && mayCleanUp:
		l.remove(h)
	case h != nil:
		if h.stored() {
			l.expire(h)
		}
		l.late(h, o)
	case w != nil && w.script == nil:
		// No client cleans up a whole TTL after a failed attempt.
		if l.isOpen(w) && !l.known() && w.until != 0 && o.at > w.until+edge {
			l.late(l.assumeExpired(w, o.at), o)
		} else if releasesFirstHold && l.assumeEnded(o.at, ending{state: Lost, cause: unexplained, noticed: o.at}) {
			l.holds[0].releasedAt = o.at // it is reported if the next holder turns out to be a new one
		}
		w.decide()
		l.group.releasesUnheld = l.group.releasesUnheld || s.purpose == releases && !w.over
	case l.released != nil && l.carries(o, l.released.token, l.released.client) && w == nil:
		l.group.releasesUnheld = true
	case w == nil && s.purpose >= renews && l.checkLateRead(o):
	case looksLikeAttempt && (w == nil || w.script == s):
		l.refuse(o)
	case w == nil && s.purpose == releases:
		l.strayRelease(o)
	}
}

// strayTime is for how long after the start of a replay a hold from before may still be released.
const strayTime = time.Minute

// NoteEarlyEnd takes a hold that is gone although it was not seen to expire. If its release fails, that is no overrun.
func (r *Replay) NoteEarlyEnd(tokenHash string) { r.table.noteEarlyEnd(tokenHash) }

func (t *table) noteEarlyEnd(tokenHash string) {
	if t.period.now-t.period.first <= strayTime && len(t.endedEarly) < maxCached {
		t.endedEarly = append(t.endedEarly, tokenHash)
	}
}

// strayRelease takes a failed release with a token that is not followed. At the start of a replay,
// that is a hold that has ended before.
func (l *lock) strayRelease(o *op) {
	p, t := &l.table.period, o.tokens[0]
	l.strayReleases++
	l.noteSign(holds.Upkeep)
	if t.class != random || o.at-p.first > strayTime || o.at-p.began < prompt/2 || slices.Contains(l.endedEarly, t.String()) {
		return
	}
	if f := l.report(IDOverrun, byStrayRelease, Suspected, o, 0, true); f != nil {
		f.Summary = o.client.subject() + " tried to release a lock that it no longer held. Its acquisition was not seen: the lock had expired, or another client had deleted it."
		f.step(o.at, o.client, "release failed")
		f.Fix = "Leave dlock who running to see how later holds end. If they expire, renew the lock or raise the TTL. If other clients delete them, release with a script that checks the token."
	}
}

// checkOutcomes reports the holds that ended without a release, once the next holder is certain.
func (l *lock) checkOutcomes(now instant) {
	const within = time.Minute // as for the poller; later on, the holder has more likely crashed
	for _, h := range l.holds {
		switch next := h.next; {
		case next == nil, next.guessed && next.releasedAt == 0: // no successor is certain
		case next.token == h.token && l.unique(h.token): // the same client
		case h.assumed && h.cause == unexplained && (h.releasedAt == 0 || !next.startSeen): // an earlier hold may have refused it
		case h.state == Lost && next.start < h.until && (!h.doubtful || h.cause != flushed):
			l.reportLoss(h, &op{at: max(h.noticed, next.start)}, "")
		case h.state == Expired && h.reported == unreported && !h.doubtful && h.releasedAt == 0 && next.start-h.ended < max(within, h.ttl()):
			l.reportOverrun(h, &op{at: now, client: h.client}, "", Suspected)
		}
	}
}

// checkLateRead takes a read without a known token, and reports whether it came from a connection
// whose hold had expired and been succeeded. That client has not crashed.
func (l *lock) checkLateRead(o *op) bool {
	for _, h := range l.holds {
		if h.state == Expired && h.next != nil && h.client.is(o.client) && h.retried < byItsConnection && h.releasedAt == 0 && h.mayAct(o.at) {
			if h.reported != byCommand {
				l.reportOverrun(h, o, "read the lock", Likely)
			}
			return true
		}
	}
	return false
}

// assumeExpired takes an open attempt as a hold that has expired, and replays those after it.
func (l *lock) assumeExpired(w *wait, now instant) *hold {
	h := l.promote(w, guessed, false)
	l.expire(h)
	l.content, l.vacant = unknown, h.until
	l.advance(now)
	return h
}

// late takes a failed release or renewal of a hold that has ended.
func (l *lock) late(h *hold, o *op) {
	action := [...]string{"release or renewal", "", "renewal", "release"}[o.script.purpose]
	if o.script.purpose == unknownPurpose && !o.timed {
		action = "release"
	}
	if h.startSeen && l.unique(h.token) {
		l.noteCheck()
	}
	switch confidence := h.confidence(); {
	case h.state == Deleted && h.assumed:
		l.reportVictim(h, o, Likely)
	case h.state == Deleted:
		l.reportVictim(h, o, Confirmed)
	case h.state == Lost && h.releasedAt != 0:
		return
	case h.state == Lost:
		l.reportLoss(h, o, action+" failed")
	case h.script == o.script: // the script that acquires
	case h.doubtful && (l.group.releasesUnheld || o.at-l.table.period.began < prompt/2): // released in the gap, and again now
	default:
		l.reportOverrun(h, o, action+" failed", confidence)
	}
	if o.script.purpose != renews { // a release may follow, and shows more of the overlap
		l.finish(h, o)
	}
}

// reportOverrun reports an expired hold. action is what its client did at o, "" if only the next holder was seen.
func (l *lock) reportOverrun(h *hold, o *op, action string, confidence Confidence) {
	second, overlap, late := h.next, time.Duration(0), o.at-h.ended
	if action != "" {
		l.settle(o.at, true)
		l.reportCycle(h, o)
		second = h.next
		if l.current().overlap(o.at) > second.overlap(o.at) {
			second = l.current()
		}
		overlap = second.overlap(o.at)
	}
	b := byCommand
	onlyRead := o.kind == opGet || o.kind == opMiss && l.holdOf(o) != h
	if second != nil && (confidence == Suspected || onlyRead) {
		b = byOutcome
	}
	f := l.reportHold(h, IDOverrun, b, confidence, o, overlap+min(late, time.Microsecond/2))
	if f == nil {
		return
	}
	f.Overlap = overlap
	f.Summary = fmt.Sprintf("The lock expired while %s still used it.", o.client.name())
	switch {
	case action == "":
		f.Summary = ExpirySummary(h.client.addr, second.client.addr)
	case second == nil:
		f.Summary += " No second holder was seen."
	default:
		f.Summary += fmt.Sprintf(" %s acquired it, and for at least %s neither had released it.", second.client.subject(), brief(overlap))
	}
	f.describeHold(h, o.client)
	f.step(h.ended, client{}, "the lock expired")
	if second != nil {
		f.describeHold(second, second.client)
	}
	f.Fix = ExpiryFix
	if action == "" {
		return
	}
	f.step(o.at, o.client, fmt.Sprintf("%s, %s after the expiry", action, brief(max(0, late))))
	f.Fix = renewalFix
	if h.startSeen && !h.renewed {
		f.Fix = fmt.Sprintf("Renew the lock while the work runs, or raise the TTL to %s or more.", suggestedTTL(o.at-h.start))
	}
	f.Fix += fencingFix
}

// ExpiryFix is the advice for an overrun of which only the outcome is known.
const ExpiryFix = "Search the holder's log around these times for slow work or a crash. " + renewalFix + fencingFix

// ExpirySummary describes an overrun of which only the outcome is known. An unknown address is "".
func ExpirySummary(holder, next string) string {
	return fmt.Sprintf("The lock expired without a release, and %s then acquired it. %s overran the TTL or crashed.",
		cmp.Or(next, "a client"), cmp.Or(holder, "The earlier holder"))
}

// suggestedTTL leaves room for work that takes three times as long.
func suggestedTTL(work time.Duration) time.Duration {
	return (3*work + time.Second - 1).Truncate(time.Second)
}

// checkMargin reports a hold that was released shortly before its expiry.
func (l *lock) checkMargin(h *hold, o *op) {
	ttl, used := h.ttl(), o.at-h.since
	if ttl <= 0 || used <= ttl/5*4 || !h.startSeen || h.spansGap() || h.client.host != o.client.host {
		return
	}
	if f := l.report(evidence.FindingNearTTL, byCommand, h.confidence(), o, used, true); f != nil {
		f.Summary = fmt.Sprintf("%s held the lock for %.0f%% of its TTL without renewing it. Slightly slower work would lose the lock.",
			o.client.subject(), min(100, 100*used.Seconds()/ttl.Seconds()))
		f.describeHold(h, o.client)
		f.step(o.at, o.client, fmt.Sprintf("released the lock with %s left", brief(max(0, ttl-used))))
		f.Fix = fmt.Sprintf("Raise the TTL to %s, or renew the lock while the work runs.", suggestedTTL(used))
	}
}
