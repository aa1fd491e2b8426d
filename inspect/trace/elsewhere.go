package trace

import (
	"cmp"
	"slices"
)

// This file follows a hold that the other nodes of a Redlock store, and the traced one does not.

// Elsewhere is a token that the traced server lacks, and that enough other nodes store to deny any
// other client a quorum.
type Elsewhere struct {
	Token string
	// Confirmed says that two reads in a row have found that. One alone may have met a release on its
	// way through the nodes.
	Confirmed bool
}

// SetHeldElsewhere takes the result of reading all nodes of a Redlock, by key. Call it before the first
// sample and after each: a hold that ends before any such read is recorded only when the next one
// allows it.
func (r *Replay) SetHeldElsewhere(db int, tokens map[string]Elsewhere) {
	t := &r.table
	t.readsQuorum = true
	for key := range tokens {
		t.find(db, key, opNone) // so that it applies to the key's first command
	}
	for _, l := range t.locks {
		if l.db != db {
			continue
		}
		read, found := tokens[l.key]
		if l.elsewhere != nil && (!found || l.elsewhere.token.hash != storedToken(read.Token).hash) {
			l.endElsewhere(t.period.now)
		}
		if l.elsewhere != nil {
			l.elsewhere.deletion = nil // it did not reach the other nodes
		}
		if read.Confirmed && l.elsewhere == nil {
			l.beginElsewhere(storedToken(read.Token))
		}
		if read.Confirmed || !found || t.quorumLost {
			l.settleProvisional()
		}
	}
	t.recordAll(false)
}

// beginElsewhere starts to follow such a hold, and takes back what this server has granted during it.
func (l *lock) beginElsewhere(stored token) {
	h := l.detachHold(stored)
	for _, other := range slices.Concat(l.provisional, l.holds) {
		cameLater := other.attempt != nil && (!h.startSeen || other.start > h.start)
		if cameLater && (other.provisional || other.stored()) {
			l.resumeWait(other)
		}
	}
	l.drop((*hold).stored)
	l.elsewhere = h
	l.content = unknown
	l.vacant = 0
	l.dirty = true
	l.decideWaits()
}

// detachHold returns the hold of a token, with all that this server has shown of it. It is no longer
// among l.holds or l.waits.
func (l *lock) detachHold(stored token) *hold {
	h := &hold{token: stored}
	if !l.unique(stored) {
		return h
	}
	i := slices.IndexFunc(l.holds, func(own *hold) bool { return own.token.hash == stored.hash })
	if i >= 0 { // only this server has lost it
		h = l.holds[i]
		l.holds = slices.Delete(l.holds, i, i+1)
		h.ending = ending{}
		h.next = nil
		h.until = 0
		h.since = 0
		h.releasedAt = 0
		h.guessed = false
		h.assumed = false
		h.unverified = false
		h.doubtful = false
	}

	w := l.waitOf(&op{tokens: [3]token{stored}})
	if w == nil {
		return h
	}

	l.endWaitsOfWinner(w)
	h.client = w.client
	h.evidence = tried
	h.at = w.last
	h.start = cmp.Or(h.start, w.last)
	isAcquisition := i < 0 && (w.script == nil || w.script.acquires) // and not a renewal, which fails here in the same way
	if isAcquisition {
		h.evidence = acquired
		h.startSeen = w.period == l.table.period.number
		l.countAcquisition(w.client, 1)
		l.failures = max(0, l.failures-1)
	}
	return h
}

// recordDeleteElsewhere takes a DEL that may have removed the hold from the other nodes. The next read decides.
func (l *lock) recordDeleteElsewhere(o *op) {
	h := l.elsewhere
	mayCleanUp := slices.ContainsFunc(l.waits, func(w *wait) bool {
		return w.client.host == o.client.host && o.at-w.last < retryGap
	})
	if h.client.onOtherHost(o.client) && !mayCleanUp && l.unique(h.token) {
		h.deletion = &ending{state: Deleted, ended: o.at, by: o.client}
	}
}

// endElsewhere stops following the hold. Without such a DEL, only polling can tell how it has ended.
func (l *lock) endElsewhere(at instant) {
	h := l.elsewhere
	l.elsewhere = nil
	l.explain(h.token.String())
	switch {
	case h.start == 0:
		return
	case h.deletion != nil: // it is a finding once its client acts as the holder
		l.end(h, *h.deletion)
		l.holds = append(l.holds, h)
		h.assumed = true
		h.deletion = nil
	default:
		l.end(h, ending{state: Unknown, ended: at})
	}
	l.record(h)
}

// replayHolderElsewhere takes a command with the token of the hold, and reports whether that is all there is to replay.
func (l *lock) replayHolderElsewhere(o *op) bool {
	h := l.elsewhere
	byReleaseScript := o.script != nil && o.script.purpose == releases && !o.timed
	isRelease := o.kind == opReleaseIf || byReleaseScript
	switch {
	case slices.Contains([]opKind{opTake, opGrant, opStore, opRenew, opRelease}, o.kind): // this server has the token again
		l.elsewhere = nil
		h.deletion = nil
		l.insert(h, o.member)
		return false
	case isRelease: // it may only have left a queue, so the next read decides
		h.deletion = nil
		l.endElsewhere(o.at)
	case o.client.addr != "":
		h.passedOn = h.passedOn || h.client.onOtherHost(o.client)
		h.client = o.client
		h.evidence = renewed
		h.at = o.at
	}
	return true
}

// allHolds returns l.holds with the hold elsewhere, once a command has met that.
func (l *lock) allHolds() []*hold {
	if l.elsewhere == nil || l.elsewhere.start == 0 {
		return l.holds
	}
	return append(slices.Clip(l.holds), l.elsewhere)
}
