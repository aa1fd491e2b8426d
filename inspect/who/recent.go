package who

import (
	"maps"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

// recentTime is for how long the output of a sample is searched. By then the sample has been replayed.
const recentTime = 3 * time.Second

// Recent has the output of the latest samples, also of those that are still running. A read of a key
// finds a new token up to a sample's length before the replay does, and the command that stored it is
// in this output. It is safe for concurrent use.
type Recent struct {
	mu      sync.Mutex
	samples []recentSample
}

type recentSample struct {
	*sample
	addr   string // of the server
	db     int
	offset time.Duration // the server's clock minus ours
}

func (r *Recent) add(m recentSample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.samples = slices.DeleteFunc(r.samples, func(old recentSample) bool {
		return m.opened.Sub(old.opened) > recentTime
	})
	r.samples = append(r.samples, m)
}

func (r *Recent) clear() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.samples = nil
}

// attempts returns those on some keys, by key and the server's address, with times by this process's clock.
// A client has another connection to each node, so those of two servers must not be mixed.
func (r *Recent) attempts(keys map[string]*inspect.Lock) map[string]map[string][]trace.Attempt {
	if len(keys) == 0 {
		return nil
	}
	r.mu.Lock()
	outputs := make(map[string][]string)
	latest := make(map[string]recentSample)
	for _, m := range r.samples {
		outputs[m.addr] = append(outputs[m.addr], m.text())
		latest[m.addr] = m
	}
	r.mu.Unlock()

	byKey := make(map[string]map[string][]trace.Attempt)
	for addr, m := range latest {
		isWanted := func(db int, key string) bool { return db == m.db && keys[key] != nil }
		for _, a := range trace.Attempts(isWanted, outputs[addr]...) {
			if byKey[a.Key] == nil {
				byKey[a.Key] = make(map[string][]trace.Attempt)
			}
			a.At = a.At.Add(-m.offset)
			a.Expiry = a.Expiry.Add(-m.offset)
			byKey[a.Key][addr] = append(byKey[a.Key][addr], a)
		}
	}
	return byKey
}

// hasAcquirer reports whether a lock has one holder, and that is the client whose command stored the token.
func hasAcquirer(l *inspect.Lock) bool {
	hasOneHolder := l.State == inspect.Held && len(l.Holders()) == 1
	return hasOneHolder && !l.Habits.Enqueued && l.Library != dialect.Dlock
}

// acquirer returns the client that sent the stored token. A constant can look random, so no other host
// may have sent it, and the last attempt with it must have asked for the stored expiry.
func acquirer(l *inspect.Lock, attempts []trace.Attempt) (h Holder, found bool) {
	hash := trace.TokenHash(l.Holders()[0].Token)
	var last trace.Attempt
	for _, a := range attempts {
		switch {
		case a.TokenHash != hash:
		case last.Addr != "" && (Client{Addr: last.Addr}).Host() != (Client{Addr: a.Addr}).Host():
			return h, false
		case a.At.After(last.At):
			last = a
		}
	}
	if last.Addr == "" || last.Expiry.Sub(l.Expiry.At).Abs() > evidence.OtherClockSlack {
		return h, false
	}
	client := Client{Addr: last.Addr, Connection: Unchecked}
	return Holder{Client: client, Certainty: Certain, Evidence: Acquired, At: last.At, TokenHash: hash}, true
}

// setAcquirer makes a client the lock's holder, which ends its wait. It changes no slice, since reports share them.
func (l *Lock) setAcquirer(h Holder) {
	l.Holders = []Holder{h}
	l.unique = true
	i := slices.IndexFunc(l.Waiters, func(w Waiter) bool {
		return w.Addr == h.Addr && w.Last.Sub(h.At) <= evidence.OtherClockSlack
	})
	if i < 0 {
		return
	}
	l.Waiters = slices.Clone(l.Waiters)
	l.Waiters[i].Count--
	if l.Waiters[i].Count <= 0 {
		l.Waiters = slices.Delete(l.Waiters, i, i+1)
	}
}

// hasCertainHolder reports whether the client behind a stored token is known.
func (l *Lock) hasCertainHolder(state *inspect.Lock) bool {
	stored := storedTokens(state)
	return slices.ContainsFunc(l.Holders, func(h Holder) bool {
		return h.Certainty == Certain && slices.Contains(stored, h.TokenHash)
	})
}

// findAcquirers searches the recent output for the holders that a replay does not know for certain:
// they have acquired the lock since the sample, or on a quorum without the sampled node.
func (s *Session) findAcquirers(srv *server, keys []string, states map[string]*inspect.Lock) map[string]Holder {
	unnamed := make(map[string]*inspect.Lock)
	for _, key := range keys {
		state := states[key]
		replayed := srv.replayed[key]
		if state == nil || !hasAcquirer(state) || srv.sampled.Sub(replayed.Last) > recentTime {
			continue
		}
		isKnown := func(h trace.Holder) bool {
			return h.Confidence == trace.Confirmed && slices.Contains(storedTokens(state), h.TokenHash)
		}
		if !slices.ContainsFunc(replayed.Holders, isKnown) {
			unnamed[key] = state
		}
	}

	holders := make(map[string]Holder)
	for key, attempts := range s.Recent.attempts(unnamed) {
		holders[key], _ = acquirer(unnamed[key], attempts[srv.Addr])
	}
	return holders
}

// addWaiters adds the clients that have retried since the lock's holder acquired it, such as the previous holder.
func (l *Lock) addWaiters(attempts []trace.Attempt) {
	if len(l.Holders) != 1 {
		return
	}
	holder := l.Holders[0]
	first := make(map[[2]string]time.Time)
	for _, a := range attempts {
		sender := [2]string{a.Addr, a.TokenHash}
		began, seen := first[sender]
		if !seen {
			first[sender] = a.At
		}
		// Commands that were sent together are one attempt.
		isRetry := seen && a.At.Sub(began) > evidence.ServerClockSlack
		if !isRetry || a.TokenHash == holder.TokenHash || !a.At.After(holder.At) {
			continue
		}
		i := slices.IndexFunc(l.Waiters, func(w Waiter) bool { return w.Addr == a.Addr })
		switch {
		case i < 0:
			l.Waiters = append(slices.Clip(l.Waiters), Waiter{
				Client:      Client{Addr: a.Addr, Connection: Unchecked},
				Certainty:   Certain,
				Count:       1,
				Attempts:    2,
				Connections: 1,
				Last:        a.At,
				first:       began,
				retrying:    true,
			})
		case l.Waiters[i].Certainty != Certain:
			l.Waiters = slices.Clone(l.Waiters)
			l.Waiters[i].Certainty = Certain
		}
	}
}

// AddNewHolds adds the holds of a snapshot that began after the last report, so that a holder is named
// in the same snapshot as its token.
func (r *Results) AddNewHolds(s inspect.Snapshot, recent *Recent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	changed := make(map[string]*inspect.Lock)
	for _, l := range s.Locks {
		isNew := l.Hot() || s.At.Sub(l.HeldSince) < recentTime
		canBeNamed := isNew && l.IsCertain() && hasAcquirer(l)
		if !canBeNamed || len(changed) == maxLocks || r.locks == nil {
			continue
		}
		x := r.locks[l.ID.Key]
		if x == nil || x.FailedAttempts > 0 || !x.hasCertainHolder(l) {
			changed[l.ID.Key] = l
		}
	}

	attempts := recent.attempts(changed)
	for key, l := range changed {
		x := r.locks[key]
		if x == nil {
			x = &result{Lock: r.unused}
			x.Key = key
			x.State = l
			if len(attempts[key]) > 0 && attempts[key][x.server] == nil {
				x.server = slices.Min(slices.Collect(maps.Keys(attempts[key])))
			}
		}
		h, named := acquirer(l, attempts[key][x.server])
		if named || x.continuous {
			r.locks[key] = x
		}
		if named && !x.hasCertainHolder(l) {
			x.State = l
			x.over = false
			x.setAcquirer(h)
		}
		if x.hasCertainHolder(l) {
			x.addWaiters(attempts[key][x.server])
		}
	}
}
