package trace

import (
	"cmp"
	"fmt"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

// checkOutcomes reports the holds that ended without a release, once the next holder is certain.
func (l *lock) checkOutcomes(now instant) {
	const within = time.Minute // as for the poller; later on, the holder has more likely crashed
	for _, h := range l.holds {
		next := h.next
		assumedLoss := h.assumed && h.cause == unexplained
		lossCounts := !h.doubtful || h.cause != flushed
		switch {
		case h.wasForced(): // the next holder is what the operator wanted
		case next == nil, next.guessed && next.releasedAt == 0: // no successor is certain
		case next.token.is(h.token) && l.unique(h.token): // the same client
		case assumedLoss && (h.releasedAt == 0 || !next.startSeen): // an earlier hold may have refused it
		case h.state == Lost && next.start < h.until && lossCounts:
			l.reportLoss(h, &op{at: max(h.noticed, next.start)}, noAction)
		case h.expiredUnreleased() && h.reported == unreported && next.start-h.ended < max(within, h.ttl()):
			if seen := l.observation(h); !l.spansFailover(seen) && !l.endsHang(seen) {
				l.reportOverrun(h, &op{at: now, client: h.client}, noAction, Suspected)
			}
		}
	}
}

// endsHang decides [holds.Hold.EndsHang] for a hold by the server's clock.
func (l *lock) endsHang(h Hold) bool {
	h.Start = h.Start.Add(-l.offset)
	h.End = h.End.Add(-l.offset)
	return l.Holds != nil && l.Holds.EndsHang(l.key, h)
}

func (h *hold) expiredUnreleased() bool {
	return h.state == Expired && !h.doubtful && h.releasedAt == 0
}

// stillHolds reports whether a command came from a connection that has not yet given up a hold that has ended.
func (l *lock) stillHolds(h *hold, o *op) bool {
	givenUp := h.retried == byItsConnection || h.releasedAt != 0
	if l.library.Enqueued || givenUp {
		return false
	}
	return h.client.is(o.client) && h.mayAct(o.at)
}

// checkOwnership replays a client's question whether the lock has its token, as by Redisson's isHeldByCurrentThread.
// A client that asks about a hold that has ended was still at work.
func (l *lock) checkOwnership(o *op) {
	h := l.holdOf(o)
	lacksWorker := h != nil && l.library.Enqueued && h.worker.addr == ""
	if lacksWorker && o.client != h.client {
		h.worker = o.client
		h.workerAt = o.at
	}
	switch {
	case h == nil, h.state == Deleted:
		l.checkRemoved(h, o, ownershipCheck)
	case h.stored(), h.doubtful, h.releasedAt != 0:
	case l.library.Enqueued && o.client == h.client: // the producer
	case h.state == Lost:
		l.reportLoss(h, o, ownershipCheck)
	default:
		l.reportOverrun(h, o, ownershipCheck, Likely)
	}
}

// overrun is the incident of a hold that expired.
type overrun struct {
	hold   *hold
	second *hold // that began after the expiry, nil if none was seen
	// overlap is for how long neither was released.
	overlap time.Duration
	// action is what the first one's client did at op.
	action action
	op     *op
}

// wasCutShort is false without a late command, since a skipped release then looks the same.
func (in overrun) wasCutShort() bool { return in.action != noAction && in.hold.wasCutShort(in.op.at) }

// reportOverrun reports an expired hold. a is what its client did at o.
func (l *lock) reportOverrun(h *hold, o *op, a action, confidence Confidence) {
	in := overrun{hold: h, second: h.next, action: a, op: o}
	if a != noAction {
		l.settle(o.at, true)
		l.reportCycle(h, o)
		in.second = h.next
		if l.current().overlap(o.at) > in.second.overlap(o.at) {
			in.second = l.current()
		}
		in.overlap = in.second.overlap(o.at)
	}

	b := byCommand
	onlyRead := o.kind == opGet || o.kind == opMiss && l.holdOf(o) != h
	// A worker also checks the lock of a job whose strategy is to let it expire.
	workerChecked := l.library.Enqueued && a == ownershipCheck
	restsOnSuccessor := in.second != nil && (confidence == Suspected || onlyRead)
	if a == onlyLateRead {
		b = byLateReads
	} else if workerChecked || restsOnSuccessor {
		b = byOutcome
	}

	f := l.reportHold(h, IDOverrun, b, confidence, o, in.overlap+min(o.at-h.ended, time.Microsecond/2))
	if f == nil {
		return
	}
	f.Overlap = in.overlap
	f.Fix = l.overrunFix(in, l.reliesOnRenewals(h))
	f.pauseFix = l.overrunFix(in, true)
	f.mayBePause = !l.library.Enqueued && h.cycleAtExpiry() == nil && !in.wasCutShort()
	f.mayBeCut = f.mayBePause && !h.startSeen && !h.isCut()
	f.RenewalsStopped = f.mayBePause && l.reliesOnRenewals(h)
	if l.library.Enqueued {
		f.describeJobOverrun(in)
	} else {
		f.describeOverrun(in)
	}
}

func (f *Finding) describeOverrun(in overrun) {
	h := in.hold
	o := in.op
	f.Summary = fmt.Sprintf("The lock expired while %s still used it.", o.client.name())
	switch {
	case in.action == noAction:
		f.Summary = ExpirySummary(h.client.addr, in.second.client.addr)
	case in.second == nil:
		f.Summary += " No second holder was seen."
	default:
		f.Summary += fmt.Sprintf(" %s acquired it, and for at least %s neither had released it.",
			in.second.client.capitalName(), timetext.Precise(in.overlap))
	}
	if in.action == onlyLateRead {
		f.Summary += " Its holders send GET only after the expiry, as when a release finds its token gone and skips the DEL."
	}

	f.describeHold(h, o.client)
	f.step(h.ended, client{}, "the lock expired")
	if in.second != nil {
		f.describeSuccessor(in.second)
	}
	f.describeLateAction(in)
}

func (f *Finding) describeLateAction(in overrun) {
	if in.action != noAction {
		delay := max(0, in.op.at-in.hold.ended)
		f.step(in.op.at, in.op.client, fmt.Sprintf("%s, %s after the expiry", in.action, timetext.Precise(delay)))
	}
}

// ExpirySummary describes an overrun of which only the outcome is known. An unknown address is "".
func ExpirySummary(holder, next string) string {
	return fmt.Sprintf("The lock expired without a release, and %s then acquired it. %s overran the TTL, crashed or skipped the release.",
		cmp.Or(next, "a client"), cmp.Or(holder, "The earlier holder"))
}

// checkMargin reports a hold that was released shortly before its expiry.
func (l *lock) checkMargin(h *hold, o *op) {
	ttl := h.ttl()
	used := o.at - h.since
	byHolder := h.client.host == o.client.host || l.library.Enqueued
	seenWhole := h.startSeen && !h.spansGap()
	usedLittle := ttl <= 0 || used <= ttl/5*4
	if usedLittle || !seenWhole || !byHolder {
		return
	}
	if f := l.report(evidence.FindingNearTTL, byCommand, h.confidence(), o, used, true); f != nil {
		percent := min(100, 100*used.Seconds()/ttl.Seconds())
		if l.library.Enqueued {
			f.Summary = fmt.Sprintf("A job was queued or running for %.0f%% of its lock's TTL. A slightly slower one would lose the lock.",
				percent)
			f.describeJob(h, "a job")
		} else {
			f.Summary = fmt.Sprintf("%s held the lock for %.0f%% of its TTL without renewing it. Slightly slower work would lose the lock.",
				o.client.capitalName(), percent)
			f.describeHold(h, o.client)
		}
		f.step(o.at, o.client, fmt.Sprintf("released the lock with %s left", timetext.Precise(max(0, ttl-used))))
		f.Fix = slowWorkFix(l.settings(), l.library.Enqueued, used)
		if h.wasCutShort(o.at) {
			f.Summary = fmt.Sprintf("%s used %.0f%% of a TTL that it had shortened. Slightly slower work would lose the lock.",
				o.client.capitalName(), percent)
			f.Fix = cutFix(h.shortening(), true)
		}
	}
}
