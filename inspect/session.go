package inspect

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

const (
	// confirmRounds is how often keys on which the nodes newly disagree are
	// asked for once more before the disagreement is believed, and
	// confirmKeys how many of them. Nodes are not asked at the very same
	// instant, and a lock that changes hands between two of the questions
	// would otherwise look split. One that changes hands all the time is asked
	// for up to confirmMost times where somebody waits for a single look, as long
	// as the nodes disagree in another way each time.
	confirmRounds = 2
	confirmMost   = 20
	confirmKeys   = 1000
	// grace is added to a node's timeout when a round waits for it, so that
	// its answer is in the round that it belongs to, and so is the failure of a
	// node that never answered.
	grace = 50 * time.Millisecond
	// refreshMost is how many values are read again at once because a person
	// wants to be sure; of more locks it is those on top.
	refreshMost = 4000

	firstBackoff = time.Second
	// maxBackoff is short: somebody waits for the node to be back, and one question
	// is nothing to a server.
	maxBackoff = 5 * time.Second
)

// session is what one Look, Get or Watch knows. Its methods are called by one
// goroutine, which hands jobs to others and takes in their reports; mu guards
// what a Get may read and correct beside a running Watch. When its context ends
// it is left as it is: a job that is still out then finds room for its report,
// touches nothing that anybody else writes, and ends within its node's timeout
// or when the node is closed.
type session struct {
	inspector *Inspector
	layout    *layout
	members   []*member // one per probe of the layout, in its order
	nobody    []*member // stands for the server of keys that none serves
	launched  int       // members so far
	reports   chan report
	passes    bool             // names are looked for
	plain     bool             // see job.plain; the locks are in no order then
	most      int              // keys that are known at a time
	aside     func([]sighting) // takes companions that were found, instead of fold

	mu      sync.Mutex // guards known, folds and tracker
	known   map[string]*knownKey
	overrun bool // names were left out for want of room
	tracker *tracker
	folds   folds
	shown   []*Lock // of the last snapshot
	// news are the keys of which something is new since then. Only where rows
	// are kept is it complete.
	news     []*knownKey
	rows     rows
	looks    uint32
	turns    uint32     // how often keys were picked whose turn it was
	repeated []repeated // answers that told nothing new since the last snapshot
	told     Ballots    // see replies

	rotation  rotation
	lingering []*knownKey // see retire; the newest last
	order     []*knownKey // of a Stream's keys, as they were found
	room      keyRoom

	notices map[*probe]*notices // of the servers that tell what was written
	wake    chan struct{}       // something was
}

// member is one node in a session.
type member struct {
	id    int // no other of the session has or had it
	at    int // its number among the session's members
	probe *probe
	inbox map[*knownKey]sample // what a Get has read beside this session
	room  []asked              // of the last job, for the next one
	// master is the name of the member that this one is a replica of, "" if it is
	// none or votes beside nobody.
	master string
	fresh  bool // the next round reads values in any case
	pace   pace
	owed   []*knownKey // whose turn came while the node was busy
	// behind is set from when there were too many of those, or the node was away,
	// until it was asked about everything; owed is then what is left of that.
	behind bool
	// back is when a node that is behind was first asked after it was away: what
	// it told before does not count any longer. Zero if all does.
	back     time.Time
	launched time.Time // the last job
	scan     scanState // the job's while the node is busy
	scanned  scanned
	status   NodeStatus
	busy     bool
	failures int    // in a row
	run      string // the run of the server that last told of itself
	// lost is how long the locks had left that the run before had; not known before
	// there was another one.
	lost Maybe[time.Duration]
	// before is how long locks live that the server may have had before it was started,
	// as of when it last told of itself.
	before struct {
		told    time.Time
		longest time.Duration
	}
	refusal string // the word of a server that is there and does not serve at present
	// eager is set when a refresh was wanted while the node was busy: if
	// that question fails, the next one does not wait.
	eager bool
	// moved tells of the server whose place this one took, and was what that
	// was at the end; "" if it took none.
	moved string
	was   NodeState
}

// scanned is how far a node's scan was when it last reported.
type scanned struct {
	names, passes int
	cut           bool
	began         time.Time     // of the last pass that was not cut
	every         time.Duration // how far apart passes are
	over          bool          // the last lot of a feed is there
}

func newSession(i *Inspector) *session {
	s := &session{
		inspector: i,
		reports:   make(chan report),
		known:     make(map[string]*knownKey),
		tracker:   newTracker(i.config.rules(i.quorum)),
		folds:     newFolds(),
		notices:   make(map[*probe]*notices),
		looks:     1,
		most:      i.config.MaxKeys,
	}
	s.nobody = []*member{{status: NodeStatus{Name: "no server", State: NodeDown, Since: i.now(), Error: "no server of the cluster serves the slot of this key"}}}
	s.adopt(i.deployment.present())
	return s
}

// answers reports whether what the node last told is its word at present.
func (m *member) answers() bool {
	switch m.status.State {
	case NodeUp, NodeReplica:
		return true
	case NodeDenied:
		// It may refuse to list names and still answer about keys.
		return m.failures == 0
	default:
		return false
	}
}

// launch starts a job on a node that is not busy.
func (s *session) launch(ctx context.Context, m *member, j job) {
	if m.busy {
		return
	}
	m.busy, m.launched = true, s.inspector.now()
	j.answered = m.failures == 0 && m.status.State != NodePending
	if m.failures > 0 {
		m.probe.forget()
		m.scan.abandon()
	}
	s.passes = s.passes || j.scan != nil
	j.mine = s.minds(m)
	j.turn, j.about = s.prepare(m, j.rest, &j), s.prepare(m, j.keys, &j)
	if j.scan != nil && s.aside == nil {
		j.recall = func(names []string) []asked { return s.recall(m, names) }
	}
	go func() {
		r := m.probe.look(ctx, j)
		r.member = m.id
		select {
		case s.reports <- r:
		case <-ctx.Done():
		}
	}()
}

// settle takes in reports until no node that is waited for is busy, or until
// the deadline fires, or ctx ends. Without a deadline it waits for all nodes.
func (s *session) settle(ctx context.Context, deadline <-chan time.Time) {
	for s.waiting(deadline != nil) {
		select {
		case r := <-s.reports:
			s.absorb(ctx, r)
		case <-deadline:
			return
		case <-ctx.Done():
			return
		}
	}
}

// waiting reports whether a round has to wait. With a deadline it does not
// wait for nodes that were down before: they would slow every round.
func (s *session) waiting(bounded bool) bool {
	for _, m := range s.members {
		if m.busy && !(bounded && m.failures > 0) {
			return true
		}
	}
	return false
}

// absorb takes in one report.
func (s *session) absorb(ctx context.Context, r report) {
	at := slices.IndexFunc(s.members, func(m *member) bool { return m.id == r.member })
	if at < 0 {
		return // it is no longer part of the deployment
	}
	m := s.members[at]
	m.busy = false
	if r.scanned != nil {
		m.scanned, s.plain = *r.scanned, s.plain && r.plain
	}
	if r.err != nil {
		if ctx.Err() == nil {
			s.failed(m, r.err)
			s.askOthers(r.others)
		}
		return
	}
	now := s.inspector.now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rerun(m, m.probe.known(), now)
	if s.aside != nil {
		s.aside(r.sights)
	} else {
		s.fold(r.sights, now)
	}
	if !r.extra {
		m.pace.learn(r.keys, r.rest)
	}
	for n := range r.asked {
		s.answered(m, &r.asked[n])
	}
	for n := range r.turn {
		s.answered(m, &r.turn[n])
	}
	if room := max(cap(r.turn), cap(r.asked)); room <= 4*everyLook {
		if m.room = r.turn[:0]; room > cap(m.room) {
			m.room = r.asked[:0]
		}
	}
	for _, key := range r.others {
		s.mark(s.admit(key))
	}
	s.correct(m)
	s.caughtUp(m)
	st := &m.status
	f := m.probe.known()
	m.failures, m.eager, m.refusal = 0, false, ""
	st.Role, st.Version, st.Eviction, st.Replicas, st.ReplicaLag = f.role, f.version, f.eviction, f.replicas, f.lag
	st.Partial = f.partial(s.inspector.topology)
	if f.cluster && !f.behind && !f.loading && !s.passes {
		st.Partial = "" // it says of each key whether it is its own
	}
	st.ClockOffset = Maybe[time.Duration]{}
	if f.clock.known {
		st.ClockOffset = Known(f.clock.offset())
	}
	st.RTT = r.cost.rtt
	if !r.extra {
		st.Commands, st.LookTime = r.cost.commands, r.cost.wire
	}
	st.SampledAt, st.NextTry, st.Denied = now, time.Time{}, m.probe.denied()
	refusal := ""
	if s.passes {
		refusal = m.probe.refusal("SCAN")
	}
	switch {
	case refusal != "":
		s.become(m, NodeDenied, refusal, now)
	case f.role == "replica":
		s.become(m, NodeReplica, "", now)
	default:
		s.become(m, NodeUp, "", now)
	}
}

// askOthers has those nodes that answer asked about keys that one has told of which
// does not any longer. Where there is none, or each key is on one server, nothing is
// known of them.
func (s *session) askOthers(keys []string) {
	if s.layout.owners != nil || !slices.ContainsFunc(s.members, (*member).answers) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range keys {
		s.mark(s.admit(key))
	}
}

// rerun takes in which run of its server a member is. One that was restarted between
// two looks was never seen to be silent, but has forgotten as much as one that was.
// What the member had is still known, as the run before told it.
func (s *session) rerun(m *member, f facts, now time.Time) {
	if f.runID == "" {
		return
	}
	if m.run != "" && m.run != f.runID {
		m.lost = Known(s.longestOn(m, now))
	}
	switch silent := m.failures > 0; {
	case m.run == "":
	case silent && m.run == f.runID:
		delete(s.tracker.absent, m.status.Name) // it ran on, and has forgotten nothing
	case !silent && m.run != f.runID:
		s.tracker.away(m.status.Name, f.replaced)
		s.tracker.add(Event{At: now, Kind: NodeWentUp, Node: m.status.Name, Text: "was away between two looks, and answers again" + afterRestart})
	}
	m.run = f.runID
}

// answered takes in what a member says about one key.
func (s *session) answered(m *member, a *asked) {
	k := a.from
	if k == nil || k.dropped {
		// It was dropped while the question was under way, or has ended. In a Stream
		// other nodes that have it still will not tell of it again.
		_, voters := s.voters(a.key)
		if s.known[a.key] == nil && s.passes && a.sample.presence == absent && (s.order == nil || len(voters) == 1) {
			return
		}
		if k = s.admit(a.key); k == nil {
			return
		}
	}
	at := s.place(m, k.key)
	if at < 0 {
		return // another server has the key now
	}
	before, _ := k.sample(at)
	one := k.share(a.sample, before)
	s.take(k, at, one)
	if one.got != before.got && one.got.usable() && one.got.recognised().divided() {
		// Where its other keys are not found nobody has them, or their server is
		// silent.
		for _, part := range dialect.Parts(k.key) {
			s.addPart(k.key, part)
		}
	}
	if !k.lingers(before, one) && !s.repeats(m, k, at, before, one) {
		s.mark(k)
	}
}

// share makes a sample use the reading that another node's sample of the key
// already has, if it is the same.
func (k *knownKey) share(one, before sample) sample {
	if one.got == nil || one.got == before.got {
		return one
	}
	for _, other := range k.samples {
		if other.got.equal(one.got) {
			one.got = other.got
			break
		}
	}
	return one
}

// failed records that a look at a node came to nothing.
func (s *session) failed(m *member, err error) {
	now := s.inspector.now()
	m.failures++
	m.scan.abandon()
	state := NodeDown
	m.refusal = ""
	var ne *nodeError
	if errors.As(err, &ne) {
		switch node.Classify(ne.err) {
		case node.NotServing:
			m.refusal = node.Explain(ne.err)
		case node.Unauthorized, node.Forbidden, node.Refused:
			state = NodeDenied
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	m.status.NextTry = now.Add(backoff(m.failures, rand.Float64()))
	if m.eager {
		m.status.NextTry = now
	}
	s.inspector.deployment.doubt()
	m.eager = false
	m.status.RTT = Maybe[time.Duration]{}
	s.become(m, state, err.Error(), now)
}

// become sets a node's state and leaves the event for the next snapshot. The
// first state of a node is not an event.
func (s *session) become(m *member, state NodeState, why string, now time.Time) {
	old, since := m.status.State, m.status.Since
	m.status.Error = why
	if state == old {
		return
	}
	m.status.State, m.status.Since = state, now
	if old == NodePending {
		if m.moved == "" {
			return
		}
		old = m.was // it took another one's place
	}
	up := func(x NodeState) bool { return NodeStatus{State: x}.Up() }
	switch {
	case up(state) && m.moved != "":
		s.tracker.add(Event{At: now, Kind: NodeWentUp, Node: m.status.Name, Text: m.moved})
		m.moved = ""
	case up(state) && !up(old):
		text := "answers again"
		if !m.probe.known().restarted.Before(since) {
			text += afterRestart
		}
		s.tracker.add(Event{At: now, Kind: NodeWentUp, Node: m.status.Name, Text: text})
	case !up(state) && up(old):
		s.tracker.add(Event{At: now, Kind: NodeFell, Node: m.status.Name, Text: why})
	}
}

// backoff is the pause before a node is tried again after so many failures in
// a row: doubling from the first to the longest, spread by a fifth either way so
// that several watchers do not come back all at once. r is in [0, 1).
func backoff(failures int, r float64) time.Duration {
	d := min(maxBackoff, firstBackoff<<min(max(failures-1, 0), 10))
	return time.Duration(float64(d) * (0.8 + 0.4*r))
}

// confirm asks again for keys that a node was not asked for yet, because
// another node told of them, and for those on which nodes newly disagree.
// deadline makes a channel that bounds one round, nil for none.
func (s *session) confirm(ctx context.Context, deadline func() (<-chan time.Time, func())) {
	rounds := confirmRounds
	if deadline == nil {
		rounds = confirmMost
	}
	said := make(map[*knownKey]string)
	for round := range rounds {
		missing, disputed := s.doubtful(said, round >= confirmRounds)
		again := make(map[*knownKey]struct{}, len(disputed))
		for _, k := range disputed {
			again[k] = struct{}{}
		}
		fresh := func(k *knownKey) bool { _, ok := again[k]; return ok }
		asked := false
		for n, m := range s.members {
			keys := missing[n]
			if s.layout.owners == nil {
				keys = append(keys, disputed...)
			}
			if len(keys) > 0 && m.answers() && !m.busy && ctx.Err() == nil {
				s.launch(ctx, m, job{keys: keys, passed: m.scanned.began, fresh: fresh, plain: s.plain})
				asked = true
			}
		}
		if !asked {
			return
		}
		if deadline == nil {
			s.settle(ctx, nil)
			continue
		}
		at, stop := deadline()
		s.settle(ctx, at)
		stop()
	}
}

// renew has nodes asked anew about what they told longer than lotAge ago: one may have
// been looked through long before another one was, and a lock has ended since.
func (s *session) renew(ctx context.Context) {
	old, now := make([][]*knownKey, len(s.members)), s.inspector.now()
	s.mu.Lock()
	for _, k := range s.known {
		_, voters := s.voters(k.key)
		for n, m := range voters {
			if one, ok := k.sample(n); ok && m.answers() && now.Sub(one.received()) > lotAge {
				old[m.at] = append(old[m.at], k)
			}
		}
	}
	s.mu.Unlock()
	for n, m := range s.members {
		if len(old[n]) > 0 {
			s.launch(ctx, m, job{keys: old[n], passed: m.scanned.began})
		}
	}
	s.settle(ctx, nil)
}

// doubtful lists the keys that confirm is for: what each node was not asked
// about, and what all are to be asked about again. A key that was not asked
// about everywhere is not in dispute yet. What the disagreements are goes into said;
// with restless only those count that are others than were there.
func (s *session) doubtful(said map[*knownKey]string, restless bool) (missing [][]*knownKey, disputed []*knownKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	missing, now := make([][]*knownKey, len(s.members)), s.inspector.now()
	for k := range s.unjudged {
		disagree, unasked, asked := false, false, false
		var first sample
		_, voters := s.voters(k.key)
		for n, m := range voters {
			if !m.answers() || m.busy {
				continue
			}
			one, ok := k.sample(n)
			switch {
			case !ok && m.behind && len(missing[m.at]) >= everyLook:
				unasked = true // its turn comes
			case !ok, s.order != nil && one.ranOut(now): // while it waited to be handed on
				unasked = true
				missing[m.at] = append(missing[m.at], k)
			case m.outdated(one):
			case !asked:
				first, asked = one, true
			case !sameValue(first, one):
				disagree = true
			}
		}
		switch {
		case unasked, s.folds.hides(k.key):
		case disagree && len(disputed) < confirmKeys:
			what := s.ballots(k).dispute()
			if k.dispute() != what && !(restless && said[k] == what) {
				disputed = append(disputed, k)
			}
			said[k] = what
		}
	}
	if restless {
		clear(missing)
	}
	return missing, disputed
}

// ballots lists what each node says about a key. It is good until the next call.
func (s *session) ballots(k *knownKey) Ballots {
	base, voters := s.voters(k.key)
	for len(s.told) < len(voters) {
		s.told = append(s.told, new(Ballot))
	}
	out := s.told[:len(voters)]
	others := s.folds.parts[k.key]
	for n, m := range voters {
		b := out[n]
		*b = Ballot{node: &m.status, answers: m.answers() && m.master == "", master: m.master}
		if base >= 0 {
			b.sample, b.sampled = k.sample(n)
		}
		b.answers = b.answers && !(b.sampled && m.outdated(b.sample))
		if len(others) > 0 && b.sampled {
			keys := append([]string{k.key}, others...)
			samples := make([]sample, len(keys))
			for i, key := range keys {
				// In a cluster another server may have it.
				_, at := s.voters(key)
				var ok bool
				if part := s.known[key]; part != nil {
					samples[i], ok = part.sample(n)
				}
				if there := at[n]; there.answers() && !there.outdated(samples[i]) {
					b.sampled = b.sampled && ok
				} else {
					samples[i] = sample{presence: forbidden, asked: b.sample.asked, got: &reading{err: "its key " + key + " is on " + there.status.Name + ", which does not answer"}}
				}
			}
			b.sample, b.parts = sumParts(keys, samples)
		}
	}
	return out
}

// learnFrom takes over what a running Watch knows of some keys.
func (s *session) learnFrom(live *session, keys []string) {
	if live == nil {
		return
	}
	live.mu.Lock()
	defer live.mu.Unlock()
	s.tracker = live.tracker.extract(keys)
	for _, key := range keys {
		s.folds.companions[key] = slices.Clone(live.folds.companions[key])
		theirs := live.known[key]
		if theirs == nil {
			continue
		}
		k := s.enter(key)
		k.track = theirs.track.clone()
		for _, m := range s.members {
			from := live.at(m.probe)
			if from == nil {
				continue
			}
			if one, ok := theirs.sample(live.place(from, key)); ok {
				s.take(k, s.place(m, key), one)
			}
		}
	}
}

// teach leaves what this session has read for a running Watch to take over, and
// reports whether any of it is news there.
func (s *session) teach(live *session, keys []string) (news bool) {
	if live == nil {
		return false
	}
	live.mu.Lock()
	defer live.mu.Unlock()
	for _, m := range s.members {
		to := live.at(m.probe)
		if !m.answers() || to == nil {
			continue
		}
		for _, key := range keys {
			mine, theirs := s.known[key], live.known[key]
			if mine == nil || theirs == nil {
				continue
			}
			one, ok := mine.sample(s.place(m, key))
			if !ok {
				continue
			}
			if to.inbox == nil {
				to.inbox = make(map[*knownKey]sample)
			}
			to.inbox[theirs] = one
			before, _ := theirs.sample(live.place(to, key))
			news = news || !sameValue(before, one)
		}
	}
	return news
}

// correct takes over what a Get has read of a node beside this session. The
// node must not be busy: the answers to come would undo it.
func (s *session) correct(m *member) {
	for k, one := range m.inbox {
		at := s.place(m, k.key)
		if k.dropped || at < 0 {
			continue
		}
		if mine, ok := k.sample(at); ok {
			one = fresher(mine, one)
		}
		s.take(k, at, one)
		s.mark(k)
	}
	m.inbox = nil
}

// correctAll does so for all nodes that are not busy.
func (s *session) correctAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.members {
		if !m.busy {
			s.correct(m)
		}
	}
}

// freshKeys says whose values a refresh reads: all, or those on top of the list
// if there are very many.
func (s *session) freshKeys() func(*knownKey) bool {
	if len(s.known) <= refreshMost || len(s.shown) == 0 {
		return func(*knownKey) bool { return true }
	}
	top := make(map[*knownKey]struct{}, refreshMost)
	s.onScreen(func(k *knownKey) { top[k] = struct{}{} })
	return func(k *knownKey) bool { _, ok := top[k]; return ok }
}

// early reports whether a lock that was not shown before cannot be judged yet
// because a node that answers, or is about to for the first time, was not asked
// about it. Such a node is asked with its next job at the latest.
func (s *session) early(k *knownKey, ballots Ballots) bool {
	if k.track != nil {
		return false
	}
	starting := false
	_, voters := s.voters(k.key)
	for n, b := range ballots {
		if b.answers && !b.sampled {
			return true
		}
		starting = starting || b.node.State == NodePending && voters[n].busy
	}
	return starting && ballots.state(s.inspector.quorum) != Held
}

// picture is a Snapshot that is being put together.
type picture struct {
	Snapshot
	asked      bool     // it is about keys that somebody asked for, and no others
	tombstones bool     // locks that are gone are part of it
	over       []string // to be forgotten; they still count in this snapshot
	gone       []*Lock  // rows of the last snapshot that are not to be in this one
}

// compose puts the picture together and moves history on. With keys it is
// about these and no others. Locks that are gone are part of it if they were
// asked for or if tombstones are wanted.
func (s *session) compose(keys []string, tombstones bool) Snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := s.inspector
	now := i.now()
	p := picture{
		Snapshot: Snapshot{
			Seq:      i.seq.Add(1),
			At:       now,
			Complete: true,
			Interval: i.currentInterval(),
			Target:   Target{Topology: i.topology, Quorum: i.quorum},
		},
		asked: keys != nil, tombstones: tombstones,
	}
	if s.passes {
		p.Scan = s.progress()
		p.Complete = !p.Scan.Cut
	}
	s.sweep()
	work, all := s.begin(now, p.Interval)
	s.tracker.begin(now, p.Interval)
	if all {
		p.Locks = make([]*Lock, 0, len(work))
	}
	if p.asked {
		work = make([]*knownKey, len(keys))
		for n, key := range keys {
			work[n] = s.enter(key)
		}
	} else if !s.plain {
		// In the order of the snapshot, so that neighbours in it are
		// neighbours in memory.
		slices.SortFunc(work, func(a, b *knownKey) int { return strings.Compare(a.key, b.key) })
	}
	for _, k := range work {
		if !k.dropped {
			s.draw(&p, k)
		}
	}
	s.takeRepeated()
	for _, key := range s.tracker.end() {
		s.mark(s.known[key]) // its history is to be shown
	}
	if !s.plain {
		sortLocks(p.Locks)
	}
	if !all && !p.asked {
		p.Locks = merge(s.shown, p.gone, p.Locks)
	}
	s.drawNodes(&p)
	s.retire(p.over)
	if p.Scan.Pending > 0 {
		p.Complete = false
	}
	s.shown = p.Locks
	if !p.asked {
		s.tracker.journal.show(&p.Snapshot)
	}
	return p.Snapshot
}

// draw judges a key anew and puts what there is to show of it into the picture.
func (s *session) draw(p *picture, k *knownKey) {
	key, now := k.key, p.At
	s.rows.clear(k)
	if k.judged++; k.lock != nil {
		p.gone, k.lock = append(p.gone, k.lock), nil
	}
	if _, part := s.folds.partOf[key]; part && !p.asked {
		return
	}
	ballots := s.ballots(k)
	if o := s.folds.orphans[key]; o != nil {
		row, isLock, gone := s.orphaned(key, o, ballots, now)
		switch {
		case isLock:
			delete(s.folds.orphans, key)
		case row != nil:
			p.Locks = append(p.Locks, row)
			k.lock = row
			return
		case !gone:
			return
		case !p.asked:
			s.drop(key)
			return
		}
	}
	if s.lacking(key, ballots) {
		s.mark(k)
	}
	if !p.asked && s.early(k, ballots) {
		s.mark(k)
		p.Scan.Pending++
		return
	}
	base, _ := s.voters(key)
	s.rows.enter(k, base, ballots)
	if k.track == nil {
		k.track = s.room.tracks.one()
	}
	r := s.tracker.step(k.track, ID{DB: s.inspector.db, Key: key}, ballots)
	lock, keep, passed := r.Lock, !r.Over, r.Passed
	if r.Disputed {
		s.rotation.hurry(k)
	}
	s.rows.schedule(k, r.Due, r.AskFirst)
	if !keep {
		k.track = nil
	}
	if !keep && !p.asked {
		p.over = append(p.over, key)
		return
	}
	lock.Companions = s.companionsOf(key)
	if lock.State != Expired || p.tombstones && !passed || p.asked {
		p.Locks = append(p.Locks, lock)
		k.lock = lock
	}
}

// drawNodes puts the nodes into the picture, with what is worth attention about
// them, once its locks are there.
func (s *session) drawNodes(p *picture) {
	for n, m := range s.members {
		st := m.status
		if told := s.notices[m.probe]; told != nil {
			st.Notices = told.status()
		}
		if m.answers() && st.State != NodeDenied {
			st.Locks = Known(s.rows.counts[n])
		}
		if !m.back.IsZero() && st.Partial == "" {
			st.Partial = "is back, and is still being asked about all locks again"
		}
		p.Target.Nodes = append(p.Target.Nodes, st)
		if !st.Up() || st.Partial != "" || s.passes && m.scanned.passes == 0 || s.rows.barred[n] > 0 {
			p.Complete = false
		}
	}
	if s.layout.uncovered() > 0 || s.rows.elsewhere > 0 {
		p.Complete = false
	}
	p.Findings = s.nodeFindings(p.Target, s.rows.barred, p.Locks, p.At)
}

// lacking reports whether a node was not asked about a key yet and is about to be.
func (s *session) lacking(key string, ballots Ballots) bool {
	_, voters := s.voters(key)
	for n, b := range ballots {
		if !b.sampled && (b.answers || voters[n].busy) {
			return true
		}
	}
	return false
}

func (s *session) progress() Progress {
	p := Progress{Match: s.inspector.config.Match, Cut: s.overrun, Oldest: s.rotation.oldest}
	passes := -1
	for _, m := range s.members {
		p.Keys = max(p.Keys, int64(m.scanned.names))
		p.Cut = p.Cut || m.scanned.cut
		if m.answers() && m.status.State != NodeDenied && (passes < 0 || m.scanned.passes < passes) {
			passes = m.scanned.passes
		}
	}
	p.Passes = max(0, passes)
	return p
}
