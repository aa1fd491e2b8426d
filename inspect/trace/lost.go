package trace

import (
	"fmt"
	"slices"
)

// lossCause is why a hold ended before its expiry without a client's DEL.
type lossCause uint8

const (
	flushed lossCause = iota
	unexplained
	interrupted // the capture has a gap there
	forced      // an operator has released it with dlock
)

var lossTexts = [...]struct{ summary, fix string }{
	flushed: {
		"The database was flushed while %s held the lock.",
		"Keep locks in a database that is never flushed." + fencingFix,
	},
	unexplained: {
		"The lock vanished while %s held it. The commands do not show why: it was evicted, or a flush or deletion is missing from them.",
		"Check evicted_keys in INFO, and whether any client flushes the database. An unfiltered capture shows a flush." +
			fencingFix,
	},
	interrupted: {
		"The lock vanished while %s held it. The capture is interrupted there, as by a restart or failover.",
		"Keep locks on a server with persistence. A failover can still lose one, so use a fencing token if two holders must never both write.",
	},
	forced: {
		"The lock was force-released while %s held it, and that holder was still running.",
		"Stop that client if it still runs, and check whether its work was done twice.",
	},
}

// flush replays FLUSHDB or FLUSHALL.
func (t *table) flush(o *op) {
	loss := ending{state: Lost, ended: o.at, by: o.client, cause: flushed, noticed: o.at}
	for _, l := range t.locks {
		if o.db >= 0 && l.db != o.db {
			continue
		}
		l.advance(o.at)
		for _, h := range l.holds {
			if h.stored() {
				l.end(h, loss)
				h.doubtful = h.spansGap()
			}
		}
		l.assumeEnded(o.at, loss)
		l.content = proven
		l.vacant = 0
		l.changed = o.at
		l.retries.n = 0
		l.decideWaits()
	}
}

// showsLoss reports whether it is a loss if a command shows a stored hold to be gone.
// Between two samples it is far more often a release, and the poller sees restarts and evictions. It also
// sees whether the other nodes of a Redlock have kept the token.
func (l *lock) showsLoss(h *hold, o *op) bool {
	mayBeReleased := h.spansGap() && (l.input == samples || l.group.releasesUnheld)
	// A reading can pair the token of one hold with the expiry of the next.
	onlyRead := h.evidence != acquired && h.evidence != renewed
	uncertain := onlyRead || h.guessed || !l.unique(h.token)
	mayHaveExpired := h.until == 0 || h.expiredBy(o.at)
	if uncertain || mayHaveExpired {
		return false
	}
	return !mayBeReleased && !l.readsQuorum
}

// vanished takes such a command, and reports whether the hold was lost.
func (l *lock) vanished(h *hold, o *op) bool {
	if !l.showsLoss(h, o) {
		return false
	}
	l.end(h, h.lossNoticedBy(o))
	h.doubtful = h.spansGap()
	if h.doubtful {
		h.cause = interrupted
	}
	return true
}

func (h *hold) lossNoticedBy(o *op) ending {
	return ending{state: Lost, ended: max(h.start, h.at), cause: unexplained, noticed: o.at}
}

// confirmLoss takes proof that at a time the key stored no hold but those in kept. MONITOR omits the commands that the
// server rejects, so a script whose DEL is denied looks like one that has found its token gone. Beside samples, such a
// script therefore shows a loss only with that proof.
func (l *lock) confirmLoss(at instant, kept ...*hold) {
	for _, h := range l.holds {
		miss := h.miss
		if miss == nil || !h.stored() || h.expiredBy(at) || slices.Contains(kept, h) {
			continue
		}
		h.miss = nil
		l.end(h, h.lossNoticedBy(miss))
		l.late(h, miss)
	}
}

// refuteLoss takes a reading that began at a time, and has found a hold.
func (h *hold) refuteLoss(from instant) {
	if h.miss != nil && from > h.miss.at {
		h.miss = nil
	}
}

// reportLoss reports a lost hold. a is what its client did at o.
func (l *lock) reportLoss(h *hold, o *op, a action) {
	b := byCommand
	confidence := h.confidence()
	second := h.next
	onlyOutcome := a == noAction && h.reported != byCommand
	if onlyOutcome && h.cause == flushed { // tests flush the locks that they leave behind
		b = byOutcome
		confidence = Suspected
	} else if onlyOutcome && l.input != samples { // the line with its release may be missing
		b = byOutcome
		confidence = Likely
	}

	overlap := second.overlap(max(h.releasedAt, h.noticed))
	f := l.reportHold(h, IDLost, b, confidence, &op{at: o.at, client: h.client}, overlap+min(h.releasedAt, 1))
	if f == nil {
		return
	}

	text := lossTexts[h.cause]
	holder := h.client.name()
	if l.library.Enqueued {
		holder = "a job"
	}
	f.Summary = fmt.Sprintf(text.summary, holder)
	f.describeHold(h, h.client)
	if h.cause == flushed {
		f.step(h.ended, h.by, "flushed the database")
	}
	if h.cause == forced {
		f.step(h.ended, h.by, "an operator force-released the lock")
	}
	if second != nil {
		f.Summary += fmt.Sprintf(" %s then acquired it.", second.client.capitalName())
		f.describeSuccessor(second)
	}
	if h.cause == forced {
		f.step(o.at, o.client, string(a))
	} else if a != noAction {
		f.step(o.at, o.client, string(a)+", before the TTL was over")
	} else if h.releasedAt != 0 {
		f.step(h.releasedAt, h.client, "tried to release it, before the TTL was over")
	}
	f.Fix = text.fix
}
