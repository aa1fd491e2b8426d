package lockcore

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"dlock/lockcore/node"
)

// errNodeTimeout stands for a node whose answer was not waited for any longer.
var errNodeTimeout = context.DeadlineExceeded

// attempt collects the nodes' votes for one token. An Acquire whose votes are split with
// an older waiter's releases them and starts a new attempt, with a new token and the
// same ticket. Votes for one token never count for another.
type attempt struct {
	locker     *Locker
	cfg        *config
	resource   string
	token      Token
	entry      *entry
	least      int64         // smallest fencing token worth having
	lead       time.Duration // the ticketLead that the token's ticket includes
	sequencers []sequencer   // per node; shared by all attempts of one Acquire and by the resulting Lock
	adopted    bool          // the token was acquired elsewhere, with a TTL that is not known here

	box     mailbox
	ballots []ballot // per node
	window  time.Duration
	fence   int64
	rounds  int // of asking
	splits  int // rounds that ended with some votes and no quorum
	skipState
	behind bool // other waiters were ahead in the last round

	otherLists []NodeError // nodes that show a holder with another node list

	replicas int // that confirmed, with WithReplicas

	contended     bool   // another client wants the lock too
	shared        bool   // among them clients of other kinds
	foreignHolder string // the client that does not queue which was last seen to have the lock
	lastTry       bool   // the wait is over, and this is the last time of asking
}

// ballot is what is known of one node's view of one token.
type ballot struct {
	asked    time.Time // when it was first asked
	base     time.Time // when the newest request that it answered was sent
	sent     time.Time // when it was last asked
	answered bool      // whether it has answered the newest request
	inFlight bool
	lost     bool // a request was sent and never answered: it may arrive yet
	queued   bool // it knows us as a waiter
	granted  bool
	handed   bool  // it has handed over a short lease, which a request must claim
	slow     bool  // its vote does not count, see excludeSlowNodes
	reset    bool  // it may have lost its counter, which then no longer orders its messages
	counter  int64 // the largest that it has reported
	vote     vote  // the newest answer; its fence is that of the grant if there is one
	putBackState
}

// since is the moment from which a grant on this node counts: it was made, by
// an answer or by hand-over, after the newest request that the node answered
// had been sent. A later request of ours that went unanswered proves nothing.
func (b *ballot) since() time.Time {
	if b.base.IsZero() {
		return b.asked
	}
	return b.base
}

// event is a reply or a hand-over from one node.
type event struct {
	node   int
	pushed bool // a handover that the node published, not a reply
	sent   time.Time
	vote   vote
}

// mailbox buffers events until the goroutine of Acquire reads them. Posting never
// blocks, because the goroutines that post serve all callers.
type mailbox struct {
	mu     sync.Mutex
	events []event
	signal chan struct{}
	// quorum is how many grants must arrive before the reader is woken: fewer decide
	// nothing. Any other event, and any read, sets it to 0.
	quorum int
	holder *Lock // set once the attempt has won, and Acquire has stopped reading
}

// post buffers an event. It returns the lock that the event is too late for, or nil.
func (m *mailbox) post(e event) (holder *Lock) {
	m.mu.Lock()
	m.events = append(m.events, e)
	if e.pushed || e.vote.err != nil || e.vote.verdict != granted {
		m.quorum = 0
	}
	few, holder := len(m.events) < m.quorum, m.holder
	m.mu.Unlock()
	if !few && holder == nil {
		m.wake()
	}
	return holder
}

// setHolder returns the unread events, for which post has not returned the holder. They stay in the mailbox.
func (m *mailbox) setHolder(k *Lock) []event {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.holder = k
	return m.events
}

func (m *mailbox) wake() {
	select {
	case m.signal <- struct{}{}:
	default:
	}
}

func (m *mailbox) wakeForEach() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.quorum = 0
}

// take empties the mailbox. What it returned the last time may be handed back
// as a buffer.
func (m *mailbox) take(buffer []event) []event {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.quorum = 0
	events := m.events
	if buffer == nil {
		// What is left has room for the nodes that the quorum did not need.
		events, buffer = slices.Clip(events), events[len(events):]
	}
	m.events = buffer[:0]
	return events
}

func (l *Locker) newAttempt(cfg *config, resource string, token Token, least int64, sequencers []sequencer) *attempt {
	return &attempt{
		locker: l, cfg: cfg, resource: resource, token: token, least: least, sequencers: sequencers,
		entry:   newEntry(cfg, l.marker, Key(cfg.prefix, resource), token, l.handoffs.channel),
		box:     mailbox{signal: make(chan struct{}, 1), events: make([]event, 0, len(l.voters)), quorum: l.quorum},
		ballots: make([]ballot, len(l.voters)),
		window:  cfg.queueWindow(),
	}
}

// ask sends an acquire to every node that has none in flight.
func (a *attempt) ask(ctx context.Context) {
	limit := a.cfg.nodeTimeout
	if end, ok := ctx.Deadline(); ok {
		limit = max(0, min(limit, time.Until(end)))
	}
	if !a.ballots[0].asked.IsZero() {
		limit = 0 // the node was slow before: its answer counts also when it is late
	}
	now := a.cfg.now()
	// The seed is computed for each round: one from the start of the wait may be smaller
	// than a counter that a node in quarantine has lost.
	least := max(a.least, a.cfg.seedAt(now))
	a.excludeSlowNodes()
	for i := range a.locker.voters {
		b := &a.ballots[i]
		b.answered, b.handed = false, b.handed && b.inFlight
		if b.inFlight || a.skipped != nil && a.skipped[i] {
			continue
		}
		b.inFlight, b.sent = true, now
		if b.asked.IsZero() {
			b.asked = now
		}
		window := time.Duration(0)
		if a.cfg.wait > 0 && !a.lastTry && a.locker.delivers(i, a.entry.keys[0]) {
			window, b.queued = a.window, true
		}
		if a.sequencers[i].enter() {
			a.askNode(i, now, least, window, limit)
		} else {
			a.askNodeLater(i, least, window, limit)
		}
	}
}

// askNodeLater runs askNode after the steps that are in the node's sequencer.
func (a *attempt) askNodeLater(i int, least int64, window, limit time.Duration) {
	a.sequencers[i].then(func(func()) {
		// The node may have restarted meanwhile. Nodes that vote keep a common seed after a
		// short wait, which their quarantine covers.
		if seed := a.cfg.seed(); a.locker.marker == "" || seed-least > a.cfg.nodeTimeout.Microseconds() {
			least = max(least, seed)
		}
		a.askNode(i, a.cfg.now(), least, window, limit)
	})
}

// askNode sends an acquire to node i, as a step of its sequencer. A grant counts from
// now.
func (a *attempt) askNode(i int, now time.Time, least int64, window, limit time.Duration) {
	a.locker.voters[i].acquire(a.entry, least, window, limit, func(got vote) {
		e := event{node: i, sent: now, vote: got}
		holder := a.box.post(e)
		if holder != nil {
			holder.noteLateReply(e)
		}
		a.sequencers[i].next()
	})
}

func (a *attempt) apply(e event, now time.Time) {
	b := &a.ballots[e.node]
	if e.pushed && a.mustClaim() && !a.cfg.faults.unclaimedCounts {
		b.handed = !b.granted
		return
	}
	if e.pushed {
		// Handovers have their own connection, and may arrive after the grant has expired and
		// a reply has reported later ones. The lease would then count from that reply.
		// After a reset only replies count.
		isNewest := e.vote.fence > b.counter || a.cfg.faults.staleHandover
		mayVote := b.vote.err != nil || b.vote.verdict == refused || b.vote.verdict == granted
		if isNewest && mayVote && !b.reset {
			b.granted = true
			b.counter = e.vote.fence
			b.vote.fence, b.vote.err = e.vote.fence, nil
		}
		return
	}
	b.inFlight, b.answered = false, true
	b.slow = b.slow && now.Sub(e.sent) > a.cfg.nodeTimeout
	b.lost = b.lost || e.vote.twice
	if e.vote.err != nil {
		b.lost = b.lost || !e.vote.unsent && node.Classify(e.vote.err).Unanswered()
		if !b.granted { // an error does not undo a grant
			b.vote = e.vote
		}
		return
	}
	if e.vote.found != "" {
		if err := a.locker.otherList(e.vote.found); err != nil {
			a.rejectNode(e.node, err)
		}
	}
	b.counter = max(b.counter, e.vote.fence)
	a.contended = a.contended || e.vote.verdict == refused
	a.shared = a.shared || e.vote.shared
	if b.queued && !a.cfg.durable && !a.cfg.faults.trustCounter {
		// A silence that outlasts a vote may hide a whole quarantine, or a counter's retirement.
		b.reset = b.reset || e.vote.verdict == quarantined || e.vote.verdict == uninitialized || !a.inTime(b.since(), now)
	}
	if a.cfg.faults.lateBase {
		e.sent = now
	}
	if e.sent.After(b.base) {
		b.base = e.sent
	}
	if b.granted && b.queued && !b.reset && e.vote.verdict == refused && e.vote.fence < b.vote.fence {
		// Hand-over and answer come on different connections: this one was
		// given before the node handed over to us.
		return
	}
	b.granted = e.vote.verdict == granted
	b.vote, b.handed = e.vote, b.handed && !b.granted
	if b.vote.verdict != uninitialized && b.vote.longest > 0 {
		a.locker.sawMarker(b.vote.longest)
	}
}

// skipState says which nodes a waiter skips and for how long. An attempt that yields
// passes it to the next one.
type skipState struct {
	skipped  []bool    // per node, nil for none: not queried while another client has a quorum
	askAgain time.Time // the end of a short skip; zero for a long one
	backOff  bool      // no holder has had all nodes since the last skip, so the next is long
}

// skipGranted makes the next attempt skip the nodes that granted in this one. A holder that
// lost one node for longer than its TTL keeps the others. Each waiter would take the
// free node, find the holder on the rest, release it, and so lose its place in every
// queue. A free node is of no use while another client has a quorum.
//
// The first skip is short, because a new holder puts its entry back soon. A waiter that
// still skipped the node at the next release would be granted the lock without it, and
// the node would go to the other waiters, who would skip it in turn.
func (a *attempt) skipGranted() {
	a.askAgain = time.Time{}
	if !a.backOff {
		a.askAgain, a.backOff = a.cfg.now().Add(shortSkip), true
	}
	if a.skipped == nil {
		a.skipped = make([]bool, len(a.ballots))
	}
	for i := range a.ballots {
		a.skipped[i] = a.skipped[i] || a.ballots[i].granted
	}
}

// updateSkip shortens the present or the next skip after a round that was refused.
func (a *attempt) updateSkip(s roundSummary) {
	if a.skipped == nil && s.granted == 0 && a.refusedByOne(s) {
		a.backOff = false
	}
	if a.behind && s.ahead == 0 && a.askAgain.IsZero() {
		// The queue has moved, so there is a new holder, and the next grant is ours.
		a.askAgain = a.cfg.now().Add(shortSkip)
	}
	a.behind = s.ahead > 0
}

// shortSkipLeft is what is left of a short skip, or -1 if there is none.
func (a *attempt) shortSkipLeft() time.Duration {
	if a.skipped == nil || a.askAgain.IsZero() {
		return -1
	}
	return max(0, a.askAgain.Sub(a.cfg.now()))
}

// refusedByOne reports whether all nodes that refused in this round have the same holder.
func (a *attempt) refusedByOne(s roundSummary) bool {
	for i := range a.ballots {
		if b := &a.ballots[i]; b.answered && b.vote.err == nil && b.vote.verdict == refused {
			return a.refusedFor(b.vote.found) == s.refused
		}
	}
	return false
}

// followLateReplies passes the replies that the acquisition has not read to the lock, those that
// have arrived and those that will.
func (k *Lock) followLateReplies() {
	a := k.attempt
	for i := range a.ballots {
		a.noteAbstention(i, &a.ballots[i].vote)
	}
	for _, e := range a.box.setHolder(k) {
		k.noteLateReply(e)
	}
}

// noteLateReply handles the reply of a node that the quorum did not need.
func (k *Lock) noteLateReply(e event) {
	if e.pushed || e.vote.err != nil || e.vote.verdict == granted {
		return
	}
	k.attempt.noteAbstention(e.node, &e.vote)
	k.checkOtherHolder(e.node, e.vote.found)
	if k.attempt.missed(e.node) && !k.fill.Swap(true) {
		k.wakeAfter(0)
	}
}

// noteAbstention starts the work that lets a node vote again, if its reply says that it cannot.
func (a *attempt) noteAbstention(i int, v *vote) {
	switch {
	case v.err != nil:
	case v.verdict == uninitialized:
		a.locker.sawUninitialized(i, a.cfg)
	case v.verdict == quarantined:
		a.locker.sawQuarantine(i)
	}
}

// counting lists the nodes whose grants are still worth something now.
func (a *attempt) counting(now time.Time) []int {
	return a.appendCounting(make([]int, 0, 8), now) // inlined, this stays on the caller's stack
}

func (a *attempt) appendCounting(nodes []int, now time.Time) []int {
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.granted && !b.slow && a.inTime(b.since(), now) {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

func (a *attempt) validity() time.Duration { return a.cfg.ttl - a.cfg.allowance() }

// inTime reports whether a grant that was requested at since still counts.
func (a *attempt) inTime(since, now time.Time) bool {
	return elapsed(since, now) < a.validity() && !a.locker.tooSlow(a.cfg, since, now)
}

// tooLate is the error of a quorum that did not grant in time.
func (a *attempt) tooLate(took time.Duration) error {
	if took < a.validity() {
		return fmt.Errorf("%w: %q: a quorum took %v, and the limit is %v for a TTL above %v and for the first use of a TTL",
			ErrExpiredDuringAcquire, a.resource, took.Round(time.Millisecond), a.cfg.roundLimit, a.cfg.brief)
	}
	return &expiredError{resource: a.resource, ttl: a.cfg.ttl, took: took}
}

// win makes the grants of a quorum a lease. The lease counts from the quorum's
// own moments: of all that granted, the quorum that was asked last.
func (a *attempt) win(ctx context.Context, nodes []int) (lease, error) {
	if err := a.agree(ctx, nodes); err != nil {
		return lease{}, err
	}
	bases := make([]time.Time, 0, 8) // a constant size stays on the stack
	for _, n := range nodes {
		bases = append(bases, a.ballots[n].since())
	}
	slices.SortFunc(bases, func(x, y time.Time) int { return y.Compare(x) })
	won := lease{base: bases[a.locker.quorum-1], length: a.validity()}
	if now := a.cfg.now(); !a.inTime(won.base, now) {
		return lease{}, a.tooLate(elapsed(won.base, now))
	}
	if a.entry.terms.marker != "" { // or no node has recorded the TTL
		a.locker.sawQuorum(a.cfg)
	}
	if a.cfg.replicas > 0 {
		a.replicas = a.locker.awaitReplicas(ctx, a, nodes)
	}
	if err := a.checkNodeLists(ctx, won); err != nil {
		return lease{}, err
	}
	took := elapsed(won.base, a.cfg.now())
	if took >= won.length {
		return lease{}, a.tooLate(took)
	}
	return won, nil
}

// agree makes the grant's fencing token. It is the largest counter among the
// nodes that granted, and it counts only once a quorum of nodes has stored it
// while carrying our entry: then any two grants share a node on which the
// later one started from at least the earlier one's number, so that numbers
// grow from grant to grant, with no clock involved. Nodes that granted a
// smaller number are raised first, in one more round trip.
func (a *attempt) agree(ctx context.Context, nodes []int) error {
	l := a.locker
	a.fence = 0
	for _, i := range nodes {
		a.fence = max(a.fence, a.ballots[i].vote.fence)
	}
	fence := a.fence
	stored := 0
	for _, i := range nodes {
		if a.ballots[i].vote.fence == fence {
			stored++
		}
	}
	if stored >= l.quorum || a.cfg.faults.noRaise {
		return nil
	}
	type raised struct {
		node int
		ok   bool
		err  error
	}
	raises, raising := make(chan raised, len(nodes)), 0
	for _, i := range nodes {
		if a.ballots[i].vote.fence == fence {
			continue
		}
		raising++
		a.sequencers[i].then(func(done func()) {
			l.voters[i].raise(a.entry, fence, func(ok bool, err error) {
				raises <- raised{i, ok, err}
				done()
			})
		})
	}
	timer := time.NewTimer(a.cfg.nodeTimeout)
	defer timer.Stop()
	var failed []NodeError
	for stored < l.quorum {
		if raising == 0 {
			return &NoQuorumError{Resource: a.resource, Need: l.quorum, Reached: stored, Of: len(l.voters), Nodes: failed}
		}
		select {
		case o := <-raises:
			raising--
			if o.ok {
				stored++
				b := &a.ballots[o.node]
				b.vote.fence, b.counter = fence, max(b.counter, fence)
				continue
			}
			if o.err == nil {
				o.err = fmt.Errorf("the key no longer exists")
			}
			failed = append(failed, NodeError{l.voters[o.node].Name(), o.err})
		case <-timer.C:
			return &NoQuorumError{Resource: a.resource, Need: l.quorum, Reached: stored, Of: len(l.voters), Nodes: failed}
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-l.closing:
			return ErrClosed
		}
	}
	return nil
}

// abandon gives back whatever this token has or may yet get, on each node
// behind what was sent there before, without waiting. Waiters further back
// are served by it.
func (a *attempt) abandon() {
	a.locker.handoffs.unregister(a.entry.token)
	if slices.ContainsFunc(a.ballots, func(b ballot) bool { return b.granted }) {
		a.locker.noteUse(a.entry.keys[0], a.highest())
	}
	tally := a.tallyRelease(0) // the token has never held the lock
	for i := range a.locker.voters {
		b := &a.ballots[i]
		if b.asked.IsZero() {
			tally.add(i, nil)
			continue
		}
		if !b.inFlight && !b.lost && !b.queued && !b.granted && b.vote.err == nil && b.vote.found != a.entry.token {
			tally.add(i, nil)
			continue // the node has said that it stores nothing of ours
		}
		a.sequencers[i].then(func(done func()) {
			late := a.late(i)
			a.locker.voters[i].release(a.entry, 0, late, noGap, 0, func(got answer) {
				tally.add(i, got.err)
				done()
				a.locker.afterRelease(i, a.entry, 0, late, got)
			})
		})
	}
}

// late is how long an acquire of this token may still be on its way to node i: 0 if each
// was answered. It must be called after run has returned, from a step of the node's
// sequencer.
func (a *attempt) late(i int) time.Duration {
	b := &a.ballots[i]
	if !b.lost {
		if !b.inFlight {
			return 0
		}
		if v := a.lastVote(i); v != nil && (v.err == nil || v.unsent) {
			return 0
		}
	}
	return a.tombstone()
}

// raiseOn is the fencing token that a release leaves behind on node i, 0 where
// the node has it already. It is asked when late is.
func (a *attempt) raiseOn(i int) int64 {
	b := &a.ballots[i]
	if b.granted && b.vote.fence >= a.fence {
		return 0
	}
	if b.inFlight {
		// A node that the quorum did not need has granted meanwhile.
		if v := a.lastVote(i); v != nil && v.err == nil && v.verdict == granted && v.fence >= a.fence {
			return 0
		}
	}
	return a.fence
}

// lastVote is the answer to the request to node i that was in flight when the
// run ended; nil if there was none.
func (a *attempt) lastVote(i int) *vote {
	a.box.mu.Lock()
	defer a.box.mu.Unlock()
	for j := range a.box.events {
		if e := &a.box.events[j]; e.node == i && !e.pushed {
			return &e.vote
		}
	}
	return nil
}

// tombstone is how long a node refuses a token that was released before its
// acquire arrived.
func (a *attempt) tombstone() time.Duration { return max(2*a.cfg.ttl, 30*time.Second) }

type roundSummary struct {
	silent        []NodeError // nodes that did not answer or may not vote
	uninitialized []int
	due           int // nodes whose quarantine only awaits admission
	refused       int // nodes that another client has
	granted       int
	older         bool   // an owner we are refused for asked before us, has a quorum, or is no client of ours
	foreign       bool   // that owner has no ticket
	holder        string // what such an owner has stored
	ahead         int64  // waiters before us
	left          time.Duration
	queued        int // nodes that will hand over to us
}

// summarize evaluates the ballots. A node that has not replied yet counts as silent only
// if timedOut is set.
func (a *attempt) summarize(now time.Time, timedOut bool) roundSummary {
	s := roundSummary{granted: len(a.counting(now)), left: -1}
	for i := range a.ballots {
		b := &a.ballots[i]
		name := a.locker.voters[i].Name()
		if b.granted || b.asked.IsZero() {
			continue
		}
		switch {
		case b.slow && b.vote.verdict != uninitialized:
			s.silent = append(s.silent, NodeError{name, errNodeTimeout})
			continue
		case b.inFlight && !b.answered:
			if timedOut {
				s.silent = append(s.silent, NodeError{name, errNodeTimeout})
			}
			continue
		case b.vote.err != nil:
			s.silent = append(s.silent, NodeError{name, b.vote.err})
			continue
		}
		switch b.vote.verdict {
		case uninitialized:
			s.uninitialized = append(s.uninitialized, i)
			s.silent = append(s.silent, NodeError{name, &QuarantineError{}})
		case quarantined:
			s.silent = append(s.silent, NodeError{name, a.locker.quarantineError(i, b.vote.left)})
			if b.vote.left <= admissionDue {
				s.due++
			}
		default:
			s.refused++
			s.left = max(s.left, b.vote.left)
			if s.refused == 1 {
				s.ahead = b.vote.ahead
			}
			s.ahead = min(s.ahead, b.vote.ahead)
			if b.queued && !b.vote.unqueued {
				s.queued++
			}
			t, ours := ParseToken(b.vote.found)
			if !ours {
				s.foreign, s.holder = true, b.vote.found
			}
			// Coarse clocks give equal tickets; a queue orders those by token.
			queuedFirst := t.Ticket < a.token.Ticket || t.Ticket == a.token.Ticket && b.vote.found < a.entry.token
			// A holder may have the younger ticket, and must get the node that we have.
			holdsLock := s.granted > 0 && b.vote.found != a.entry.token && a.refusedFor(b.vote.found) >= a.locker.quorum
			s.older = s.older || !ours || queuedFirst || holdsLock
		}
	}
	return s
}

// refusedFor counts the nodes that have refused in this round because of a value.
func (a *attempt) refusedFor(value string) int {
	n := 0
	for i := range a.ballots {
		if b := &a.ballots[i]; b.answered && !b.granted && b.vote.err == nil && b.vote.verdict == refused && b.vote.found == value {
			n++
		}
	}
	return n
}

// refusal says why a round failed: for want of nodes if so many are silent
// that the others could not decide, else because another client has the lock.
func (a *attempt) refusal(s roundSummary) error {
	l := a.locker
	if len(s.silent) > len(l.voters)-l.quorum {
		return &NoQuorumError{Resource: a.resource, Need: l.quorum, Reached: s.granted + s.refused, Of: len(l.voters), Nodes: s.silent}
	}
	worst := &NotAcquiredError{Resource: a.resource, Votes: s.granted, Need: l.quorum, Of: len(l.voters)}
	votes := make(map[string]int)
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.granted || b.vote.err != nil || b.vote.verdict != refused || !b.answered || b.vote.found == a.entry.token {
			continue // or it is our own turn when a gap is over
		}
		votes[b.vote.found]++
		if worst.Holder == "" || votes[b.vote.found] > votes[worst.Holder] {
			worst.Holder, worst.Type = b.vote.found, b.vote.kind
		}
	}
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.granted || b.vote.err != nil || b.vote.verdict != refused || b.vote.found != worst.Holder {
			continue
		}
		if b.vote.left < 0 || worst.Remaining < 0 {
			worst.Remaining = -1
		} else {
			worst.Remaining = max(worst.Remaining, b.vote.left)
		}
	}
	if t, ok := ParseToken(worst.Holder); ok {
		worst.Owner = t.Owner
	}
	return worst
}

// listen has hand-overs to this token delivered.
func (a *attempt) listen() {
	a.locker.handoffs.register(a.entry.token, func(node int, fence int64) {
		a.box.post(event{node: node, pushed: true, vote: vote{verdict: granted, fence: fence}})
	})
}

// complete reports whether a round needs no more answers: all have come, or,
// where there is no second round, other clients have so many nodes that the
// others cannot help. Nodes that cannot be reached do not end it early: how
// many the others are is worth the wait. Nor do nodes without a marker: whether
// they are new or have forgotten is for the others to say. Nor do nodes in
// quarantine that the caller may wait for, see revotes.
func (a *attempt) complete() bool {
	taken, missing := 0, 0
	for i := range a.ballots {
		switch b := &a.ballots[i]; {
		case b.slow:
		case b.inFlight:
			missing++
		case b.vote.verdict == quarantined && a.cfg.revotes > 0:
		case !b.granted && b.vote.err == nil && b.vote.verdict != uninitialized:
			taken++
		}
	}
	return missing == 0 || a.cfg.wait == 0 && taken > len(a.ballots)-a.locker.quorum
}

// alone reports whether a node has refused only because it is in a gap
// (see Lock.gap), and this token is the next in its queue.
func (a *attempt) alone() bool {
	for i := range a.ballots {
		if b := &a.ballots[i]; !b.granted && b.vote.err == nil && b.vote.verdict == refused && b.vote.found == a.entry.token {
			return true
		}
	}
	return false
}

// reached counts the nodes that have answered since they were last asked.
func (a *attempt) reached() int {
	n := 0
	for i := range a.ballots {
		if b := &a.ballots[i]; b.granted || b.answered && b.vote.err == nil {
			n++
		}
	}
	return n
}

// lapsed reports how long a quorum took to grant if it did, but so late that
// nothing is left of the grants; else 0.
func (a *attempt) lapsed() time.Duration {
	now := a.cfg.now()
	granted, took := 0, time.Duration(0)
	for i := range a.ballots {
		if b := &a.ballots[i]; b.granted && !b.slow {
			granted++
			took = max(took, elapsed(b.since(), now))
		}
	}
	if granted < a.locker.quorum || len(a.counting(now)) >= a.locker.quorum {
		return 0
	}
	return took
}

// highest is the largest fencing token that a node has reported.
func (a *attempt) highest() int64 {
	var most int64
	for i := range a.ballots {
		most = max(most, a.ballots[i].vote.fence)
	}
	return most
}

// A slow node is one that recently took longer than the node timeout. Each round with
// split votes would wait that long for it, and its late replies name holders that are
// gone. So it still gets every request, but its vote is ignored while the other nodes
// can decide. Counting fewer votes is always safe.

const (
	// slowNodeSpan is how long a node counts as slow after a slow pipeline.
	slowNodeSpan = 5 * time.Second
	// slowNodeRounds is the number of rounds after which slow nodes count again: the
	// other nodes may be held by a client that has died.
	slowNodeRounds = 8
)

// excludeSlowNodes marks the ballots that do not count in the round that begins.
func (a *attempt) excludeSlowNodes() {
	if len(a.ballots) == a.locker.quorum {
		return
	}
	a.rounds++
	now := time.Now() // the pipeliners use the real clock, not cfg.now
	for i := range a.ballots {
		a.ballots[i].slow = a.rounds <= slowNodeRounds && a.locker.voters[i].pipeliner.isSlow(now, a.cfg.nodeTimeout)
		if a.ballots[i].slow {
			a.box.wakeForEach() // the round may be over with fewer grants than a quorum
		}
	}
}

// includeSlowNodes counts slow nodes again if the others are fewer than a quorum, and
// reports whether that changed a ballot. timedOut says that the node timeout has passed.
func (a *attempt) includeSlowNodes(timedOut bool) (changed bool) {
	able := 0
	for i := range a.ballots {
		switch b := &a.ballots[i]; {
		case b.slow:
		case b.granted, b.inFlight && !timedOut, !b.inFlight && b.vote.err == nil && b.vote.verdict == refused:
			able++
		}
	}
	for i := 0; i < len(a.ballots) && able < a.locker.quorum; i++ {
		changed = changed || a.ballots[i].slow
		a.ballots[i].slow = false
	}
	return changed
}
