package who

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/store"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
	"dlock/lockcore/oneline"
)

const (
	// holderWait is how long [Session.Sample] waits for any holder. It covers the renewal
	// periods of most libraries. MaxPatience is the timeout for a holder whose renewal is due, and
	// covers the usual TTL of 30 s.
	holderWait, MaxPatience = 12 * time.Second, 32 * time.Second
	// maxLocks bounds the locks that are followed, and so those read after each sample.
	maxLocks = 500
	// While the budget refills, the TTLs of up to maxTargets locks are read each pollInterval, to
	// start a sample of targetedTime just before a renewal.
	maxTargets, pollInterval = 20, 100 * time.Millisecond
	targetedTime             = 500 * time.Millisecond
)

// Reader reads locks by their keys, as an inspector does.
type Reader interface {
	Get(ctx context.Context, keys ...string) (inspect.Snapshot, error)
}

// Request selects the locks to sample.
type Request struct {
	// Keys are reported even if no sampled command uses them. Put the most important first.
	Keys []string
	// Globs adds the sampled locks with matching keys, such as those too short for a
	// scan to find. Any adds those whose keys have a word such as lock or mutex.
	Globs []string
	Any   bool
	// Retried adds the keys on which clients keep trying SET NX, even if they are classified as data:
	// those under Globs, or with Any all. Keys that match a glob of Data are never added.
	Retried bool
	Data    []string
	// Wanted adds to those the keys that are [trace.Lock.Wanted], as possible locks.
	Wanted bool
	// Counted is a key whose commands are counted for [Report.Commands], or "". Only a session's first
	// request can set it.
	Counted string
	// AllNodes checks which nodes of a Redlock the clients reach, for [Report.Reach].
	AllNodes bool
	// KeepsNode keeps the trace on a node that gets lock commands, although others could show whether the clients
	// have a quorum. A move leaves a gap, and a holder that acquires in it is never named.
	KeepsNode bool
	// Force samples a server that is refused as [Risky] or [Unguarded].
	Force bool
	// Budget raises the bytes per second that each server may send, on average.
	Budget int64
	// Persistent is for sampling beside a Watch. Not even the first sample is followed by a gap, and a
	// [Risky] server is paused. [Session.Follow] fails only if the servers can never be sampled.
	Persistent bool
	// Abandoned, if not nil, is called once the context has ended. If it returns true, the last samples are not evaluated,
	// which takes seconds on a slow link.
	Abandoned func() bool

	// selectsNoLock says that no node can show a lock command, so the others of a Redlock are not searched for one.
	selectsNoLock bool
}

// Session samples one deployment. It keeps each server's byte budget, and which address
// uses which token hash while that hold or wait lasts. It is not safe for concurrent use.
type Session struct {
	// Polled takes the snapshots of a Watch that runs beside the session, if one does.
	Polled Polled
	// Harmed may be replaced before the first sample, so that the sessions of a server's databases share it.
	Harmed *Harmed
	// Recent has the output of the latest samples while a request runs.
	Recent Recent
	// OnSample may be set before the first sample, and gets the output of each. It is called concurrently.
	OnSample func(output string)

	nodes  []*node.Node
	reader Reader

	servers map[string]*server // by address
	// serverOf finds a key's server as of the last round.
	serverOf func(key string) *server
	voters   voters
	// On a Redlock, the samples, the reads and the census add to tokens, from which tour chooses the next node.
	tokens *tokenLog
	census census
	tour   tour
	// monitors keeps the trace on the nodes that already run MONITOR. For the sake of the joined ones it has left out
	// the skipped ones.
	monitors        *monitors
	joined, skipped nodeSet

	locks map[string]*followed
	// follows and requested are the key filters of the present request.
	follows, requested func(key string) bool
	named              []string // its keys
	counted            string   // see [Request.Counted]
	// data has the keys that the inspector has classified as data.
	data      map[string]bool
	began     time.Time
	truncated bool
}

// followed is a lock with the server on which it is sampled.
type followed struct {
	server   *server
	replayed trace.Lock
	// requested says that some request has selected the key, so that not only its use makes it a lock.
	requested bool
	// countsFrom is the server's sampled time when the counts began.
	countsFrom time.Duration
	elsewhere  map[*server]counts // from the nodes of a Redlock on which it was sampled before
	tallies    map[string]tally   // by host
	renewals   renewals
	last       Lock
	acquirer   Holder    // from [Session.findAcquirers], or zero
	read       time.Time // when last.State was read
	expiry     time.Time // as of the last sample, by the server's clock
	stored     []string  // hashes of the tokens, as last read
	// since is when the stored tokens were first read, and firstExpiry their expiry then.
	since       time.Time
	firstExpiry inspect.Expiry
}

// NewSession makes a session for nodes that reader inspects. Both add their observations to log. It does no I/O.
func NewSession(nodes []*node.Node, reader Reader, log *inspect.HoldLog) *Session {
	tokens := new(tokenLog)
	return &Session{
		Polled:   Polled{log: log, tokens: tokens},
		tokens:   tokens,
		monitors: newMonitors(nodes),
		Harmed:   new(Harmed),
		nodes:    nodes,
		reader:   reader,
		servers:  make(map[string]*server),
		locks:    make(map[string]*followed),
		data:     make(map[string]bool),
	}
}

// Sample samples for a second, and continues for up to [MaxPatience] while a holder that may still
// renew has no address, or waiters may be blocked or retry. Otherwise it is like [Session.Follow].
func (s *Session) Sample(ctx context.Context, r Request, progress func(Report)) (Report, error) {
	ctx, cancel := context.WithTimeout(ctx, MaxPatience)
	defer cancel()
	began := time.Now()
	// A server that is waiting for its budget yields no sample, so the end needs a timer.
	limit := time.AfterFunc(holderWait, cancel)
	defer limit.Stop()
	return s.run(ctx, r, progress, func(latest Report) bool {
		keys := s.unnamed(r)
		if slices.ContainsFunc(keys, func(key string) bool { return s.locks[key].renewalExpected(began) }) {
			limit.Stop()
		} else {
			limit.Reset(holderWait - time.Since(began))
		}
		// INFO's rate, which limits the first sample, may be that of a burst that has ended.
		isThrottled := func(srv Server) bool { return srv.Throttled }
		tooShort := time.Since(began) < sampleTime && !slices.ContainsFunc(latest.Servers, isThrottled)
		return !tooShort && len(keys) == 0 && !s.waitersExpected(began) && !s.isSearching()
	})
}

// Follow samples within the budget until ctx ends, which is no error. progress, if not nil, gets a report
// after each attempt. An error, which may wrap a [*Refusal], means that no server could be sampled.
func (s *Session) Follow(ctx context.Context, r Request, progress func(Report)) (Report, error) {
	return s.run(ctx, r, progress, func(Report) bool { return false })
}

// ResetCounts makes each lock's counts and their duration start again with its next sample.
// Known holders and waiters are kept, since a holder may send no further command.
func (s *Session) ResetCounts() {
	for _, srv := range s.servers {
		srv.replay.ResetCounts()
	}
	for _, f := range s.locks {
		f.countsFrom = f.server.TracedFor
		f.elsewhere = nil
		f.tallies = nil
	}
}

func (s *Session) run(ctx context.Context, r Request, progress func(Report), enough func(Report) bool) (Report, error) {
	s.began = cmp.Or(s.began, store.Now())
	s.counted = cmp.Or(s.counted, r.Counted)
	defer s.Recent.clear()
	defer s.monitors.running.Wait()
	defer s.disconnectAllExcept(nil)
	defer s.census.wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if progress == nil {
		progress = func(Report) {}
	}
	if len(r.Keys) > maxLocks {
		r.Keys = r.Keys[:maxLocks]
		s.truncated = true
	}
	for _, srv := range s.servers {
		srv.sampledBefore = srv.TracedFor
	}
	s.chooseVoter(ctx, s.Polled.addKeys(r))
	s.beginTour(ctx, r)

	report := s.report()
	sampled := false
	for failures := 0; ctx.Err() == nil; {
		s.joinMonitor()
		targeted := s.Polled.addKeys(r)
		targeted.Force = r.Force && !s.tour.isVisiting // the user has forced the trace of one node
		s.sampleTargets(targeted)
		evaluated, err := s.round(ctx, targeted)
		if s.voters.failed {
			s.leaveFailedNode()
		}
		s.checkForHarm(ctx, r)
		failing := report.Err
		report = s.report()
		if evaluated {
			s.steer(ctx, r)
			sampled = true
			failures = 0
			progress(report)
			if enough(report) {
				stop()
			}
			continue
		}

		report.Err = failing
		if err == nil || ctx.Err() != nil {
			continue
		}
		failures++
		if failures%len(s.nodes) != 0 {
			continue
		}
		refusal, refused := errors.AsType[*Refusal](err)
		givesUp := refused || !sampled
		if r.Persistent {
			givesUp = refused && !refusal.Cause.YieldsToForce() && !report.Sampled()
		}
		report.Err = s.explainJoined(err)
		if givesUp {
			return report, report.Err
		}
		progress(report)
		_ = sleep(ctx, sampleTime)
	}
	if s.evaluateRest(ctx, s.Polled.addKeys(r)) {
		report = s.report()
	}
	return report, nil
}

// evaluateRest takes the samples that ran during the last evaluation, after ctx has ended. On a slow link they
// cover seconds.
func (s *Session) evaluateRest(ctx context.Context, r Request) (evaluated bool) {
	var sampled []*server
	for _, srv := range s.servers {
		if srv.next == nil {
			continue
		}
		s.prepareReplay(srv)
		srv.began, _ = srv.takeSample(ctx, r, sampleTime)
		if !srv.began.IsZero() {
			sampled = append(sampled, srv)
		}
	}
	return len(sampled) > 0 && s.evaluateInTime(ctx, r, sampled) == nil
}

// evaluateInTime has a time limit of its own, so that a sample that ctx has cut short is still evaluated.
func (s *Session) evaluateInTime(ctx context.Context, r Request, sampled []*server) error {
	n := s.nodes[s.voters.sampled]
	evaluating, cancel := context.WithTimeout(context.WithoutCancel(ctx), 4*n.Timeout()+n.DialTimeout())
	defer cancel()
	stop := context.AfterFunc(ctx, func() {
		if r.Abandoned != nil && r.Abandoned() {
			cancel()
		}
	})
	defer stop()
	return s.evaluate(evaluating, r, sampled, s.serverOf)
}

func (s *Session) disconnectAllExcept(needed []*server) {
	for _, srv := range s.servers {
		if !slices.Contains(needed, srv) {
			srv.disconnect()
		}
	}
}

func (s *Session) sampleTargets(r Request) {
	s.follows = r.follows()
	s.requested = r.filter()
	s.named = r.Keys
}

// serversOf returns the servers to sample of one node, and which of them has a key.
func (s *Session) serversOf(
	ctx context.Context, voter int, r Request,
) (all []*server, of func(key string) *server, err error) {
	n := s.nodes[voter]
	if len(s.nodes) == 1 {
		if n, err = n.AsCluster(ctx); err != nil {
			return nil, nil, fmt.Errorf("cannot sample %s: %s", n.Addr(), node.Explain(err))
		}
	}
	primaries, err := n.Primaries(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %s", n.Addr(), node.Explain(err))
	}

	owner := func(key string) string {
		slot := node.Slot(key)
		for _, p := range primaries {
			hasSlot := func(r node.SlotRange) bool { return r.From <= slot && slot <= r.To }
			if n.Topology() != node.Cluster || slices.ContainsFunc(p.Slots, hasSlot) {
				return p.Addr
			}
		}
		return ""
	}
	// Clients follow a key that has left a migrating slot's owner.
	holder := func(key string) string {
		addr := owner(key)
		srv := s.servers[addr]
		isDestination := func(p node.Primary) bool { return p.Addr == srv.moved[key] }
		if srv != nil && slices.ContainsFunc(primaries, isDestination) {
			return srv.moved[key]
		}
		return addr
	}

	byAddr := make(map[string]*server)
	for _, p := range primaries {
		hasKey := func(key string) bool { return holder(key) == p.Addr }
		if !r.Any && len(r.Globs) == 0 && !slices.ContainsFunc(r.Keys, hasKey) {
			continue
		}
		one := n
		name := n.Name()
		if n.Topology() != node.Single {
			if one, err = n.Server(p.Addr); err != nil {
				return nil, nil, err
			}
		}
		if n.Topology() == node.Cluster {
			name = p.Addr
		}

		if s.servers[p.Addr] == nil {
			s.servers[p.Addr] = s.newServer(name, p.Addr, n.DB())
		}
		srv := s.servers[p.Addr]
		srv.Shard = n.Topology() == node.Cluster
		if srv.Shard && len(p.Slots) > 0 {
			srv.FirstSlot = p.Slots[0].From
		}
		srv.node = one
		srv.voter = voter
		srv.voterAddr = s.nodes[voter].Addr()
		srv.tokens = nil
		if s.tour.isOn && !srv.Shard {
			srv.tokens = s.tokens
		}
		if srv.stream == nil {
			srv.budget.raised = float64(r.Budget)
		}
		srv.imported = make(map[string]bool)
		if srv.Samples == 0 {
			srv.active = slices.DeleteFunc(slices.Clone(r.Keys), func(key string) bool { return holder(key) != p.Addr })
		}
		all = append(all, srv)
		byAddr[p.Addr] = srv
	}
	if len(all) == 0 {
		return nil, nil, errors.New("no server has the keys to sample")
	}

	// The locks of a slot without a primary are on no other server.
	allAssigned := n.Topology() != node.Cluster || coverAllSlots(primaries)
	for addr, srv := range s.servers {
		if srv.voter == voter {
			srv.unneeded = byAddr[addr] == nil && (allAssigned || srv.unneeded)
		}
	}

	of = func(key string) *server { return byAddr[holder(key)] }
	for _, from := range s.servers {
		for key := range from.moved {
			if to := of(key); to == nil || owner(key) != from.Addr {
				delete(from.moved, key)
			} else {
				to.imported[key] = true
			}
		}
	}
	return all, of, nil
}

func coverAllSlots(primaries []node.Primary) bool {
	slots := 0
	for _, p := range primaries {
		for _, r := range p.Slots {
			slots += r.To - r.From + 1
		}
	}
	return slots == node.SlotCount
}

func (s *Session) newServer(name, addr string, db int) *server {
	wanted := func() []string { return slices.AppendSeq(slices.Clone(s.named), maps.Keys(s.locks)) }
	srv := &server{
		Server: Server{Name: name, Addr: addr},
		db:     db,
		wanted: wanted,
		moved:  make(map[string]string),
		replay: trace.New(trace.Config{
			Follow:       func(in int, key string) bool { return in == db && s.follows(key) },
			CountRetries: func(in int, key string) bool { return in != db && s.follows(key) },
			IsLock: func(key string) bool {
				return s.locks[key] != nil && s.locks[key].requested || s.requested(key) && !s.data[key]
			},
			MaxLocks: 10 * maxLocks,
			Holds:    s.Polled.log,
			Redlock:  len(s.nodes) > 1,
		}),
	}
	srv.harmed = s.Harmed
	srv.turn = turnOf(s.nodes)
	srv.monitors = s.monitors
	srv.polled = &s.Polled
	srv.recent = &s.Recent
	srv.onSample = s.OnSample
	if s.counted != "" {
		srv.replay.CountCommands(db, s.counted)
	}
	return srv
}

// round waits until a server's budget allows a sample, and samples all such servers.
func (s *Session) round(ctx context.Context, r Request) (evaluated bool, err error) {
	servers, serverOf, err := s.serversOf(ctx, s.voters.sampled, r)
	s.voters.failed = err != nil
	if err != nil {
		s.monitors.refresh(ctx, s.downNodes()) // or a monitor that this node once had would keep the trace here
		return false, err
	}
	s.serverOf = serverOf
	s.disconnectAllExcept(servers)

	lengths := s.schedule(ctx, r, servers, serverOf)
	var running sync.WaitGroup
	for srv, d := range lengths {
		if down := s.Polled.unreachable(srv.Addr); down != nil && srv.next == nil {
			// The other shards or voters would not be sampled until its timeout.
			srv.began = time.Time{}
			srv.Err = down
			continue
		}
		srv.downVoters = s.downNodes()
		srv.confirmExpiries(&s.Polled)
		s.prepareReplay(srv)
		running.Go(func() {
			var err error
			if srv.began, err = srv.takeSample(ctx, r, d); ctx.Err() == nil {
				srv.Err = err
			}
		})
	}
	running.Wait()

	due := slices.DeleteFunc(slices.Clone(servers), func(srv *server) bool { return lengths[srv] == 0 })
	for _, srv := range due {
		s.voters.failed = srv.Err != nil
		if srv.Err != nil {
			err = oneline.Join(err, fmt.Errorf("cannot sample %s: %w", srv.Addr, srv.Err))
		}
	}
	sampled := slices.DeleteFunc(due, func(srv *server) bool { return srv.began.IsZero() })
	if len(sampled) == 0 && len(lengths) < len(servers) { // the others are waiting for their budget
		return false, sleep(ctx, sampleTime)
	}
	if len(sampled) == 0 {
		return false, err
	}

	if readErr := s.evaluateInTime(ctx, r, sampled); readErr != nil {
		return false, cmp.Or(err, fmt.Errorf("cannot read the locks after the sample: %w", readErr))
	}
	return true, nil
}

// schedule waits for the budget and returns how long to sample which server. A server too
// busy for continuous samples gets a short one when an unnamed holder is about to renew.
func (s *Session) schedule(
	ctx context.Context, r Request, servers []*server, serverOf func(string) *server,
) map[*server]time.Duration {
	lengths := make(map[*server]time.Duration)
	for {
		for _, srv := range servers {
			srv.reserve = s.Polled.keep(store.Now(), func(key string) bool { return serverOf(key) == srv })
			if srv.stream != nil { // it applies the budget itself
				lengths[srv] = sampleTime
				continue
			}
			d, full := srv.budget.affords(time.Now())
			full = full && srv.budget.spares(srv.reserve, time.Now())
			switch {
			case full:
				lengths[srv] = max(d, shortestSample)
			case s.renewalDue(ctx, r, srv, min(d, targetedTime)) && d >= shortestSample:
				lengths[srv] = min(d, targetedTime)
			default:
				s.observeGap(ctx, srv)
			}
			srv.Throttled = srv.Throttled || !full
		}
		if len(lengths) > 0 || sleep(ctx, pollInterval) != nil {
			return lengths
		}
	}
}

func (s *Session) renewalDue(ctx context.Context, r Request, srv *server, d time.Duration) (due bool) {
	keys := slices.DeleteFunc(s.unnamed(r), func(key string) bool { return s.locks[key].server != srv })
	for key, reading := range srv.expiries(ctx, keys[:min(len(keys), maxTargets)]) {
		if next := &s.locks[key].renewals; reading.TTL > 0 {
			next.observe(expiryOf(reading), reading.To)
			due = due || next.due(reading.To, d)
		}
	}
	return due
}

// unnamed lists the requested locks whose holder a renewal could still identify, by number of waiters.
func (s *Session) unnamed(r Request) (keys []string) {
	requested := r.filter()
	for key, f := range s.locks {
		holderRenews := !f.last.State.Expiry.Never && !f.last.State.Habits.Enqueued
		lacksName := len(f.last.Holders) < len(f.stored)
		if !holderRenews || !lacksName {
			continue
		}
		if r.Retried || requested(key) {
			keys = append(keys, key)
		}
	}
	slices.SortFunc(keys, func(a, b string) int {
		return cmp.Or(cmp.Compare(len(s.locks[b].last.Waiters), len(s.locks[a].last.Waiters)), cmp.Compare(a, b))
	})
	return keys
}

// waitersExpected reports whether more samples could show waiters: some may be blocked, or none is
// known yet and further attempts could show one.
func (s *Session) waitersExpected(began time.Time) bool {
	locks := slices.Collect(maps.Values(s.locks))
	known := slices.ContainsFunc(locks, func(f *followed) bool { return len(f.last.Waiters) > 0 })
	retrying := slices.ContainsFunc(slices.Collect(maps.Values(s.servers)), func(srv *server) bool {
		return srv.stats.Candidates > 0
	})
	return retrying && !known || slices.ContainsFunc(locks, func(f *followed) bool { return f.sleepersExpected(began) })
}

// filter selects the keys that are locks by their names. The glob * does not make all keys locks.
func (r Request) filter() func(key string) bool {
	named := make(map[string]bool, len(r.Keys))
	for _, key := range r.Keys {
		named[key] = true
	}
	globs := slices.DeleteFunc(slices.Clone(r.Globs), func(glob string) bool { return glob == "*" })
	anywhere := r.Any || len(globs) < len(r.Globs)
	return func(key string) bool {
		if named[key] {
			return true
		}
		isSelected := dialect.MatchesAny(globs, key) || anywhere && dialect.SaysLock(key)
		if !isSelected || dialect.MatchesData(r.Data, key) {
			return false
		}
		_, companion := dialect.LockOf(key)
		return !companion
	}
}

// follows adds the keys whose use may show that they are locks.
func (r Request) follows() func(key string) bool {
	requested := r.filter()
	return func(key string) bool {
		searched := r.Retried && (r.Any || dialect.MatchesAny(r.Globs, key))
		return searched && !dialect.MatchesData(r.Data, key) || requested(key)
	}
}
