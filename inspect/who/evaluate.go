package who

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/inspect/trace"
)

// evaluate reads the present state of the sampled servers' locks, and updates their results.
func (s *Session) evaluate(ctx context.Context, r Request, sampled []*server, serverOf func(string) *server) error {
	if s.Polled.log != nil {
		s.Polled.log.MarkSampled()
	}
	// To keep this short, finished locks are left to the poller, which adds them again as keys.
	keys := slices.DeleteFunc(s.selectKeys(r, sampled, serverOf), func(key string) bool {
		if !r.Persistent {
			return false
		}
		f := s.locks[key]
		hasEnded := f != nil && f.last.State.State == inspect.Expired
		if !hasEnded || slices.Contains(r.Keys, key) {
			return false
		}
		now := f.server.replayed[key]
		f.last.TracedFor = f.tracedFor()
		isInactive := now.Acquisitions < 2 || f.server.sampled.Sub(now.Last) > activeTime
		return !now.Unreleased && now.Last.Equal(f.replayed.Last) && isInactive
	})

	states := s.polledStates(ctx, keys, sampled, serverOf)
	unread := func() []string {
		return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return states[key] != nil })
	}
	maps.Copy(states, s.unchanged(ctx, unread(), sampled, serverOf))
	if reread := unread(); len(reread) > 0 {
		snapshot, err := s.reader.Get(ctx, reread...)
		if err != nil {
			return err
		}
		maps.Copy(states, locksByKey(snapshot))
		s.updateNodes(snapshot)
	}

	now := store.Now()
	for _, srv := range sampled {
		own := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return serverOf(key) != srv })
		s.applyVotes(srv, states)
		readings := s.observe(ctx, srv, own, states)
		if srv.next == nil { // the readings were replayed
			srv.index()
		}
		srv.active = nil
		if len(own) > 0 {
			srv.listClients(ctx)
		}
		acquirers := s.findAcquirers(srv, own, states)
		for _, key := range own {
			s.update(r, srv, key, states[key], readings[key], acquirers[key], now)
		}
	}
	return nil
}

// update publishes the result for one key, or stops following it. state is nil if the key could not be read.
func (s *Session) update(
	r Request,
	srv *server,
	key string,
	state *inspect.Lock,
	reading trace.Reading,
	acquirer Holder,
	now time.Time,
) {
	f := s.locks[key]
	replayed := srv.replayed[key]
	// The inspector decides what a key is, as for dlock ls --all.
	isData := state != nil && state.Has(inspect.Data)
	named := slices.Contains(r.Keys, key)
	isWanted := r.Wanted && replayed.Wanted
	known := state != nil && (state.State != inspect.Expired || f != nil)
	mayBeLock := !isData || isWanted
	classified := r.Retried && known && mayBeLock
	selected := s.requested(key) && (named || !isData)
	if isData && len(s.data) < maxPolled {
		s.data[key] = true
	}
	isLock := replayed.Inferred || classified || selected
	if state == nil || !isLock {
		delete(s.locks, key)
		return
	}

	switch {
	case f != nil && f.server == srv:
	case f != nil && len(s.nodes) > 1:
		f = f.moveTo(srv)
	default: // addresses and clocks do not carry over to another server
		f = &followed{server: srv, countsFrom: srv.sampledBefore}
	}
	s.locks[key] = f
	storedLock := classified && state.State != inspect.Expired && state.IsCertain()
	f.requested = f.requested || s.requested(key) || storedLock

	stored := storedTokens(state)
	if !slices.Equal(stored, f.stored) {
		f.since = now
		f.firstExpiry = state.Expiry
	}
	f.stored = stored
	f.replayed = replayed
	f.expiry = expiryOf(reading)
	if state != f.last.State {
		f.read = now
	}
	f.acquirer = cmp.Or(acquirer, f.acquirer)
	f.publish(state, now)

	// A visit that finds nothing says nothing about the node that the trace returns to.
	isUnused := len(stored) == 0 && idle(replayed) && !s.tour.isVisiting
	if isUnused && !named {
		delete(s.locks, key)
	} else if srv.began.Sub(replayed.Last) < activeTime || len(stored) > 0 || replayed.Unreleased {
		srv.active = append(srv.active, key)
	}
}

// observe gives a server's replay the tokens of some locks, and their expiries. Those are read
// after the tokens: a newer hold's expiry then only withholds a name.
func (s *Session) observe(
	ctx context.Context, srv *server, keys []string, states map[string]*inspect.Lock,
) map[string]trace.Reading {
	readings := srv.remainingExpiries(ctx, keys)
	for _, key := range keys {
		reading, timed := readings[key]
		state := states[key]
		if state == nil || !timed && srv.next != nil {
			continue
		}
		if !timed {
			at := store.Now().Add(srv.offset)
			reading = trace.Reading{DB: srv.node.DB(), Key: key, From: at, To: at, Free: state.State == inspect.Expired}
		}
		for _, o := range traceableOwners(state) {
			if o.Holds && len(s.nodes) == 1 || slices.Contains(o.Votes, s.nodes[srv.voter].Name()) {
				reading.Tokens = append(reading.Tokens, o.Token)
			}
		}
		// The running sample replays the reading later. Its tokens may be as old as that sample, so it
		// is backdated, and a write since then voids it. An expiry is no write, so it is tested here.
		if srv.next != nil && len(reading.Tokens) > 0 {
			if left, expires := state.Expiry.Remaining(store.Now()); expires && left == 0 {
				delete(readings, key)
				continue
			} else if reading.TTL > 0 {
				reading.TTL += reading.From.Sub(srv.sampled)
			}
			reading.From = srv.sampled
		}
		readings[key] = reading
	}

	srv.readings = readings
	if srv.next == nil {
		srv.replay.Observe(slices.Collect(maps.Values(readings)))
	}
	return readings
}

// observeGap reads the locks that change hands while a server waits for its budget. A release in
// the next sample can then be matched to a hold that began and ended before it.
func (s *Session) observeGap(ctx context.Context, srv *server) {
	const interval = 500 * time.Millisecond
	if store.Now().Sub(srv.gapRead) < interval {
		return
	}
	srv.gapRead = store.Now()
	keys := slices.DeleteFunc(slices.Clone(srv.active), func(key string) bool {
		l := srv.replayed[key] // reading a quiet lock would reset its idle time
		return srv.sampled.Sub(l.Last) > activeTime || l.Acquisitions+l.FailedAttempts == 0
	})
	keys = srv.withoutSameHolds(ctx, keys[:min(len(keys), maxTargets)])
	if len(keys) == 0 {
		return
	}
	if snapshot, err := s.reader.Get(ctx, keys...); err == nil {
		maps.Copy(srv.gapReadings, s.observe(ctx, srv, keys, locksByKey(snapshot)))
	}
}

// expiryOf is zero for a key that is free or has no TTL.
func expiryOf(r trace.Reading) time.Time {
	if r.TTL <= 0 {
		return time.Time{}
	}
	return r.From.Add(r.TTL)
}

// unchanged returns the last states of the locks that no client has used and that expire when
// they did. Reading them after each sample would reset their idle time, as a polling waiter does.
func (s *Session) unchanged(
	ctx context.Context, keys []string, sampled []*server, serverOf func(string) *server,
) map[string]*inspect.Lock {
	states := make(map[string]*inspect.Lock)
	for _, srv := range sampled {
		quiet := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
			f := s.locks[key]
			if f == nil || f.server != srv || serverOf(key) != srv {
				return true
			}
			if wasUsed := !srv.replayed[key].Last.Before(srv.began); wasUsed {
				return true
			}
			needsExpiry := len(f.last.Holders) > 0 || !f.last.State.Expiry.Never
			needsRead := store.Now().Sub(f.read) > rereadAfter || needsExpiry && f.expiry.IsZero()
			return f.last.State.State != inspect.Expired && needsRead
		})
		for key, reading := range srv.expiries(ctx, quiet) {
			f := s.locks[key]
			sameState := reading.Free == (f.last.State.State == inspect.Expired)
			if sameState && expiryOf(reading).Sub(f.expiry).Abs() <= evidence.ServerClockSlack {
				states[key] = f.last.State
			}
		}
	}
	return states
}

// polledStates returns the states that a Watch has of the locks that no client has used, if they expire
// when it says. A second reader of all locks would look like a waiter to the first, and to other dlock processes.
func (s *Session) polledStates(
	ctx context.Context, keys []string, sampled []*server, serverOf func(string) *server,
) map[string]*inspect.Lock {
	const quietTime = 3 * time.Second
	polled := s.Polled.locks(keys)
	states := make(map[string]*inspect.Lock)
	for _, srv := range sampled {
		quiet := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
			l := polled[key]
			// A lock that changes hands may have another token by now, with nearly the same expiry.
			inUse := srv.began.Sub(srv.replayed[key].Last) < quietTime
			isSteady := l != nil && l.State == inspect.Held && !l.Hot()
			return !isSteady || inUse || serverOf(key) != srv
		})
		for key, reading := range srv.quietExpiries(ctx, quiet) {
			was := polled[key].Expiry
			// The two readings are by different clocks. A lock with a long TTL is the one that must not be read.
			tolerance := min(max(evidence.LatencySlack, reading.TTL/100), evidence.SlowReplySlack)
			sameExpiry := expiryOf(reading).Add(-srv.offset).Sub(was.At).Abs() <= tolerance
			stillElsewhere := reading.Free && isHeldElsewhere(polled[key], srv.voter)
			expiresAlike := was.Never && reading.TTL < 0 || sameExpiry
			if stillElsewhere || !reading.Free && expiresAlike {
				states[key] = polled[key]
				srv.confirmed[key] = reading
			}
		}
	}
	return states
}

// selectKeys returns the locks to follow on the sampled servers. If there are too many, it
// drops the least important.
func (s *Session) selectKeys(r Request, sampled []*server, serverOf func(string) *server) []string {
	locks := make(map[string]trace.Lock)
	for key, f := range s.locks {
		locks[key] = f.replayed
	}
	for _, srv := range sampled {
		for key, l := range srv.replayed {
			isKnownData := l.Wanted && s.data[key] && !r.Wanted // reading it again would show nothing new
			mayBeActive := !idle(l) && !isKnownData
			selected := mayBeActive && (r.Retried || s.requested(key))
			if serverOf(key) == srv && (selected || s.locks[key] != nil) {
				locks[key] = l
			}
		}
		unknown := srv.replay.Unclassified()
		if r.Wanted {
			unknown = append(unknown, srv.replay.Undecided()...)
		}
		unknown = slices.DeleteFunc(unknown, func(key string) bool {
			return s.data[key] || !r.Retried || locks[key].Key != ""
		})
		for _, key := range unknown[:min(len(unknown), maxTargets)] {
			locks[key] = trace.Lock{Key: key, Free: true}
		}
	}

	for _, key := range r.Keys {
		l := locks[key]
		l.Key = key
		l.Free = false
		locks[key] = l
	}

	ranked := make([]*trace.Lock, 0, len(locks))
	for key, l := range locks {
		l.Key = key
		ranked = append(ranked, &l)
	}
	slices.SortFunc(ranked, byImportance)
	keys := make([]string, len(ranked))
	for i, l := range ranked {
		keys[i] = l.Key
	}

	if len(keys) > maxLocks {
		for _, key := range keys[maxLocks:] {
			delete(s.locks, key)
		}
		keys = keys[:maxLocks]
		s.truncated = true
	}
	return slices.DeleteFunc(keys, func(key string) bool {
		return !s.requested(key) && !r.Retried || !slices.Contains(sampled, serverOf(key))
	})
}

// byImportance puts locks with waiters first, and last those that were used once and are free.
func byImportance(a, b *trace.Lock) int {
	rank := func(l *trace.Lock) int {
		switch {
		case len(l.Waiters) > 0 && !l.Free, l.Unreleased:
			return 0
		case l.Acquisitions > 1:
			return 1
		case l.Held || !l.Free && l.Acquisitions == 0:
			return 2
		}
		return 3
	}
	return cmp.Or(
		cmp.Compare(rank(a), rank(b)),
		cmp.Compare(b.Acquisitions+b.FailedAttempts, a.Acquisitions+a.FailedAttempts),
		cmp.Compare(a.Key, b.Key),
	)
}

// idle reports whether no sampled command used a lock.
func idle(l trace.Lock) bool {
	return l.Acquisitions+l.FailedAttempts+l.StrayReleases+len(l.Waiters)+len(l.Holders) == 0 && !l.Unreleased
}

// traceableOwners is empty for an unknown hash, whose token is a digest that appears in no command.
func traceableOwners(l *inspect.Lock) []inspect.Owner {
	first, _ := l.Holder()
	if dialect.IsHashToken(first.Token) {
		return nil
	}
	return l.Owners
}

// storedTokens hashes the tokens of a lock's holders.
func storedTokens(l *inspect.Lock) (hashes []string) {
	for _, o := range traceableOwners(l) {
		// Without a quorum the token with most votes is the one that keeps others out.
		if o.Holds || len(hashes) == 0 && len(o.Votes) > 0 {
			hashes = append(hashes, trace.TokenHash(o.Token))
		}
	}
	return hashes
}
