package trace

import (
	"fmt"
	"slices"

	"dlock/inspect/evidence"
)

// This file finds the DEL that removed another client's lock. A DEL has no token, so the proof comes later: the holder
// releases, renews or checks a lock that is gone. If it releases with a DEL too, that removes the next holder's lock,
// and so on. All of that is one incident, and the first removal is its cause.

// firstRemoved returns the hold with whose removal the incident of a deleted hold began.
func (h *hold) firstRemoved() *hold {
	if h.first != nil {
		return h.first
	}
	return h
}

// recordRemoval takes a hold that a DEL has just ended. first is the hold whose removal has led to that DEL, if any.
func (l *lock) recordRemoval(h, first *hold, o *op) {
	firstToBeBlamed := h.blamed != 0 && first != nil && first.blamed == 0
	ownIncident := h.refused != 0 || firstToBeBlamed
	if h.client != o.client && !ownIncident {
		h.first = first
	}
	if h.state != Released {
		return
	}
	l.group.plainReleases++
	if l.unique(h.token) && !h.guessed {
		h.by = o.client
		l.presumed = append(slices.Delete(l.presumed, 0, max(0, len(l.presumed)+1-maxEnded)), h)
	}
}

// leavePresumed takes an attempt, with which a client shows that it has left its earlier hold behind.
func (l *lock) leavePresumed(o *op) {
	l.presumed = slices.DeleteFunc(l.presumed, func(h *hold) bool {
		if h.client == o.client {
			h.retried = byItsConnection
		}
		return h.token.hash == o.tokens[0].hash
	})
}

// giveUpPresumed takes a DEL from a connection whose hold another connection of its host has deleted,
// and returns the first hold of that incident. Threads that swap pooled connections do the same, so
// only a DEL too many shows a removal.
func (l *lock) giveUpPresumed(current *hold, o *op) (first *hold) {
	for _, h := range slices.Backward(l.presumed) {
		unreleased := h.client.is(o.client) && h.by != h.client && h.retried < byItsConnection
		if !unreleased || !h.mayAct(o.at) || h.ended < l.table.period.began {
			continue
		}
		h.retried = byItsConnection
		if current == nil && o.at-h.ended > prompt {
			l.reportRemoval(h, o, lateDelete, Likely)
		}
		return h.firstRemoved()
	}
	return nil
}

// checkRemoved takes a command with a token that is not stored. h is that token's hold if it is followed.
// It reports whether a DEL had ended the hold.
func (l *lock) checkRemoved(h *hold, o *op, a action) bool {
	switch {
	case l.library.Enqueued: // any worker may delete the lock
		return false
	case h == nil:
		return l.checkPresumed(o, a)
	case h.state != Deleted:
		return false
	case h.assumed:
		l.reportVictim(h, o, a, Likely)
	default:
		l.reportVictim(h, o, a, Confirmed)
	}
	return true
}

// checkPresumed reports whether a command shows that a DEL was not the release of the hold with its token.
// Behind a proxy or NAT nothing else does.
func (l *lock) checkPresumed(o *op, a action) bool {
	i := slices.IndexFunc(l.presumed, func(h *hold) bool { return l.carries(o, h.token, h.client) })
	if i < 0 {
		return false
	}
	h := l.presumed[i]
	// A client that releases with DEL may release twice in a row, and its renewals and checks may go on for a while.
	checksUsually := l.group.checkedReleases >= l.group.plainReleases
	if o.at-h.ended <= prompt || a != failedRelease && !checksUsually {
		return false
	}

	confidence := Likely
	if a == failedRelease && checksUsually {
		confidence = Confirmed
	}
	l.reportRemoval(h, o, a, confidence)
	return true
}

// checkVictimRead takes a GET. A holder that compares its token that way sends nothing more once the token is gone.
func (l *lock) checkVictimRead(o *op) {
	for _, h := range l.holds {
		deletedByOtherHost := h.state == Deleted && h.by.onOtherHost(h.client)
		if !deletedByOtherHost || h.assumed {
			continue
		}
		if l.unique(h.token) && l.stillHolds(h, o) {
			l.reportVictim(h, o, lateRead, Likely)
		}
	}
}

// reportVictim reports the deletion of a hold, unless that was probably its release on another connection.
func (l *lock) reportVictim(h *hold, o *op, a action, confidence Confidence) {
	pooledRelease := h.by.host == h.client.host && h.refused == 0 && h.blamed == 0
	if !pooledRelease {
		l.reportRemoval(h, o, a, confidence)
	}
}

// reportRemoval reports the first removal of the incident in which a hold was deleted. a is what its client did at o,
// and noAction if o is the DEL.
func (l *lock) reportRemoval(h *hold, o *op, a action, confidence Confidence) {
	first := h.firstRemoved()
	h.state = Deleted
	first.state = Deleted
	l.dirty = true
	if first != h {
		confidence = min(confidence, Likely) // only their senders link the DEL commands
		h.blamed = max(h.blamed, confidence)
	}
	if confidence <= first.blamed {
		return
	}

	removal := &op{at: o.at, client: first.by}
	f := l.report(evidence.FindingForeignRelease, byCommand, confidence, removal, 0, first.blamed == 0)
	first.blamed = confidence
	if f == nil {
		return
	}

	f.Summary = fmt.Sprintf("%s deleted the lock while %s held it.", first.by.capitalName(), first.client.name())
	f.Fix = l.removalFix(first)
	f.describeHold(first, first.client)
	if first.refused != 0 {
		f.step(first.refused, first.by, "failed to acquire the lock")
	}
	f.step(first.ended, first.by, "deleted the lock without checking the token")
	if second := l.successor(first); second != nil {
		f.Summary += fmt.Sprintf(" %s then acquired it.", second.client.capitalName())
		f.describeSuccessor(second)
	}
	if first != h {
		f.Summary += " Later releases then deleted the locks of other holders."
		f.step(h.ended, h.by, "released its own hold, which deleted the lock of "+h.client.name())
	}
	if a != noAction {
		f.step(o.at, o.client, "still acted as the holder: "+string(a))
	}
}

// successor returns the hold that followed one, while the history has both.
func (l *lock) successor(h *hold) *hold {
	if i := slices.Index(l.history, h); 0 <= i && i+1 < len(l.history) {
		return l.history[i+1]
	}
	return h.next
}
