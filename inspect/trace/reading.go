package trace

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/holds"
)

// reading is a [Reading] of a key that exists.
type reading struct {
	at instant
	// earliest and latest bound the expiry. They are 0 if it is unknown.
	earliest, latest instant
	tokens           []token
}

// explains reports whether an expiry is the one that was read. Renewals and new holds change it.
func (r reading) explains(until instant) bool {
	if until == 0 || r.earliest == 0 {
		return false
	}
	return until >= r.earliest-edge && until <= r.latest+edge
}

func (t *table) observe(in Reading) {
	l := t.find(in.DB, in.Key, opNone)
	from, to := instantOf(in.From), instantOf(in.To)
	if l == nil {
		return
	}
	r := readingOf(in)
	in.Free = in.Free || l.readsAsFree(r)
	l.confirmRenewal(r)
	if l.changed >= from || in.Free && l.tried >= from { // it may be outdated
		return
	}
	if l.Redlock && l.mayShowAttempt(in) {
		return
	}

	l.advance(to)
	if !in.Free {
		l.recordExpiry(r.earliest)
	}

	var kept []*hold
	switch {
	case in.Free:
		l.retries.n = 0
		l.refusals = holds.Attempts{}
	case len(r.tokens) > 0:
		for _, stored := range r.tokens[:min(len(r.tokens), maxHolds)] {
			h := l.identify(r, stored)
			quorumIsRead := l.readsQuorum && !l.quorumLost
			h.hadQuorum = quorumIsRead && len(r.tokens) == 1 && !l.isBelowQuorum(h)
			kept = append(kept, h)
		}
		l.retries.read(r.tokens)
	default:
		h := l.identifyByExpiry(r)
		if h == nil {
			return
		}
		kept = append(kept, h)
	}

	for _, h := range kept {
		h.refuteLoss(from)
	}
	l.confirmLoss(to, kept...)
	l.keepOnly(kept, to)
	l.checkOutcomes(to)
}

func readingOf(in Reading) reading {
	from, to := instantOf(in.From), instantOf(in.To)
	r := reading{at: from}
	switch {
	case in.TTL < 0:
		r.earliest = never
		r.latest = never
	case in.TTL >= never-to: // one fixed expiry, since one that moves would be a renewal
		r.earliest = never - time.Second
		r.latest = r.earliest
	case in.TTL > 0:
		r.earliest = from + in.TTL
		r.latest = to + in.TTL
	}
	for _, stored := range in.Tokens {
		if len(stored) <= dialect.MaxToken {
			r.tokens = append(r.tokens, storedToken(stored))
		}
	}
	return r
}

// keepOnly makes the state that of a reading.
func (l *lock) keepOnly(kept []*hold, now instant) {
	l.drop(func(h *hold) bool {
		if !h.stored() || slices.Contains(kept, h) {
			return false
		}
		if h.expiredBy(now) {
			l.expire(h)
			return false
		}
		l.countHold(h, 0) // it was released in a gap
		return true
	})
	for _, h := range kept {
		l.insert(h, true)
	}
	l.content = proven
	l.vacant = 0
	l.decideWaits()
}

// winner returns the hold of the only open attempt that would have set the expiry. stored is zero if the token was
// not read.
func (l *lock) winner(r reading, stored token, matches func(*wait) bool) *hold {
	var found *wait
	for _, w := range l.waits {
		identifiable := w.until != never || w.attempts == 1 && l.unique(w.token)
		mayHaveSetExpiry := w.result == undecided && r.explains(w.until)
		if mayHaveSetExpiry && matches(w) && identifiable {
			if found != nil {
				return nil
			}
			found = w
		}
	}
	if found == nil {
		return nil
	}
	restsOnExpire := found.extended >= found.last && !l.unique(stored)
	extendsAfterRefusal := l.waitersExtend || found.extensions > 1
	if restsOnExpire && extendsAfterRefusal {
		return nil
	}
	if i := slices.IndexFunc(l.holds, func(h *hold) bool { return h.stored() && h.retractable() }); i >= 0 {
		l.retract(l.holds[i])
	}
	h := l.promote(found, proven, true)
	if restsOnExpire {
		h.ifRefused = &hold{token: stored, start: r.at, until: r.earliest}
	}
	return h
}

// uncountPossibleWinner takes a reading of a hold that the replay has not followed, and whose attempt
// [lock.winner] cannot name. Unless the reading rules that out, the first open attempt has acquired the
// lock, so it is not known to have failed.
func (l *lock) uncountPossibleWinner(r reading, matches func(*wait) bool) {
	i := slices.IndexFunc(l.waits, func(w *wait) bool {
		return w.last == l.triedUnknown && w.result == undecided && !w.replaced
	})
	if i < 0 {
		return
	}
	w := l.waits[i]
	mayHaveSetExpiry := w.until == 0 || r.earliest == 0 || r.explains(w.until)
	if !mayHaveSetExpiry || !matches(w) {
		return
	}
	l.refusals = l.refusalsAfter(w)
	l.failures = max(0, l.failures-1)
	if !l.unique(w.token) { // a unique token is kept for [lock.earlierAttempt]
		l.endWait(w)
	}
}

// identify returns the hold of a stored token.
func (l *lock) identify(r reading, stored token) *hold {
	if h := l.confirmHold(r, stored); h != nil {
		return h
	}
	hasStoredToken := func(w *wait) bool { return w.token.hash == stored.hash }
	if h := l.winner(r, stored, hasStoredToken); h != nil {
		return h
	}

	h := &hold{token: stored, start: r.at, until: r.earliest}
	for _, old := range l.holds {
		if old.isPlaceholder() && r.earliest == never {
			h = l.fillPlaceholder(old, r, stored)
			break
		}
		knownToBeStored := old.stored() && !old.guessed
		sameExpiry := knownToBeStored && old.until != never && r.explains(old.until)
		if !sameExpiry || len(r.tokens) > 1 {
			continue
		}
		h = old
		if old.token.class != noToken {
			old.alias = stored.hash
			return old
		}
		old.token = stored
	}

	l.uncountPossibleWinner(r, hasStoredToken)
	if w := l.earlierAttempt(r, stored); w != nil {
		h.client = w.client
		h.evidence = tried
		h.at = w.last
		l.endWait(w)
	}
	return h
}

// isPlaceholder reports whether all that is known of a stored hold is that it has no TTL.
func (h *hold) isPlaceholder() bool {
	holderUnknown := h.token.class == noToken && h.client == client{}
	return h.stored() && h.until == never && holderUnknown
}

// fillPlaceholder gives a placeholder the token that was read. After a gap that may be of a later hold,
// so nothing earlier counts for it.
func (l *lock) fillPlaceholder(h *hold, r reading, stored token) *hold {
	if h.unverified || h.guessed {
		h.start = r.at
		l.refusals = holds.Attempts{}
	}
	h.token = stored
	h.guessed = false
	return h
}

// confirmHold returns the followed hold that has a stored token, if any, and corrects it by the reading.
func (l *lock) confirmHold(r reading, stored token) *hold {
	for _, h := range slices.Backward(l.holds) {
		mayBeStored := h.stored() || h.doubtful || h.guessed
		switch {
		case h.token.hash != stored.hash && h.alias != stored.hash:
			continue
		case r.explains(h.until) && h.stored():
			// Without a TTL nothing distinguishes one hold of a constant from the next.
			if h.until == never && !l.unique(h.token) && h.start < l.table.period.began-retryGap {
				h.client = client{}
				h.startSeen = false
			}
		case l.unique(h.token) && mayBeStored:
			renewal := h.until != 0 && r.earliest > h.until+prompt && len(r.tokens) == 1
			l.renewed = l.renewed || renewal
			h.renewed = h.renewed || renewal
			// The token and the expiry are read one after the other, and may be of two holds.
			h.until = r.earliest
			h.since = 0
			h.doubtful = true
		default:
			continue
		}
		h.guessed = false
		h.assumed = false
		h.wait = nil
		if h.token.hash == stored.hash && l.unique(stored) {
			h.ifRefused = nil
		} else if h.ifRefused != nil {
			h.ifRefused.token = stored
		}
		return h
	}
	return nil
}

// earlierAttempt returns the wait whose client has written a stored token, if any.
func (l *lock) earlierAttempt(r reading, stored token) *wait {
	for _, w := range l.waits {
		// An attempt from after the expiry was set, or a repeated one, may have met its own value.
		before := w.until <= r.latest+edge
		if w.until == 0 || w.until == never {
			before = w.attempts == 1 || w.result != undecided
		}
		if w.token.hash == stored.hash && l.unique(w.token) && before {
			return w
		}
	}
	return nil
}

// identifyByExpiry returns the stored hold if the token was not read, or nil if that may be an
// earlier hold that was renewed.
func (l *lock) identifyByExpiry(r reading) *hold {
	stored := slices.DeleteFunc(slices.Clone(l.holds), func(h *hold) bool { return !h.stored() })
	switch {
	case len(stored) > 1 || r.earliest == 0:
		return nil
	case len(stored) == 1 && r.explains(stored[0].until):
		stored[0].guessed = stored[0].guessed || r.earliest == never && stored[0].unverified
		return stored[0]
	}
	isRecent := func(w *wait) bool { return w.period == l.period }
	isSoleCause := func(w *wait) bool { return isRecent(w) && !l.mayPredatePeriod(r, w) }
	if h := l.winner(r, token{}, isSoleCause); h != nil {
		return h
	}
	if len(stored) == 1 && l.unique(stored[0].token) {
		l.content = unknown
		stored[0].unverified = true
		return nil
	}
	l.uncountPossibleWinner(r, isRecent)
	return &hold{start: r.at, until: r.earliest}
}

// mayPredatePeriod reports whether an attempt like that of w, sent just before this period, would have set the
// expiry that was read. On a busy lock such unseen attempts are less than [edge] apart.
func (l *lock) mayPredatePeriod(r reading, w *wait) bool {
	ttl := w.until - w.last
	setAt := r.earliest - ttl
	return setAt-edge < l.table.period.began
}
