package who

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"dlock/lockcore/node"
)

const (
	// The request for the next sample is to reach the server requestLead before the running one ends. If this
	// process stalls, MONITOR continues for at most that time and one sample.
	requestLead = 250 * time.Millisecond
	// A stream ends when so many of its samples have not been replayed.
	maxBacklog = 8
)

// stream takes consecutive samples of one server, for as long as the guards and the budget allow. It has its own
// goroutine, because on a slow link an evaluation takes longer than a sample.
type stream struct {
	conn   *node.Sampler
	addr   string
	db     int
	force  bool
	recent *Recent
	// guards and budget are the server's. Only the stream may use them until done is closed.
	guards *guards
	budget *budget

	running   *sample
	roundTrip time.Duration
	settings  atomic.Pointer[streamSettings]
	backlog   atomic.Int32
	done      chan struct{}
}

// streamSettings is what the session may change while a stream runs.
type streamSettings struct {
	continues bool
	reserve   float64
	offset    time.Duration
	clients   map[string]Client
}

// start returns the first sample, which lasts d. The caller has checked the server.
func (st *stream) start(ctx context.Context, d time.Duration) (*sample, error) {
	first := st.request(ctx, d)
	st.awaitStart(first)
	if first.err != nil {
		return nil, first.err
	}
	st.roundTrip = first.opened.Sub(first.requested)
	st.running = first
	go st.run(ctx)
	return first, nil
}

func (st *stream) run(ctx context.Context) {
	defer close(st.done)
	for st.running != nil {
		m := st.running
		if m.err == nil && m.refusal == nil {
			st.take(ctx, m)
		}
		if !m.isComplete() {
			_ = st.conn.Close()
			m.next = nil
		}
		st.backlog.Add(1)
		st.running = m.next
		close(m.done)

		if st.running != nil {
			st.awaitStart(st.running)
			st.check(st.running)
		}
	}
}

func (st *stream) request(ctx context.Context, d time.Duration) *sample {
	m := &sample{planned: d, done: make(chan struct{})}
	m.stream = st.conn
	m.requested = time.Now()
	m.err = st.conn.Request(ctx, d)
	return m
}

func (st *stream) awaitStart(m *sample) {
	if m.err == nil {
		m.start, m.err = st.conn.Next()
	}
	m.opened = time.Now()
	m.before = st.guards.usage
}

// check uses the INFO that came with a sample. Through a tunnel, one on the shared connection would wait behind
// other reads, and the next request would be late.
func (st *stream) check(m *sample) {
	if m.err != nil {
		return
	}
	m.refusal = st.guards.assess(parseInfo(m.start.Info), st.budget.rate, st.force)
	m.before = st.guards.usage
}

// take reads a sample and charges the budget. Shortly before the end it requests the next one.
func (st *stream) take(ctx context.Context, m *sample) {
	// The refill during the sample counts too, since cutting a sample costs the connection.
	m.allowed = int64(st.budget.left(m.opened) + st.budget.refill()*m.planned.Seconds())
	st.recent.add(recentSample{m, st.addr, st.db, st.settings.Load().offset})
	read := make(chan struct{})
	go func() {
		defer close(read)
		m.read()
		if !m.isComplete() { // a request in progress must not delay this
			_ = st.conn.Close()
		}
	}()

	var charged int64
	select {
	case <-read:
	case <-time.After(time.Until(m.opened.Add(m.planned - requestLead - st.roundTrip))):
		charged = int64(len(m.text()))
		st.budget.spend(charged, time.Now())
		if st.mayContinue(m, time.Now()) {
			m.next = st.request(ctx, sampleTime)
		}
		<-read
	}
	st.budget.spend(m.bytes-charged-discount(m.text(), st.settings.Load().clients), time.Now())
	st.budget.rate = m.rate()
}

func (st *stream) mayContinue(m *sample, now time.Time) bool {
	settings := st.settings.Load()
	isWanted := settings.continues && st.backlog.Load() < maxBacklog
	d, _ := st.budget.affords(now)
	isAffordable := d == sampleTime && st.budget.spares(settings.reserve, now)
	fitsTwoSamples := st.guards.fit(2*sampleTime) == 2*sampleTime
	checkIsRecent := now.Sub(m.opened) < 2*sampleTime // this process may have been suspended
	return isWanted && isAffordable && fitsTwoSamples && checkIsRecent && !st.conn.IsSingle()
}

// pipelinedReads are the commands of dlock's polls, as MONITOR writes them.
var pipelinedReads = []string{`"pttl"`, `"object"`, `"memory"`, `"getrange"`, `"PUBSUB"`}

// discount returns the bytes of a sample that are not charged to the budget: two thirds of those of dlock's own
// polling. Those reads are pipelined, so MONITOR costs the server a third of what it does for single commands.
func discount(output string, clients map[string]Client) (bytes int64) {
	for line := range strings.Lines(output) {
		head, command, _ := strings.Cut(line, "] ")
		polls := slices.ContainsFunc(pipelinedReads, func(name string) bool { return strings.HasPrefix(command, name) })
		if polls && clients[head[strings.LastIndexByte(head, ' ')+1:]].Name == node.ClientName {
			bytes += int64(len(line))
		}
	}
	return bytes * 2 / 3
}

// EstimateCommands returns about how many commands per second continuous samples add to those of a Watch, on a
// server with so many locks. A server that is too busy for continuous samples gets fewer.
func EstimateCommands(locks int) float64 {
	const (
		perSample     = 7 // see [node.Sampler]
		clockReadings = 2 // around each reading of TTLs
	)
	samples := 1 / sampleTime.Seconds()
	if locks == 0 {
		return perSample * samples
	}
	// Each evaluation lists the clients. A lock in use is read more often than this.
	return (perSample+1)*samples + float64(clockReadings+min(locks, maxActive))/expiryAge.Seconds()
}
