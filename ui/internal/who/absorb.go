package who

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// absorb reads the locks' present state and adds the samples to their tracks.
func (s *Session) absorb(ctx context.Context, r Request, samples map[*server]*sample, serverOf func(string) *server) error {
	s.findRetried(r, samples, serverOf)
	keys, requested := s.selectKeys(r, samples, serverOf), r.filter()
	if len(keys) == 0 {
		return nil
	}
	states := s.unchanged(ctx, keys, samples, serverOf)
	reread := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return states[key] != nil })
	if len(reread) > 0 {
		snapshot, err := s.reader.Get(ctx, reread...)
		if err != nil {
			return err
		}
		for _, l := range snapshot.Locks {
			states[l.ID.Key] = l
		}
	}
	now := time.Now()
	for srv, got := range samples {
		own := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return serverOf(key) != srv })
		// Read after the tokens: a newer hold's expiry then only withholds a name.
		expiries, offset := srv.expiries(ctx, own)
		srv.listClients(ctx)
		for _, key := range own {
			state, f := states[key], s.locks[key]
			if state == nil {
				delete(s.locks, key)
				continue
			}
			stored := storedTokens(state)
			retried := f != nil && f.retried || s.retries.contends(key, stored)
			expected := requested(key) && (!state.Has(inspect.Data) || slices.Contains(r.Keys, key))
			if !expected && !retried {
				delete(s.locks, key)
				continue
			}
			if f == nil || f.server != srv { // addresses and clocks do not carry over to another server
				// A new lock was idle in this request's earlier samples, unless its commands were discarded.
				var idle time.Duration
				if f == nil && !s.truncated && expected {
					idle = srv.Heard - srv.heardBefore - got.length
				}
				f = &followed{server: srv, track: track{heard: idle}}
				s.locks[key] = f
			}
			f.retried = retried
			if !slices.Equal(stored, f.stored) {
				f.since, f.firstExpiry, f.renewalHeard = now, state.Expiry, false
			} else if len(s.nodes) > 1 && len(stored) > 0 { // not a short hold that was read halfway
				s.voters.place(state)
			}
			f.renewalHeard = f.renewalHeard || slices.ContainsFunc(got.ops[key], func(o op) bool { return o.kind == opExpire || o.kind == opRenew })
			if f.expiry = expiries[key]; state != f.last.State {
				f.read = now
			}
			f.add(window{
				ops: got.ops[key], length: got.length, offset: offset, end: got.end.Add(offset),
				stored: stored, expiry: expiries[key],
			})
			f.publish(state, now)
			if f.idle() && !slices.Contains(r.Keys, key) {
				delete(s.locks, key)
			}
		}
	}
	return nil
}

// unchanged returns the last states of the locks that no client has used and that expire when
// they did. Reading them after each sample would reset their idle time, as a polling waiter does.
func (s *Session) unchanged(ctx context.Context, keys []string, samples map[*server]*sample, serverOf func(string) *server) map[string]*inspect.Lock {
	const rereadAfter = 5 * time.Second
	states := make(map[string]*inspect.Lock)
	for srv, got := range samples {
		quiet := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
			f := s.locks[key]
			return f == nil || f.server != srv || serverOf(key) != srv || len(got.ops[key]) > 0 || time.Since(f.read) > rereadAfter ||
				f.expiry[0].IsZero() && (len(f.last.Holders) > 0 || !f.last.State.Expiry.Never)
		})
		if len(quiet) == 0 {
			continue
		}
		expiries, _ := srv.expiries(ctx, quiet)
		for _, key := range quiet {
			if f := s.locks[key]; expiries != nil && expiries[key][0].Sub(f.expiry[0]).Abs() <= tolerance {
				states[key] = f.last.State
			}
		}
	}
	return states
}

// selectKeys returns the locks to follow on the sampled servers. If there are too many, it
// keeps those with most attempts, and forgets the others.
func (s *Session) selectKeys(r Request, samples map[*server]*sample, serverOf func(string) *server) []string {
	weight, wanted := make(map[string]int), s.wanted(r)
	for key, f := range s.locks {
		if weight[key] = len(f.waits) + len(f.last.Holders); wanted(key) {
			weight[key] += f.failures
		}
	}
	for _, key := range r.Keys {
		weight[key] += 2 // more than one uncontended hold
	}
	for _, got := range samples {
		for key, ops := range got.ops {
			if !wanted(key) {
				continue
			}
			if s.retries.has(key) {
				weight[key] += minRetries // it may be tried only once per sample
			}
			for _, o := range ops {
				// Deletions alone, and writes without a token and a TTL, are those of data.
				if o.kind != opExpire && o.kind != opRelease && (o.kind != opWrite || o.ttl > 0 && o.token().unique) {
					weight[key]++
				}
			}
		}
	}
	keys := slices.SortedFunc(maps.Keys(weight), func(a, b string) int { return cmp.Or(cmp.Compare(weight[b], weight[a]), cmp.Compare(a, b)) })
	if len(keys) > maxLocks {
		for _, key := range keys[maxLocks:] {
			delete(s.locks, key)
		}
		keys, s.truncated = keys[:maxLocks], true
	}
	return slices.DeleteFunc(keys, func(key string) bool { return !wanted(key) || samples[serverOf(key)] == nil })
}

// idle reports whether nothing about the lock is worth a row.
func (f *followed) idle() bool { return f.acquisitions+f.failures+len(f.waits)+len(f.stored) == 0 }

// publish joins the track with the lock's state and the server's clients.
func (f *followed) publish(state *inspect.Lock, now time.Time) {
	known := make(map[string]Client)
	for _, h := range f.last.Holders {
		known[h.Addr] = h.Client
	}
	for _, w := range f.last.Waiters {
		known[w.Addr] = w.Client
	}
	l := f.result()
	l.Key, l.State, l.At, l.Node = state.ID.Key, state, now, f.server.Name
	l.Holders = slices.DeleteFunc(l.Holders, func(h Holder) bool {
		// The client that queues a job is not the one that runs it, and an operator's undo
		// writes one of dlock's own locks as its holder would.
		return h.Evidence != Renewed && (state.Habits.Enqueued || state.Library == dialect.Dlock)
	})
	for i := range l.Holders {
		h := &l.Holders[i]
		h.Client = f.server.describe(h.Addr, h.At, known[h.Addr])
	}
	for i := range l.Waiters {
		w := &l.Waiters[i]
		w.Client = f.server.describe(w.Addr, w.Last, known[w.Addr])
	}
	l.Waiters = joinReconnects(l.Waiters)
	f.last = l
}
