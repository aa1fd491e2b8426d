package who

import (
	"context"
	"errors"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/store"
)

const (
	// quietTime is how long the traced node must get no lock command before the trace looks for them on others.
	quietTime = 10 * time.Second
	// The trace stays on a node for at least turnTime, or for glanceTime if that is not to show the absence of commands.
	turnTime, glanceTime = 3 * time.Second, 2 * time.Second
	// revisitPause divides no minute, so that the visits meet a cron job in the end.
	revisitPause = 67 * time.Second
)

// tour takes the trace of a Redlock to the other nodes in turn, and back. Each move leaves a gap, and clients have other
// ports on each node, so it visits only a node whose samples could answer a question. Its times are by this process's clock.
type tour struct {
	isOn bool
	// checksAll is [Request.AllNodes].
	checksAll bool
	// keys are the only ones that count, if there are any.
	keys  []string
	began time.Time

	// home is the node that is traced between visits. next is where the trace goes once its last sample has ended,
	// or at if it stays.
	home, at, next int
	isVisiting     bool
	// tracedBefore is the sampled time of the present node before this turn.
	tracedBefore time.Duration
	visited      []time.Time // by node
	// lastUse is the last lock command at home.
	lastUse time.Time

	// These are as of the last report; see the methods of [comparison].
	unproven, usedByOthers nodeSet
	awaitsCensus           bool
}

func (t *tour) counts(key string) bool     { return len(t.keys) == 0 || slices.Contains(t.keys, key) }
func (t *tour) isQuiet(now time.Time) bool { return now.Sub(t.lastUse) > quietTime }

func (t *tour) updateEvidence(c *comparison) {
	t.unproven = c.unproven(t.keys)
	t.usedByOthers = c.usedByOthers(t.home, store.Now())
	t.awaitsCensus = false
	for _, r := range c.routes {
		t.awaitsCensus = t.awaitsCensus || c.isUndecided(r)
	}
}

// beginTour prepares a request, whose first node has been chosen.
func (s *Session) beginTour(ctx context.Context, r Request) {
	s.tour = tour{}
	if len(s.nodes) < 2 || len(s.nodes) > maxVoters || r.selectsNoLock {
		return
	}
	s.tour = tour{isOn: true, checksAll: r.AllNodes, began: store.Now(), visited: make([]time.Time, len(s.nodes))}
	if r.Counted != "" {
		s.tour.keys = r.Keys
	}
	s.tokens.reset(s.nodes, r)
	s.settleAt(s.voters.sampled)
	s.census = census{}
	s.census.startIfDue(ctx, s.monitors, s.downNodes(), s.tokens)
}

// settleAt makes a node the home of the trace.
func (s *Session) settleAt(voter int) {
	s.tour.home = voter
	s.arriveAt(voter)
}

func (s *Session) arriveAt(voter int) {
	t := &s.tour
	if s.voters.sampled != voter {
		s.voters.moveTo(voter)
	}
	t.at = voter
	t.next = voter
	t.isVisiting = t.isOn && voter != t.home
	if t.isOn {
		t.tracedBefore = s.tokens.nodes[voter].tracedFor
		t.visited[voter] = store.Now()
	}
	for _, srv := range s.servers {
		srv.isLeaving = false
	}
}

// leaveFailedNode ends a visit. Otherwise any other node will do, since clients send to all. After the last, the trace
// waits for a failover.
func (s *Session) leaveFailedNode() {
	s.voters.failed = false
	if s.tour.isVisiting {
		s.arriveAt(s.tour.home)
		return
	}
	s.voters.moveTo((s.voters.sampled + 1) % len(s.nodes))
	s.settleAt(s.voters.sampled)
}

// steer follows each evaluation, and decides which node is sampled next.
func (s *Session) steer(ctx context.Context, r Request) {
	t := &s.tour
	if !t.isOn {
		return
	}
	s.census.startIfDue(ctx, s.monitors, s.downNodes(), s.tokens)
	if s.voters.sampled != t.at { // see [voters.followClients]
		s.settleAt(s.voters.sampled)
	}
	srv := s.tracedServer()
	if srv == nil {
		return
	}
	s.followUse(srv)
	if t.next == t.at {
		t.next = s.chooseNext(r, srv)
	}
	if t.next == t.at {
		return
	}
	srv.isLeaving = true
	if srv.stream != nil {
		srv.stream.settings.Store(srv.streamSettings(r))
		return
	}
	s.arriveAt(t.next)
}

// tracedServer is nil until the present node was sampled.
func (s *Session) tracedServer() *server {
	for _, srv := range s.servers {
		if srv.voter == s.voters.sampled && srv.tokens != nil && srv.Samples > 0 && !srv.unneeded {
			return srv
		}
	}
	return nil
}

// followUse keeps the trace on a visited node that gets lock commands while its home gets none.
func (s *Session) followUse(srv *server) {
	t := &s.tour
	used := t.lastUse
	for key, l := range srv.replayed {
		at := l.Last.Add(-srv.offset)
		if t.counts(key) && !l.Last.IsZero() && at.After(used) {
			used = at
		}
	}
	switch {
	case !t.isVisiting:
		t.lastUse = used
	case t.isQuiet(t.visited[t.at]) && used.After(t.visited[t.at]):
		t.lastUse = used
		s.settleAt(t.at)
	}
}

// chooseNext returns the present node until its turn is over.
func (s *Session) chooseNext(r Request, srv *server) int {
	t := &s.tour
	now := store.Now()
	wanted := s.allowedOf(s.wantedNodes(r, now))
	tracedFor := s.tokens.nodes[t.at].tracedFor - t.tracedBefore
	if srv.stream != nil { // the running sample is finished first
		tracedFor += sampleTime
	}
	if tracedFor+lateTimer < t.shortestTurn(r, wanted, now) && !srv.waitsForBudget() {
		return t.at
	}
	for i := range s.nodes {
		if wanted.has(i) && i != t.home && now.Sub(t.visited[i]) > revisitPause {
			return i
		}
	}
	return t.home
}

func (t *tour) shortestTurn(r Request, wanted nodeSet, now time.Time) time.Duration {
	isQuiet := t.isQuiet(now)
	seeksClients := isQuiet && (t.isVisiting || wanted&t.usedByOthers != 0)
	isAnswered := t.isVisiting && !wanted.has(t.at)
	switch {
	case !r.Persistent: // the user is waiting for a short run
		return sampleTime
	case seeksClients, isAnswered:
		return glanceTime
	}
	return turnTime
}

// wantedNodes returns those that are worth a visit.
func (s *Session) wantedNodes(r Request, now time.Time) (wanted nodeSet) {
	t := &s.tour
	isQuiet := t.isQuiet(now)
	if r.Persistent && !r.KeepsNode {
		wanted = t.unproven
	}
	if isQuiet || t.checksAll {
		wanted |= t.usedByOthers
	}

	unsuited := s.downNodes()
	anyStored := false
	for key, f := range s.locks {
		state := f.last.State
		if !t.counts(key) || state.State != inspect.Held {
			continue
		}
		anyStored = true
		waiters, _ := f.last.Waiting()
		if waiters > 0 { // their waits would have to be traced anew
			return 0
		}
		if len(f.last.Holders) == 0 { // only its nodes get the renewal that names the holder
			unsuited |= nodesWith(state, inspect.AnswerFree, inspect.AnswerOther)
		}
	}
	if isQuiet && !anyStored && r.Persistent { // CLIENT LIST misses a client that connects for each attempt
		wanted = ^nodeSet(0)
	}
	for _, srv := range s.servers {
		if !srv.Stall.To.IsZero() { // clients may write the same value to each node
			return 0
		}
		if isLasting(srv.Err) {
			unsuited |= only(srv.voter)
		}
	}
	return wanted &^ unsuited
}

// isLasting reports whether another attempt to sample would only add to the server's ACL log.
func isLasting(err error) bool {
	refusal, refused := errors.AsType[*Refusal](err)
	return refused && !refusal.Cause.YieldsToForce()
}

// isSearching reports whether a short run should go on: another node is to be sampled, or the next census may show that
// the traced attempts have no quorum. It does not wait for a node's budget, which can take 20 s.
func (s *Session) isSearching() bool {
	const censusWait = 5 * time.Second
	t := &s.tour
	if t.isVisiting {
		return true
	}
	srv := s.tracedServer()
	if srv == nil || srv.waitsForBudget() {
		return false
	}
	return t.next != t.at || t.awaitsCensus && store.Now().Sub(t.began) < censusWait
}

func (s *server) waitsForBudget() bool {
	if s.stream != nil { // it owns the budget
		return false
	}
	_, full := s.budget.affords(time.Now())
	return !full
}
