package who

import (
	"bufio"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dlock/lockcore/node"
)

// sample is the MONITOR output of one connection. A goroutine reads it into memory, so that the
// limits of sampleReader apply while the previous sample is still being evaluated.
type sample struct {
	sampleReader
	conn      io.Closer
	opened    time.Time
	planned   time.Duration
	cpuBefore float64 // the seconds that the server had used
	// The next sample timed out as it was opened, or began with a large command.
	nextStalled, nextOversized bool

	firstLine chan string
	size      atomic.Int64           // bytes read so far
	stopLine  atomic.Pointer[string] // the first line of the next sample

	outputMu sync.Mutex
	output   strings.Builder

	// The other fields, and sampleReader, may be read once done is closed.
	done   chan struct{}
	closed time.Time
	err    error
}

func (m *sample) read() {
	defer close(m.done)
	lines := bufio.NewReaderSize(&m.sampleReader, 64<<10)
	for more := true; more; {
		var line string
		line, m.err = lines.ReadString('\n')
		if m.output.Len() == 0 {
			m.firstLine <- line
		}
		m.outputMu.Lock()
		m.output.WriteString(line)
		m.outputMu.Unlock()
		m.size.Add(int64(len(line)))
		stop := m.stopLine.Load() // lines begin with their time, so they sort by it
		isBeforeStop := stop == nil || line < *stop
		more = m.err == nil && line[0] == '+' && isBeforeStop
	}
	m.closed = time.Now()
	_ = m.conn.Close()
}

// text returns the output so far.
func (m *sample) text() string {
	m.outputMu.Lock()
	defer m.outputMu.Unlock()
	return m.output.String()
}

// A server that receives large values can be stalled when sampling resumes, and its INFO reports them for
// seconds only. So the pauses after a refusal are long, and grow.
const firstPause, longestPause = 15 * time.Second, 30 * time.Minute

// pause is the back-off of a server that was refused as [Risky].
type pause struct {
	length time.Duration
	until  time.Time
}

// begin starts a pause. It is twice as long as the last, unless the server was sampled safely since.
func (p *pause) begin(now time.Time) {
	if since := now.Sub(p.until); since > longestPause {
		p.length = firstPause
	} else if since >= 0 { // one write may show in both INFO and a sample
		p.length = min(2*p.length, longestPause)
	}
	p.until = now.Add(p.length)
}

// open checks the server, and starts a sample of at most d and the bytes that the budget has left.
func (s *server) open(ctx context.Context, r Request, d time.Duration) (*sample, error) {
	if time.Now().After(s.pause.until) {
		s.stopped = nil
	}
	if err := s.check(ctx, r.Force); err != nil {
		refusal, ok := errors.AsType[*Refusal](err)
		isRisky := ok && refusal.Cause == Risky
		if isRisky && r.Persistent && s.stopped == nil {
			s.stopped = err
			s.pause.begin(time.Now())
		}
		return nil, err
	}

	affordable, _ := s.budget.affords(time.Now()) // check may have learned the rate
	d = s.fit(min(d, max(affordable, shortestSample)))
	conn, err := s.node.Monitor(ctx, d)
	if err != nil {
		return nil, monitorError(err)
	}

	m := &sample{
		conn:      conn,
		opened:    time.Now(),
		planned:   d,
		cpuBefore: s.cpu,
		firstLine: make(chan string, 1),
		done:      make(chan struct{}),
	}
	m.sampleReader = sampleReader{stream: conn, allowed: int64(s.budget.left(m.opened))}
	go m.read()
	s.recent.add(recentSample{m, s.Addr, s.db, s.offset})
	return m, nil
}

// nextSampleAfter is how long after the start of a sample the next one is opened, so that they overlap.
func nextSampleAfter(planned time.Duration) time.Duration { return planned * 3 / 4 }

// EstimateCommands returns about how many commands per second continuous samples add to those of a Watch, on a
// server with so many locks. A server that is too busy for continuous samples gets fewer.
func EstimateCommands(locks int) float64 {
	const (
		perSample     = 5 // INFO, HELLO, SUBSCRIBE, MONITOR and WAIT
		clockReadings = 2 // around each reading of TTLs
	)
	samples := 1 / nextSampleAfter(sampleTime).Seconds()
	if locks == 0 {
		return perSample * samples
	}
	// Each evaluation lists the clients. A lock in use is read more often than this.
	return (perSample+1)*samples + float64(clockReadings+min(locks, maxActive))/expiryAge.Seconds()
}

// finish waits for the end of m, charges the budget and returns the output. If the request is persistent
// and the budget allows, it opens the next sample first. A server sends the same lines to all
// monitors, so m ends before that sample's first line. s.next is set only if m has that line.
func (s *server) finish(ctx context.Context, r Request, m *sample) string {
	continues := r.Persistent && s.ReadErr == nil
	first := ""
	select {
	case <-m.done:
		continues = false
	case <-time.After(time.Until(m.opened.Add(nextSampleAfter(m.planned)))):
	}

	charged := m.size.Load()
	s.budget.spend(charged, time.Now())
	d, full := s.budget.affords(time.Now())
	fitsTwoBuffers := s.fit(2*d) == 2*d
	affordable := full && d == sampleTime && s.budget.spares(s.reserve, time.Now())
	s.next = nil
	if continues && affordable && fitsTwoBuffers {
		asked := time.Now()
		s.next, _ = s.open(ctx, r, d)
		if s.next != nil { // the next round meets the error again
			first = <-s.next.firstLine
			m.stopLine.Store(&first)
		}
		m.nextStalled = s.next == nil && time.Since(asked) >= s.node.Timeout()
		m.nextOversized = len(first) > maxCommand
	}

	<-m.done
	output := m.text()
	s.budget.spend(m.bytes-charged-s.discount(output), m.closed)
	if before, _, found := strings.Cut(output, first); found && strings.HasPrefix(first, "+") && !m.cut {
		return before + "_\r\n" // any reply tells the parser that the last script is complete
	}
	if s.next != nil {
		_ = s.next.conn.Close()
		s.next = nil
	}
	return output
}

// pipelinedReads are the commands of dlock's polls, as MONITOR writes them.
var pipelinedReads = []string{`"pttl"`, `"object"`, `"memory"`, `"getrange"`, `"PUBSUB"`}

// discount returns the bytes of a sample that are not charged to the budget: two thirds of those of dlock's own
// polling. Those reads are pipelined, so MONITOR costs the server a third of what it does for single commands.
func (s *server) discount(output string) (bytes int64) {
	for line := range strings.Lines(output) {
		head, command, _ := strings.Cut(line, "] ")
		polls := slices.ContainsFunc(pipelinedReads, func(name string) bool { return strings.HasPrefix(command, name) })
		if polls && s.clients[head[strings.LastIndexByte(head, ' ')+1:]].Name == node.ClientName {
			bytes += int64(len(line))
		}
	}
	return bytes * 2 / 3
}

// takeSample opens a sample, or finishes the one that is running, and replays it. It returns the
// sample's start by the server's clock, which is zero if there is nothing to evaluate.
func (s *server) takeSample(ctx context.Context, r Request, d time.Duration) (began time.Time, err error) {
	m := s.next
	s.replay.Continued = m != nil
	if m == nil {
		if m, err = s.open(ctx, r, d); err != nil {
			return began, err
		}
		// Read within the sample, an expiry is known to hold until the next command that is seen.
		s.readings = s.expiries(ctx, s.active[:min(len(s.active), maxActive)])
	}
	output := s.finish(ctx, r, m)
	stats, reply, _ := s.replay.ReadSample(strings.NewReader(output))
	if refusal := m.endedEarly(m.planned); refusal != nil {
		return began, refusal
	}
	s.countSample(m, stats.Commands)

	if stats.Commands == 0 {
		stats.First = m.opened.Add(s.offset)
		stats.Last = m.opened.Add(s.offset)
	} else if !s.timed {
		s.setOffset(stats.First.Sub(m.opened))
	}
	s.sampled = stats.Last
	if reply == ':' && s.sampled.Before(stats.First.Add(m.planned)) { // the timer has ended it
		s.sampled = stats.First.Add(m.planned)
	}
	if !s.replay.Continued {
		s.tracedSince = stats.First
	}
	s.stats = s.replay.EndSample(stats.First, s.sampled, slices.Collect(maps.Values(s.readings)))
	s.gapRead = m.closed
	s.readings = nil
	s.index()

	// The server's timer may be a second late.
	overran := stats.Last.Sub(stats.First) > m.planned+time.Second
	stalled := m.nextStalled || errors.Is(m.err, os.ErrDeadlineExceeded) || overran
	switch {
	case (m.oversized() || m.nextOversized) && !r.Force:
		err = s.stop("one command produced over 1 MB of MONITOR output during a sample")
	case stalled && !r.Force:
		s.replay.NoteInterruption(s.db)
		err = s.pauseAfterStall(m)
	case m.cut:
		s.Throttled = true
	case ctx.Err() != nil:
	case reply == '-': // it has rejected the WAIT that was to end the sample
		return began, errors.New("the server ended the sample early; it may have become a replica")
	case m.err != nil:
		s.replay.NoteInterruption(s.db)
		s.broken = true
		err = errors.New("the sample was interrupted: " + node.Explain(m.err))
	}
	return stats.First, err
}

// countSample adds a finished sample to the server's totals, and notes the rate at which the server sends.
func (s *server) countSample(m *sample, commands int) {
	// The server's timer has ended the sample even if this process was suspended meanwhile.
	length := min(m.closed.Sub(m.opened), m.planned+m.planned/4)
	s.budget.rate = float64(m.bytes) / max(length, time.Millisecond).Seconds()
	if s.next != nil {
		length = min(length, s.next.opened.Sub(m.opened))
	}

	s.Samples++
	s.Heard += length
	s.Commands += commands
	s.Bytes += m.bytes
	s.Throttled = s.Throttled || m.planned < sampleTime && s.budget.rate*sampleTime.Seconds() > float64(m.allowed)
}
