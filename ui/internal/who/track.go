package who

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// retryGap is the longest pause between two attempts of one wait, unless a token links them.
	retryGap = 2 * time.Second
	// forgetAfter is the time heard after which a silent waiter is no longer listed.
	forgetAfter = 15 * time.Second
	// maxTimes bounds the durations kept for a median, and maxClients the other lists of a lock.
	maxTimes, maxClients = 1000, 2000
)

// window is one sample of a lock, with the state that was read after it.
type window struct {
	ops    []op
	length time.Duration
	// offset is the server's clock minus ours, and end is by the server's clock.
	offset time.Duration
	end    time.Time
	stored []string // hashes of the holders' tokens
	// expiry bounds when the key expires, by the server's clock. It is zero if that is unknown.
	expiry [2]time.Time
}

// hold is an acquisition that was heard.
type hold struct {
	op
	until time.Time // zero for no TTL
}

// wait is a series of failed attempts by one waiter.
type wait struct {
	client      string
	token       token // of the last attempt
	linked      bool  // the token was used more than once, and so identifies the waiter
	first, last time.Time
	attempts    int
	startHeard  bool
	asleep      bool          // it blocks until a release
	heard       time.Duration // the track's, before the window of the last attempt
	counted     time.Duration // the track's time heard up to which this wait is in track.waited
}

// track accumulates the windows of one lock on one server.
type track struct {
	heard, waited time.Duration
	countsFrom    time.Duration // the time heard at which the counts began
	offset        time.Duration
	end           time.Time // of the last window

	current *hold
	waits   []*wait
	claims  map[string]*claim // by token hash
	stored  []string          // as last read; nil before the first reading
	names   map[string]bool   // hashes of the words that clients tried to store

	acquisitions, failures int
	acquirers              map[string]int
	holds, waitTimes       durations
}

// add replays a window.
func (t *track) add(w window) {
	t.learnNames(w.ops)
	if t.current != nil && !t.current.token().unique {
		t.current = nil // it may have changed hands unnoticed between the windows
	}
	t.offset = w.offset
	won, uses := winners(w), make(map[string]int)
	for _, o := range w.ops {
		if o.kind == opTry || o.kind == opFail {
			uses[o.token().hash]++
		}
	}
	// free says that the lock is known to be free, and known that t.current is its holder.
	free, known := false, false
	for i, o := range w.ops {
		if known && !t.current.until.IsZero() && o.at.After(t.current.until.Add(tolerance)) {
			t.holds.add(Span{Duration: t.current.until.Sub(t.current.at)})
			t.current, free, known = nil, true, false
		}
		own := false
		if t.current != nil {
			_, own = o.find(t.current.token().hash)
		}
		switch {
		case o.kind == opRelease:
			if t.current != nil && (known || own) {
				t.holds.add(Span{Duration: o.at.Sub(t.current.at)})
			}
			t.current, free, known = nil, true, false
		case o.kind == opTry && (free || won[i]), o.kind == opTake && (!own || !known), o.kind == opWrite && (free || known && !own):
			t.acquire(o, w)
			t.claim(o, Acquired)
			free, known = false, true
		case o.kind == opTry, o.kind == opFail, o.kind == opSleep:
			t.fail(o, w, uses[o.token().hash] > 1)
			if o.kind == opTry {
				t.claim(o, Tried)
			}
		default:
			if known && o.ttl > 0 {
				t.current.until = o.at.Add(o.ttl)
			}
			if o.kind != opExpire {
				t.claim(o, Renewed)
			} else if known && t.current.client == o.client { // SETNX, then EXPIRE
				o.tokens = t.current.tokens
				t.claim(o, Acquired)
			}
		}
	}
	t.heard += w.length
	t.end = w.end
	t.waits = slices.DeleteFunc(t.waits, func(x *wait) bool {
		// A waiter whose token is stored has acquired the lock since the window ended.
		return t.heard-x.heard > forgetAfter || x.token.unique && slices.Contains(w.stored, x.token.hash) && !t.shared(x.token.hash, w)
	})
	if t.current != nil && !slices.Contains(w.stored, t.current.token().hash) {
		t.current = nil
	}
	t.settle(w)
}

// storesNames reports whether so many words were written that each client must have its own.
func (t *track) storesNames() bool { return len(t.names) >= 3 }

// learnNames lets words identify their clients, where the lock [track.storesNames].
func (t *track) learnNames(ops []op) {
	for _, o := range ops {
		if tok := o.token(); tok.name && (o.kind == opTry || o.kind == opTake) && len(t.names) < maxClients {
			if t.names == nil {
				t.names = make(map[string]bool)
			}
			t.names[tok.hash] = true
		}
	}
	if !t.storesNames() {
		return
	}
	learn := func(tok *token) { tok.unique = tok.unique || t.names[tok.hash] }
	for _, x := range t.waits {
		learn(&x.token)
	}
	for _, o := range ops {
		for i := range o.tokens {
			learn(&o.tokens[i])
		}
	}
}

// overdue reports whether a waiter has missed two of its usual retries while it could be heard.
func (t *track) overdue(x *wait) bool {
	usual := x.last.Sub(x.first) / time.Duration(max(1, x.attempts-1))
	return !x.asleep && t.heard-x.heard > sampleTime+max(retryGap, 2*usual)
}

// winners marks the SET NX attempts that later evidence shows to have succeeded: a client
// stops trying when it has the lock, so its last attempt before it acts as the holder won.
func winners(w window) map[int]bool {
	won := make(map[int]bool)
	byToken, byClient := make(map[string]int), make(map[string]int)
	for i, o := range w.ops {
		switch o.kind {
		case opTry:
			byClient[o.client] = i
			if t := o.token(); t.unique {
				byToken[t.hash] = i
			}
		case opRenew, opWrite, opRelease:
			for _, t := range o.tokens {
				if at, ok := byToken[t.hash]; ok {
					won[at] = true
				}
			}
			if o.kind != opRelease {
				continue
			}
			if at, ok := byClient[o.client]; ok && !o.token().unique {
				won[at] = true
			}
			clear(byToken)
			clear(byClient)
		}
	}
	var matches []int
	for _, at := range byClient {
		if o := w.ops[at]; !o.token().unique && slices.Contains(w.stored, o.token().hash) && w.explains(o) {
			matches = append(matches, at)
		}
	}
	if len(matches) == 1 {
		won[matches[0]] = true
	}
	for _, hash := range w.stored {
		if at, ok := byToken[hash]; ok && w.explains(w.ops[at]) {
			won[at] = true
		}
	}
	return won
}

func (t *track) acquire(o op, w window) {
	t.acquisitions++
	t.current = &hold{op: o}
	if o.ttl > 0 {
		t.current.until = o.at.Add(o.ttl)
	}
	if host := hostOf(o.client); host != "" && (len(t.acquirers) < maxClients || t.acquirers[host] > 0) {
		if t.acquirers == nil {
			t.acquirers = make(map[string]int)
		}
		t.acquirers[host]++
	}
	if x := t.waitOf(o, false); x != nil {
		t.countWait(x, o, w)
		t.waitTimes.add(Span{o.at.Sub(x.first), !x.startHeard})
		t.waits = slices.DeleteFunc(t.waits, func(other *wait) bool { return other == x })
	}
}

// countWait adds the time since a waiter's last attempt. Only time that was heard counts, so
// that all locks of a server compare fairly.
func (t *track) countWait(x *wait, o op, w window) {
	heard := t.heard + w.length - w.end.Sub(o.at)
	t.waited += max(0, min(o.at.Sub(x.last), heard-max(x.counted, t.countsFrom)))
	x.counted = heard
}

// resetCounts starts the counts again, with the time that they refer to.
func (t *track) resetCounts() {
	t.countsFrom, t.waited, t.acquisitions, t.failures, t.acquirers = t.heard, 0, 0, 0, nil
}

// waitOf finds the wait that an attempt continues: by its token, or else by its connection,
// since some clients make a token for each attempt. reused says that this client does not.
func (t *track) waitOf(o op, reused bool) *wait {
	var sameClient *wait
	for _, x := range t.waits {
		switch {
		case x.token.unique && x.token == o.token() && hostOf(x.client) == hostOf(o.client):
			x.linked = true
			return x
		case x.client == o.client && (o.kind == opSleep || !x.linked && (!reused || !o.token().unique)):
			sameClient = x
		}
	}
	if sameClient != nil && o.kind != opSleep && sameClient.token != (token{}) && o.at.Sub(sameClient.last) > retryGap {
		t.waits = slices.DeleteFunc(t.waits, func(x *wait) bool { return x == sameClient })
		return nil
	}
	return sameClient
}

func (t *track) fail(o op, w window, reused bool) {
	if o.client == "" {
		return
	}
	x := t.waitOf(o, reused)
	if x == nil {
		if len(t.waits) >= maxClients {
			// A client that connects for each attempt fills the list with attempts that are over.
			i := slices.IndexFunc(t.waits, func(x *wait) bool { return x.attempts == 1 && !x.asleep })
			if i < 0 {
				return
			}
			t.waits = slices.Delete(t.waits, i, i+1)
		}
		// A first attempt early in a window may be the retry of an earlier one.
		x = &wait{first: o.at, last: o.at, startHeard: o.at.Sub(w.end.Add(-w.length)) > retryGap/4}
		x.linked = reused && o.token().unique
		t.waits = append(t.waits, x)
	}
	t.countWait(x, o, w)
	x.client, x.last, x.heard, x.asleep = o.client, o.at, t.heard, o.kind == opSleep
	if o.kind != opSleep {
		x.token = o.token()
		x.attempts++
		t.failures++
	}
}

// result fills in what was heard. Clients have their addresses only.
func (t *track) result() Lock {
	l := Lock{Heard: t.heard - t.countsFrom, Waited: t.waited, Acquisitions: t.acquisitions, FailedAttempts: t.failures, Holders: t.holders(), storesNames: t.storesNames()}
	holds, waits := t.holds.clone(), t.waitTimes.clone()
	if t.current != nil {
		holds.add(Span{max(0, t.end.Sub(t.current.at)), true})
	}
	index := make(map[string]int)
	for _, x := range t.waits {
		if x.last.After(x.first) {
			waits.add(Span{x.last.Sub(x.first), true})
		}
		i, ok := index[x.client]
		if !ok {
			i, index[x.client] = len(l.Waiters), len(l.Waiters)
			l.Waiters = append(l.Waiters, Waiter{Client: Client{Addr: x.client}, Certainty: Likely, Connections: 1, first: x.first.Add(-t.offset)})
		}
		w := &l.Waiters[i]
		w.Attempts += x.attempts
		w.retrying = w.retrying || !t.overdue(x)
		// Waits that ended before another began may be one waiter's, which gave up and came back.
		if w.Count == 0 || t.end.Sub(x.last) <= retryGap && t.end.Add(-t.offset).Sub(w.Last) <= retryGap {
			w.Count++
		}
		if last := x.last.Add(-t.offset); last.After(w.Last) {
			w.Last = last
		}
		if x.attempts > 1 {
			w.Certainty = Certain
		}
	}
	l.Hold, l.Wait = holds.summary(), waits.summary()
	for _, host := range slices.Sorted(maps.Keys(t.acquirers)) {
		l.Acquirers = append(l.Acquirers, Acquirer{host, t.acquirers[host]})
	}
	slices.SortStableFunc(l.Acquirers, func(a, b Acquirer) int { return cmp.Compare(b.Count, a.Count) })
	return l
}

// joinReconnects merges a host's connections that were used one after another, unless the earlier
// one is still open: they may all be one client's. They may also be clients that each tried once
// and gave up, so merging confirms no waiter.
func joinReconnects(waiters []Waiter) (joined []Waiter) {
	byHost := make(map[string][]int)
	for _, w := range waiters {
		host := w.Host()
		n := slices.IndexFunc(byHost[host], func(i int) bool { return joined[i].Connection != Open && joined[i].Last.Before(w.first) })
		if n < 0 {
			byHost[host], joined = append(byHost[host], len(joined)), append(joined, w)
			continue
		}
		earlier := &joined[byHost[host][n]]
		w.first, w.Count = earlier.first, max(w.Count, earlier.Count)
		w.Attempts, w.Connections = w.Attempts+earlier.Attempts, w.Connections+earlier.Connections
		if earlier.Certainty == Certain && earlier.retrying {
			w.Certainty = Certain
		}
		*earlier = w
	}
	return joined
}

// durations keeps the count, the maximum and the latest values.
type durations struct {
	n      int
	max    Span
	latest []Span
}

func (d *durations) add(s Span) {
	if d.n == 0 || s.Duration > d.max.Duration {
		d.max = s
	}
	if len(d.latest) < maxTimes {
		d.latest = append(d.latest, s)
	} else {
		d.latest[d.n%maxTimes] = s
	}
	d.n++
}

func (d durations) clone() durations {
	d.latest = slices.Clone(d.latest)
	return d
}

// summary reorders d.latest.
func (d durations) summary() Times {
	if d.n == 0 {
		return Times{}
	}
	slices.SortFunc(d.latest, func(a, b Span) int { return cmp.Compare(a.Duration, b.Duration) })
	return Times{N: d.n, P50: d.latest[len(d.latest)/2], Max: d.max}
}
