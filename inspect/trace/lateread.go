package trace

import (
	"slices"

	"dlock/inspect/dialect"
)

// This file finds the overruns of clients that release with GET, a comparison and DEL. Such a client sends no DEL
// once its token is gone, so a job that always outlasts its TTL never shows a release. Keys that are meant to expire
// get GET commands too, but not in the same pattern: theirs come during a hold, from any client, or before a write.

// reads counts the GET commands on the keys of a group.
type reads struct {
	// expired counts the holds with a unique token that have expired, and late those whose holder then
	// sent its first GET.
	expired, late int
	// A waiter's GET after a refusal asks who holds the lock, and says nothing about releases. One before an
	// attempt checks whether the key exists.
	afterRefusal, beforeAttempt int
	other                       int
}

// onlyLate reports whether holders usually read their key after its expiry, and hardly any client reads it otherwise.
func (r reads) onlyLate() bool {
	const (
		minLate        = 2
		latePerOther   = 4
		expiredPerLate = 3 // holds that have just expired are not read yet
	)
	other := r.other
	// A slow client delays some of its reads, so the usual order decides for all of them.
	if r.afterRefusal <= 2*r.beforeAttempt {
		other += r.beforeAttempt
	}
	return r.late >= minLate+latePerOther*other && expiredPerLate*r.late >= r.expired
}

// countWaiterRead takes a GET, and reports whether it is a waiter's first since an attempt.
func (l *lock) countWaiterRead(o *op) bool {
	w := l.lastWait(o.client)
	if w == nil || w.replaced || w.abandoned {
		return false
	}
	followsAttempt := w.readAt == 0 && o.at-w.last < retryGap
	mayBeLateHolder := w.result == undecided && o.at > w.until
	if !followsAttempt || mayBeLateHolder {
		return false
	}
	w.readAt = o.at
	l.group.reads.beforeAttempt++ // until that attempt shows otherwise
	return true
}

// recountWaiterRead takes an attempt, and assigns its client's GET to the nearer of the two attempts around it.
func (l *lock) recountWaiterRead(o *op) {
	if l.group.reads.beforeAttempt == 0 {
		return
	}
	w := l.lastWait(o.client)
	if w == nil || w.readAt == 0 {
		return
	}
	if w.readAt-w.last < o.at-w.readAt {
		l.group.reads.beforeAttempt--
		l.group.reads.afterRefusal++
	}
	w.readAt = 0
}

// countRead takes a GET.
func (l *lock) countRead(o *op) {
	if l.countWaiterRead(o) {
		return
	}
	// A hold from before the replay has no known client.
	i := slices.IndexFunc(l.holds, func(h *hold) bool {
		byHolder := l.stillHolds(h, o) || h.client == client{} && h.mayAct(o.at)
		firstReadAfterExpiry := h.expiredUnreleased() && h.readAt == 0
		return byHolder && firstReadAfterExpiry && l.unique(h.token)
	})
	// One that had expired by the start is not known at all.
	atStart := l.ttl == 0 || o.at-l.table.period.first <= 2*l.ttl
	seenAsHolder := slices.ContainsFunc(l.holds, func(h *hold) bool { return h.client == o.client })
	switch {
	case i >= 0:
		l.holds[i].readAt = o.at
		if l.current() == nil {
			l.holds[i].foundFree = o.client
		}
		l.group.reads.late++
	case seenAsHolder || !atStart:
		l.group.reads.other++
	}
}

// recountRead takes a write or an attempt. If its client had found the key free, that GET may only have checked whether
// the key exists, however long ago it was. A single worker that always outlasts its TTL sends the same commands.
func (l *lock) recountRead(o *op) {
	if o.client == (client{}) { // it would match every hold without such a GET
		return
	}
	l.recountWaiterRead(o)
	for _, h := range l.holds {
		if h.foundFree == o.client {
			h.foundFree = client{}
			l.group.reads.late--
			l.group.reads.other++
		}
	}
}

// alwaysReleasesLate reports whether the reads of the key's group are releases, none of which has come in time.
func (l *lock) alwaysReleasesLate() bool {
	g := l.group
	return g.reads.onlyLate() && g.checkedReleases+g.plainReleases == 0 && !dialect.NamedLikeSetOnce(l.key)
}

// checkLateRead takes a read without a known token, and reports whether it came from a connection whose hold had
// expired. That client has not crashed. Without a successor the read shows an overrun only if it is how
// clients release.
func (l *lock) checkLateRead(o *op) bool {
	for _, h := range l.holds {
		if h.state != Expired || !l.stillHolds(h, o) {
			continue
		}
		beginsRelease := o.kind == opGet && l.group.comparesWithGet && l.unique(h.token)
		switch {
		case h.readAt == o.at && h.reported < byLateReads && l.alwaysReleasesLate():
			l.reportOverrun(h, o, onlyLateRead, Suspected)
		case h.next == nil && !beginsRelease:
			continue
		case h.reported < byLateReads:
			l.reportOverrun(h, o, lateRead, Likely)
		}
		return true
	}
	return false
}
