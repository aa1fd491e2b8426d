package trace

import (
	"slices"

	"dlock/inspect/internal/holds"
)

// This file replays attempts to acquire a lock, whose results MONITOR does not show.

// attempt replays a SET NX.
func (l *lock) attempt(o *op) {
	l.retries.add(o)
	l.detectSwap(o)
	if l.firstExpiry == 0 {
		l.firstExpiry = o.until
	}
	h := l.holdMetBy(o)
	if !l.known() && l.tried < max(l.table.period.began, l.changed) {
		l.triedUnknown = o.at
	}
	l.tried = o.at
	l.group.pooled = l.group.pooled || h != nil && h.client == o.client

	w := l.addAttempt(o)
	if l.known() && h == nil {
		if o.joint {
			l.content = guessed
		}
		l.promote(w, l.content, false)
		return
	}

	if h == nil || h.guessed {
		w.result = undecided
	}
	if o.swaps && h != nil {
		h.until = never
		h.since = 0
	}
	l.countRefusal(h, o)
	l.checkWait(w, o)
	l.settle(o.at, false)
}

// holdMetBy corrects the state by what an attempt shows. It returns the hold that is then known to be stored, or nil.
func (l *lock) holdMetBy(o *op) *hold {
	h := l.current()
	quiet := o.at - max(l.last, l.table.period.began)
	isGuess := h != nil && h.retractable()
	nothingKnown := !l.known() && l.vacant == 0 && len(l.holds) == 0
	switch {
	case h != nil && h.expiredBy(o.at):
		l.expire(h)
		l.content = unknown
		l.vacant = h.until
		return nil
	case isGuess && (h.client == o.client || l.carries(o, h.token, h.client)):
		l.retract(h)
		return nil
	case nothingKnown && quiet > o.until-o.at:
		l.content = guessed // a hold from before would have expired or been renewed
	}
	return h
}

// attemptField replays an HSETNX. Each field is a lock of its own, so only a hold of that field refuses it.
// Since all clients send the same field, it identifies neither a holder nor a waiter.
func (l *lock) attemptField(o *op) {
	isHeld := func(h *hold) bool { return h.stored() && h.token.hash == o.tokens[0].hash }
	if l.known() && slices.ContainsFunc(l.holds, isHeld) {
		l.attempted = true
		l.last = o.at
		l.failures++
		l.countRefusal(nil, o)
	}
}

// countRefusal takes an attempt that has failed, unless a reading shows otherwise. h may be nil.
func (l *lock) countRefusal(h *hold, o *op) {
	t := o.tokens[0]
	sentStoredValue := h != nil && h.token.hash == t.hash
	if sentStoredValue && (t.class >= short || h.client.is(o.client)) {
		l.retriesOwn = true
		h.ownAttempts++
		if l.unique(t) || h.client.is(o.client) {
			return
		}
	}
	if h != nil && !h.guessed && h.token.class >= word {
		l.retries.read([]token{h.token})
	}

	asked := o.askedTTL()
	// More becomes known of a script with each call. That does not mean that its clients ask for several TTLs.
	learned := l.refusals.TTL == 0 || asked.Duration == 0 || l.unitGuessed != asked.unitGuessed
	if o.script != nil && learned {
		l.refusals.TTL = asked.Duration
	}
	l.unitGuessed = asked.unitGuessed
	l.refusedBy = o.script
	l.refusals.Add(timeOf(o.at), asked.Duration)
	l.lastRefused = o.at
}

// promote makes a hold of a wait's last attempt, whose success is guessed or proven.
func (l *lock) promote(w *wait, success knowledge, member bool) *hold {
	refusals := l.refusalsAfter(w)
	l.assumeFirstHold(w)
	h := &hold{
		token:     w.token,
		client:    w.client,
		evidence:  acquired,
		at:        w.last,
		start:     w.last,
		startSeen: true,
		until:     w.until,
		since:     w.last,
	}
	l.endWaitsOfWinner(w)
	h.attempt = w
	if success == guessed {
		h.guessed = true
		h.wait = w
	}

	l.failures = max(0, l.failures-1)
	first, attempts := w.extent()
	if w.isTimed() {
		l.waitTimes.add(Span{w.last - first, !w.startSeen})
	}
	if attempts >= minRetries && !l.awaited {
		l.awaited = true
		l.keepSign(holds.Awaited)
	}

	l.countAcquisition(h.client, 1)
	l.insert(h, member)
	l.content = success
	l.refusals = refusals
	return h
}

// refusalsAfter returns the attempts that the hold of a wait's last attempt has refused, before the
// replay learned of that hold. The count is a lower bound, since a wait has the times of only its first
// and last attempts.
func (l *lock) refusalsAfter(winner *wait) (later holds.Attempts) {
	first, last := never, instant(0)
	for _, w := range l.waits {
		duringHold := w.last > winner.last && (winner.until == 0 || w.last < winner.until-edge)
		if !duringHold || w.attempts == 0 || w.result == maybeQuery {
			continue
		}
		since := w.last
		attempts := 1
		if w.first > winner.last {
			since = w.first
			attempts = w.attempts
		}
		first, last = min(first, since), max(last, w.last)
		later.Count += attempts
	}
	if later.Count > 0 {
		later.First = timeOf(first)
		later.Last = timeOf(last)
		later.TTL = l.refusals.TTL
		later.Mixed = l.refusals.Mixed
	}
	return later
}

// assumeFirstHold takes the first open attempt of a period as a hold, if its TTL was over before a
// later one succeeded. No release was seen, so either that hold has expired or one that refused it.
func (l *lock) assumeFirstHold(later *wait) {
	i := slices.IndexFunc(l.waits, l.isOpen)
	if i < 0 || len(l.holds) > 0 {
		return
	}
	if l.changed >= l.table.period.began || l.read == l.period {
		return
	}
	w := l.waits[i]
	wouldHaveExpired := w.until != 0 && w.until <= later.last+edge
	triedOnce := w.attempts == 1 && !w.replaced
	if w != later && triedOnce && wouldHaveExpired {
		l.expire(l.promote(w, guessed, false))
	}
}

// assumeEnded takes the first open attempt as a hold that had ended by a time, while the key's content is
// unknown. An earlier hold may have refused it, so it is not counted and not in the history.
func (l *lock) assumeEnded(by instant, e ending) (assumed bool) {
	i := slices.IndexFunc(l.waits, l.isOpen)
	leftToPoller := e.cause == unexplained && l.input == samples
	if i < 0 {
		return false
	}
	if l.known() || len(l.holds) > 0 || leftToPoller {
		return false
	}
	w := l.waits[i]
	pooledRelease := e.state == Deleted && w.client.host == e.by.host && e.refused == 0
	_, attempts := w.extent()
	wouldBeStored := w.last < by && w.until > by+edge
	triedAgain := attempts != 1 || w.replaced
	if triedAgain || pooledRelease || !wouldBeStored {
		return false
	}
	e.ended = max(e.ended, w.last)
	l.holds = append(l.holds, &hold{
		token:   w.token,
		client:  w.client,
		start:   w.last,
		since:   w.last,
		until:   w.until,
		ending:  e,
		guessed: true,
		assumed: true,
	})
	return true
}

// unrecord removes a hold that never was one.
func (l *lock) unrecord(h *hold) {
	l.remove(h)
	if h.entry != nil {
		l.traceOf(l.db).Retract(l.key, h.entry)
	}
	l.history = slices.DeleteFunc(l.history, func(other *hold) bool { return other == h })
	for _, other := range l.holds {
		if other.next == h {
			other.next = nil
		}
	}
}

// retract takes back a guessed hold whose client behaves as if it had failed.
func (l *lock) retract(h *hold) {
	l.unrecord(h)
	l.content = unknown
	if h.wait != nil {
		l.countAcquisition(h.client, -1)
		l.failures++
		h.wait.over = false
		h.wait.result = undecided
		l.waits = append(l.waits, h.wait)
	}
}
