package who

import (
	"context"
	"sync/atomic"
	"time"

	"dlock/inspect/store"
	"dlock/lockcore/node"
)

const (
	// The request for the next sample is to reach the server requestLead before the running one ends. If this
	// process stalls, MONITOR continues for at most that time and one sample.
	requestLead = 250 * time.Millisecond
	// A stream ends when so many of its samples have not been replayed.
	maxBacklog = 8
	// lateTimer is how late a server with the default hz setting ends a sample.
	lateTimer = 100 * time.Millisecond
)

// stream takes consecutive samples of one server, for as long as the guards and the budget allow. It has its own
// goroutine, because on a slow link an evaluation takes longer than a sample.
//
// A sample is requested, starts on the server, is checked by the guards, is read, and is handed to the session.
// The next one is requested while this one is still read, so that no command falls between them. The samples
// form a list: the session waits for a sample's done, replays it, and follows its next.
type stream struct {
	conn   *node.Sampler
	addr   string
	db     int
	force  bool
	recent *Recent
	// turn is taken for the node with the address voter. Without a reply, the samples so far are over by endsBy.
	turn   *turn
	voter  string
	endsBy time.Time
	// guards and budget are the server's. Only the stream may use them until done is closed.
	guards *guards
	budget *budget

	// roundTrip is how long the first sample took to start.
	roundTrip time.Duration
	settings  atomic.Pointer[streamSettings]
	// backlog counts the samples that were handed over, and that the session has not taken yet.
	backlog atomic.Int32
	done    chan struct{}
}

// streamSettings is what the session may change while a stream runs.
type streamSettings struct {
	// continues says that the session wants another sample.
	continues bool
	// reserve is the share of the budget to leave unused.
	reserve float64
	// offset is the server's clock minus ours.
	offset time.Duration
	// clients are the server's connections, by address.
	clients map[string]Client
}

// start returns the first sample, which lasts d. The caller has checked the server.
func (st *stream) start(ctx context.Context, d time.Duration) (*sample, error) {
	if err := st.turn.take(ctx, st.voter); err != nil {
		return nil, err
	}
	first := st.request(ctx, d)
	st.awaitStart(first)
	if first.err != nil {
		st.turn.leave(st.endsBy)
		return nil, first.err
	}
	st.roundTrip = first.opened.Sub(first.requested)
	go st.run(ctx, first)
	return first, nil
}

// run takes the sample m, which has started, and all that follow it.
func (st *stream) run(ctx context.Context, m *sample) {
	defer close(st.done)
	defer func() { st.turn.leave(st.endsBy) }()
	for {
		if m.err == nil && m.refusal == nil {
			st.take(ctx, m)
		}
		m = st.handOver(m)
		if m == nil {
			return
		}
		st.awaitStart(m)
		st.checkGuards(m)
	}
}

// request sends the commands for a sample of d. Like the later steps it stores a failure in the sample, where
// the session finds it.
func (st *stream) request(ctx context.Context, d time.Duration) *sample {
	m := &sample{planned: d, done: make(chan struct{})}
	m.stream = st.conn
	m.requested = time.Now()
	st.endsBy = m.requested.Add(requestLead + 2*st.roundTrip + d + lateTimer)
	m.err = st.conn.Request(ctx, d)
	return m
}

// awaitStart returns when the server has begun a requested sample.
func (st *stream) awaitStart(m *sample) {
	if m.err == nil {
		m.start, m.err = st.conn.Next()
	}
	m.opened = time.Now()
	if m.err == nil {
		st.endsBy = m.opened.Add(m.planned + lateTimer)
	}
	m.observed = store.Now()
	m.before = st.guards.usage
}

// checkGuards uses the INFO that came with a sample. Through a tunnel, one on the shared connection would wait
// behind other reads, and the next request would be late.
func (st *stream) checkGuards(m *sample) {
	if m.err != nil {
		return
	}
	m.refusal = st.guards.assess(parseInfo(m.start.Info), st.budget.rate, st.force)
	if m.refusal == nil { // otherwise this INFO may count most of a large command already
		m.before = st.guards.usage
	}
}

// take reads a sample and charges the budget. Shortly before the end it requests the next one.
func (st *stream) take(ctx context.Context, m *sample) {
	// The refill during the sample counts too, since cutting a sample costs the connection.
	refill := st.budget.refill() * m.planned.Seconds()
	m.allowed = int64(st.budget.left(m.opened) + refill)
	st.recent.add(recentSample{m, st.addr, st.db, st.settings.Load().offset})
	ended := st.readInBackground(m)

	var charged int64
	nextRequestAt := m.opened.Add(m.planned - requestLead - st.roundTrip)
	select {
	case <-ended: // too early for a next request, so the stream ends here
	case <-time.After(time.Until(nextRequestAt)):
		// Whether the budget allows another sample depends on what this one has cost so far.
		charged = int64(len(m.text()))
		st.budget.spend(charged, time.Now())
		if st.mayContinue(m, time.Now()) {
			m.next = st.request(ctx, sampleTime)
		}
		<-ended
	}

	cost := m.bytes - discount(m.text(), st.settings.Load().clients)
	st.budget.spend(cost-charged, time.Now())
	st.budget.rate = m.rate()
}

// readInBackground returns a channel that is closed when the sample has ended.
func (st *stream) readInBackground(m *sample) <-chan struct{} {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		m.read()
		if !m.isComplete() {
			// MONITOR may still be running. Stop it here, since take may be blocked in the next request.
			_ = st.conn.Close()
		}
	}()
	return ended
}

// mayContinue reports whether another sample may be requested while m runs.
func (st *stream) mayContinue(m *sample, now time.Time) bool {
	settings := st.settings.Load()
	isWanted := settings.continues && st.backlog.Load() < maxBacklog
	longest, _ := st.budget.affords(now)
	isAffordable := longest == sampleTime && st.budget.spares(settings.reserve, now)
	fitsTwoSamples := st.guards.fit(2*sampleTime) == 2*sampleTime
	checkIsRecent := now.Sub(m.opened) < 2*sampleTime // this process may have been suspended
	return isWanted && isAffordable && fitsTwoSamples && checkIsRecent && !st.conn.IsSingle()
}

// handOver gives a sample to the session, and returns the next one or nil. After an incomplete sample the
// connection is unusable, so a request that was already sent is dropped.
func (st *stream) handOver(m *sample) *sample {
	if !m.isComplete() {
		_ = st.conn.Close()
		m.next = nil
	} else if m.next == nil && !st.conn.IsSingle() { // the server has confirmed its RESET
		st.endsBy = time.Time{}
	}
	next := m.next // the session owns m once done is closed
	st.backlog.Add(1)
	close(m.done)
	return next
}
