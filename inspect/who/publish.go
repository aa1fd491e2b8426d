package who

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/store"
	"dlock/inspect/trace"
)

// newLock converts the replay's result. offset is the server's clock minus ours.
func newLock(t trace.Lock, offset time.Duration, describe func(addr string, seen time.Time) Client) Lock {
	certainty := func(c trace.Confidence) Certainty {
		if c == trace.Confirmed {
			return Certain
		}
		return Likely
	}
	l := Lock{
		DB:              t.DB,
		Key:             t.Key,
		Acquisitions:    t.Acquisitions,
		FailedAttempts:  t.FailedAttempts,
		Hold:            t.Hold,
		Wait:            t.Wait,
		Waited:          t.Waited,
		unique:          t.Unique,
		outweighsName:   t.OutweighsName,
		checksToken:     t.ChecksToken,
		triedTokens:     t.TriedTokens,
		TriedPlainValue: t.TriedPlainValue,
		DeletedByOthers: t.DeletedByOthers,
		StrayReleases:   t.StrayReleases,
		jobQueue:        t.JobQueue,
	}

	for _, h := range t.Holders {
		at := h.At.Add(-offset)
		l.Holders = append(l.Holders, Holder{
			Client:    describe(h.Addr, at),
			Certainty: certainty(h.Confidence),
			Evidence:  Evidence(h.Evidence),
			At:        at,
			TokenHash: h.TokenHash,
		})
	}
	for _, w := range t.Waiters {
		last := w.Last.Add(-offset)
		l.Waiters = append(l.Waiters, Waiter{
			Client:      describe(w.Addr, last),
			Certainty:   certainty(w.Confidence),
			Count:       w.Count,
			Attempts:    w.Attempts,
			Connections: 1,
			Last:        last,
			IsHolder:    w.IsHolder,
			first:       w.First.Add(-offset),
			retrying:    !w.Overdue,
		})
	}
	l.Waiters = joinReconnects(l.Waiters)
	l.Acquirers = sortedAcquirers(t.Acquirers)
	return l
}

// sortedAcquirers puts the most frequent first.
func sortedAcquirers(byHost map[string]int) (all []Acquirer) {
	for _, host := range slices.Sorted(maps.Keys(byHost)) {
		all = append(all, Acquirer{host, byHost[host]})
	}
	slices.SortStableFunc(all, func(a, b Acquirer) int { return cmp.Compare(b.Count, a.Count) })
	return all
}

// publish joins the replay's result with the lock's state and the server's clients.
func (f *followed) publish(state *inspect.Lock, now time.Time) {
	known := make(map[string]Client)
	for _, h := range f.last.Holders {
		known[h.Addr] = h.Client
	}
	for _, w := range f.last.Waiters {
		known[w.Addr] = w.Client
	}

	srv := f.server
	stored := storedTokens(state)
	l := newLock(f.replayed, srv.offset, func(addr string, seen time.Time) Client {
		return srv.describe(addr, seen, known[addr])
	})
	l.Key = state.ID.Key
	l.State = state
	l.At = now
	l.Node = srv.Name
	l.TracedFor = f.tracedFor()
	for _, c := range f.elsewhere {
		l.addCounts(c)
	}

	// The running sample replays the reading later. Until then a single attempt on a key of unknown
	// content has no outcome, and most such attempts are the acquisition of the present holder.
	undecided := srv.next != nil && !f.replayed.Held && f.replayed.FailedAttempts == 0
	l.Waiters = slices.DeleteFunc(l.Waiters, func(w Waiter) bool { return undecided && w.Certainty != Certain })
	l.Holders = slices.DeleteFunc(l.Holders, func(h Holder) bool {
		// The client that queues a job is not the one that runs it, and an undo by another version of dlock
		// writes one of dlock's own locks as its holder would.
		mayBeForAnother := state.Habits.Enqueued || state.Library == dialect.Dlock
		return !slices.Contains(stored, h.TokenHash) || h.Evidence != Renewed && mayBeForAnother
	})

	if f.acquirer.Addr != "" && slices.Equal(stored, []string{f.acquirer.TokenHash}) {
		h := f.acquirer
		h.Client = srv.describe(h.Addr, h.At, known[h.Addr])
		// A renewal says more: the token may have been passed on to another client.
		hasRenewed := func(h Holder) bool { return h.Evidence == Renewed }
		if !l.hasCertainHolder(state) && !slices.ContainsFunc(l.Holders, hasRenewed) {
			l.setAcquirer(h)
		}
	} else {
		f.acquirer = Holder{}
	}

	for _, h := range l.Holders {
		if h.Connection == Closed {
			srv.replay.MarkClosed(srv.db, l.Key, h.Addr)
		}
		isConnected := func(other Holder) bool { return other.TokenHash == h.TokenHash && other.Connection == Open }
		srv.replay.Holds(srv.db).RecordHolderConnection(l.Key, h.TokenHash, slices.ContainsFunc(l.Holders, isConnected), now)
	}
	l.Blocked = srv.blockedOn(state)
	mayBeBypassed := isHeldElsewhere(state, srv.voter) && len(l.Holders) == 0 // its clients may not reach this node
	l.server = srv.Addr
	l.continuous = srv.isContinuous() && !mayBeBypassed
	l.keepHolder(&f.last)
	f.last = l
}

// joinReconnects merges a host's connections that were used one after another, unless the earlier
// one is still open: they may all be one client's. They may also be clients that each tried once
// and gave up, so merging confirms no waiter.
func joinReconnects(waiters []Waiter) (joined []Waiter) {
	byHost := make(map[string][]int)
	for _, w := range waiters {
		host := w.Host()
		n := slices.IndexFunc(byHost[host], func(i int) bool {
			return joined[i].Connection != Open && joined[i].Last.Before(w.first)
		})
		if n < 0 {
			byHost[host] = append(byHost[host], len(joined))
			joined = append(joined, w)
			continue
		}
		earlier := &joined[byHost[host][n]]
		w.first = earlier.first
		w.Count = max(w.Count, earlier.Count)
		w.Attempts += earlier.Attempts
		w.Connections += earlier.Connections
		if earlier.Certainty == Certain && earlier.retrying {
			w.Certainty = Certain
		}
		*earlier = w
	}
	return joined
}

func sortLocks(locks []Lock) {
	slices.SortFunc(locks, func(a, b Lock) int {
		return cmp.Or(
			cmp.Compare(b.AverageWaiters(), a.AverageWaiters()),
			cmp.Compare(len(b.Waiters), len(a.Waiters)),
			cmp.Compare(b.Acquisitions, a.Acquisitions),
			cmp.Compare(a.Key, b.Key),
			cmp.Compare(a.DB, b.DB),
		)
	})
}

func sortFindings(all []trace.Finding) {
	ids := FindingIDs()
	slices.SortStableFunc(all, func(a, b trace.Finding) int {
		return cmp.Or(
			cmp.Compare(slices.Index(ids, a.ID), slices.Index(ids, b.ID)),
			cmp.Compare(b.Confidence, a.Confidence),
			cmp.Compare(b.Count, a.Count),
		)
	})
}

// groupLookup returns the statistics of a key's group, for one report. The log computes a median for each
// request, and hundreds of keys may share a group.
func groupLookup(log *inspect.HoldLog) func(key string) *inspect.Group {
	groups := make(map[string]*inspect.Group)
	return func(key string) *inspect.Group {
		pattern := dialect.GroupOf(key)
		if _, known := groups[pattern]; !known {
			groups[pattern] = log.Group(key)
		}
		return groups[pattern]
	}
}

// adopt returns a server's finding with times by this process's clock, and as certain as it is for the
// whole deployment.
func (s *Session) adopt(srv *server, f trace.Finding) trace.Finding {
	f.Last = f.Last.Add(-srv.offset)
	f.Evidence = slices.Clone(f.Evidence)
	for i := range f.Evidence {
		f.Evidence[i].At = f.Evidence[i].At.Add(-srv.offset)
	}
	if len(s.nodes) > 1 && f.Severity == string(inspect.High) { // the other nodes may have kept the quorum
		f.Confidence = min(f.Confidence, trace.Likely)
	}
	return f
}

// newIncidents returns those that a server's replay has found or changed since the last call.
func (s *Session) newIncidents(srv *server) []trace.Incident {
	srv.incidents.Collect(srv.replay)
	changed := srv.incidents.Read()
	for i := range changed {
		in := &changed[i]
		in.Finding = s.adopt(srv, in.Finding)
		in.Hold.Start = in.Hold.Start.Add(-srv.offset)
		in.Hold.End = in.Hold.End.Add(-srv.offset)
	}
	return changed
}

// resultOf drops the errors of a server whose locks have moved, once the other servers have a result of their own.
func (s *Session) resultOf(srv *server) Server {
	result := srv.Server
	result.continuous = srv.isContinuous()
	if !srv.unneeded {
		return result
	}
	for _, other := range s.servers {
		if !other.unneeded && other.Samples == 0 && other.Err == nil {
			return result
		}
	}
	result.Replaced = true
	result.Err = nil
	result.ClientsErr = nil
	return result
}

// addCommands joins the counts of servers that were traced in turn, and sorts them as [trace.Replay.Commands] does.
func addCommands(all, more []trace.CommandCount) []trace.CommandCount {
	for _, c := range more {
		i := slices.IndexFunc(all, func(known trace.CommandCount) bool { return known.Command == c.Command })
		if i < 0 {
			all = append(all, c)
			continue
		}
		all[i].Count += c.Count
		all[i].Entry = cmp.Or(all[i].Entry, c.Entry)
	}
	slices.SortStableFunc(all, func(a, b trace.CommandCount) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Name, b.Name))
	})
	return all
}

func (s *Session) report() Report {
	r := Report{Began: s.began, At: store.Now(), Truncated: s.truncated}
	for _, addr := range slices.Sorted(maps.Keys(s.servers)) {
		srv := s.servers[addr]
		r.Servers = append(r.Servers, s.resultOf(srv))
		r.RetriedIn = append(r.RetriedIn, srv.replay.RetriedDatabases()...)
		r.Commands = addCommands(r.Commands, srv.replay.Commands(srv.dlockConnections()))
		findings, more := srv.replay.Findings()
		r.Truncated = r.Truncated || srv.stats.Truncated
		r.MoreFindings = r.MoreFindings || more
		for _, f := range findings {
			r.Findings = joinFinding(r.Findings, s.adopt(srv, f)) // each voter sees the same incident
		}
		s.Polled.updateTraced(addr, s.newIncidents(srv))
	}
	sortFindings(r.Findings)

	groupOf := groupLookup(s.Polled.log)
	for key, f := range s.locks { // the history includes a sample after which the lock could not be read
		f.last.Holds = s.Polled.log.History(key)
		f.last.takenOver = s.Polled.log.LastTakeover(key)
		f.last.Group = groupOf(key)
		r.Locks = append(r.Locks, f.last)
	}
	s.addReach(&r)
	sortLocks(r.Locks)
	return r
}
