package trace

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"
	"time"
)

// maxLine bounds the parser's memory. Longer lines carry data, not locks.
const maxLine = 256 << 10

// Replay follows the locks of one server. It is not safe for concurrent use.
type Replay struct {
	// Continued says that no command lies between the last sample and the next, so states remain known.
	Continued bool
	table     table
	parser    parser
	lines     *bufio.Reader
	// pending has the operations between ReadSample and EndSample.
	pending []*op
	flushed bool
	counter *commandCounter // nil without [Replay.CountCommands]
}

// period is a stretch of time in which no command was missed.
type period struct {
	number     int
	began, now instant
	first      instant // when the first period began
	// before is the length of all earlier periods, and countsFrom the covered time at ResetCounts.
	before, countsFrom time.Duration
}

// covered is the length of all periods up to a time in the present one.
func (p *period) covered(at instant) time.Duration { return p.before + max(0, at-p.began) }

// next begins a new period.
func (p *period) next(at instant) {
	p.number++
	p.before = p.covered(p.now)
	p.began = at
	p.now = at
	p.first = cmp.Or(p.first, at)
}

// New returns an empty replay.
func New(c Config) *Replay {
	r := &Replay{table: newTable(c), lines: bufio.NewReaderSize(nil, maxLine)}
	r.parser = parser{table: &r.table, inMulti: make(map[string]int), scripts: make(map[string]*script)}
	return r
}

// apply replays an operation on its lock, or on all.
func (t *table) apply(o *op) {
	switch {
	case o.kind == opFlush:
		t.flush(o)
	case o.forced:
		o.lock.force(o)
	default:
		o.lock.apply(o)
	}
}

// isScriptNote reports whether a line is one with which script(1) begins or ends its file, in any language.
func isScriptNote(text string) bool {
	hasField := func(name string) bool { return strings.Contains(text, " ["+name+`="`) }
	return strings.HasSuffix(text, "]") && slices.ContainsFunc([]string{"COMMAND", "TERM", "COMMAND_EXIT_CODE"}, hasField)
}

// isFragment reports whether a line that cannot be parsed seems to be a part of one of MONITOR.
func isFragment(text string) bool {
	before, _, bracket := strings.Cut(text, " [")
	_, stamped := parseNumber(before[max(0, len(before)-len("000001")):])
	hasArgument := strings.Contains(text, `"`) && !isScriptNote(text)
	return bracket && stamped || hasArgument
}

// nextLine returns the next line, or the start of one that is too long.
func (r *Replay) nextLine() (text string, oversized bool, err error) {
	const head = 8 << 10
	raw, err := r.lines.ReadSlice('\n')
	oversized = errors.Is(err, bufio.ErrBufferFull)
	if oversized {
		raw = raw[:head]
	}
	text = string(raw)
	for errors.Is(err, bufio.ErrBufferFull) {
		_, err = r.lines.ReadSlice('\n')
	}
	return text, oversized, err
}

// take parses a line and counts it. It returns false if a command on any key may have been missed.
func (r *Replay) take(l line, oversized, last bool, s *Stats) bool {
	s.Last = timeOf(l.at)
	if s.Commands == 0 {
		s.First = s.Last
	}
	s.Commands++
	if r.counter != nil {
		r.counter.add(l)
	}
	// A filter by key or command leaves no line without arguments, such as MULTI or PING.
	if strings.TrimSpace(l.rest) == "" {
		r.table.input = max(r.table.input, wholeCapture)
	}
	manyKeys := keyStep(l.name) > 0
	switch whole := r.parser.command(l, oversized || last); {
	case oversized:
		s.Oversized++
		return !manyKeys
	case !whole && last:
		s.Cut = true
	case !whole:
		s.Damaged++
		s.Unreadable++
		return false
	}
	return true
}

// skip counts a line of a capture that has no command, and reports whether it is an interruption.
func (r *Replay) skip(text string, oversized, last bool, s *Stats) (interruption bool) {
	text = strings.Trim(text, " \t\r\n\x00\ufeff")
	switch {
	case oversized:
		s.Oversized++
	case text == "":
		return false
	case strings.HasSuffix(text, "OK"): // the reply to MONITOR
		r.table.input = max(r.table.input, wholeCapture)
	case last:
		s.Cut = true
	case s.Commands > 0 && isFragment(text):
		s.Damaged++
		s.Unreadable++
	default:
		s.Damaged++
	}
	return true
}

// ReadCapture replays the output of redis-cli monitor, in UTF-8, to its end. Lines may have a
// prefix. Any other line counts as an interruption. It gives up early, with no commands, if the
// input does not start like such output. The results up to an error remain valid.
func (r *Replay) ReadCapture(in io.Reader) (s Stats, err error) {
	const maxPreamble = 1000 // lines
	t := &r.table
	interrupted := true
	var previous instant
	r.lines.Reset(in)
	r.parser.emit = t.apply
	r.parser.reset = t.forgetStates
	before := t.period.covered(t.period.now)

	for err == nil && (s.Commands > 0 || s.Damaged+s.Oversized < maxPreamble) {
		text, oversized, readErr := r.nextLine()
		err = readErr
		l, ok := parseLine(text)
		// MONITOR escapes CR, so one within a line would hide the commands that follow it.
		if !ok || strings.Contains(strings.TrimSpace(l.rest), "\r") {
			interrupted = r.skip(text, oversized, err != nil, &s) || interrupted
			continue
		}

		if l.at < previous {
			s.Unordered++
		}
		previous = l.at
		// A clock that goes back shows captures that were joined in the wrong order.
		back := l.at < t.period.now-time.Second
		if interrupted || back {
			r.parser.endCall(true)
			t.period.next(l.at)
			if back {
				s.Backwards++
				t.forgetStates()
			}
		}

		l.at = max(l.at, t.period.now)
		t.period.now = l.at
		interrupted = !r.take(l, oversized, err != nil, &s)
		t.trim()
	}

	r.endCapture()

	s.Unreadable = max(s.Unreadable, r.parser.unreadable)
	r.parser.unreadable = 0
	s.ScriptsFiltered = r.parser.sawCall && !r.parser.sawScripted
	s.Covered = t.period.covered(t.period.now) - before
	s.Truncated = t.truncated
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return s, err
}

// endCapture decides what was still open at the end of the input, and records all holds.
func (r *Replay) endCapture() {
	t := &r.table
	r.parser.endCall(true)
	for _, l := range t.locks {
		l.advance(t.period.now)
		l.settle(t.period.now, true)
	}
	t.recordAll(true)
	t.recordUnprovenHolds()
}

// ReadSample parses MONITOR's replies as the server sends them, and keeps the result for
// [Replay.EndSample]. It stops before the first other reply, which it returns the type byte of.
// A published message, which could imitate lines, therefore ends it too.
func (r *Replay) ReadSample(in io.Reader) (s Stats, next byte, err error) {
	r.lines.Reset(in)
	r.pending = r.pending[:0]
	r.table.input = samples
	r.parser.emit = func(o *op) { r.pending = append(r.pending, o) }
	r.parser.reset = func() { r.flushed = true }
	if !r.Continued {
		clear(r.parser.inMulti)
	}
	for {
		text, oversized, err := r.nextLine()
		if err != nil {
			r.parser.endCall(true)
			return s, 0, err
		}
		if text[0] != '+' {
			r.parser.endCall(false)
			return s, text[0], nil
		}
		if l, ok := parseLine(text); !ok || !r.take(l, oversized, false, &s) {
			r.flushed = true
		}
	}
}

// EndSample replays the sample that was last read, and the readings that were taken during it.
func (r *Replay) EndSample(began, ended time.Time, during []Reading) Stats {
	t := &r.table
	from := instantOf(began)
	to := instantOf(ended)
	if n := len(r.pending); n > 0 {
		from = min(from, r.pending[0].at)
		to = max(to, r.pending[n-1].at)
	}

	if !r.Continued || r.flushed {
		t.period.next(from)
	}
	if r.flushed { // when that happened is not kept, so nothing in this sample is reliable
		t.forgetStates()
		r.pending = nil
		during = nil
		r.flushed = false
	}

	t.replayInOrder(r.pending, during, to)

	r.pending = nil
	t.period.now = to
	t.trim()
	s := Stats{Covered: to - from}
	for _, l := range t.locks {
		if l.period == t.period.number { // an expiry within the sample is certain, unlike one in the next gap
			l.advance(to)
		}
		mayBeRetried := l.retries.n > 0 && !l.retries.enough() && to-l.retries.last < retryMemory
		if mayBeRetried && !l.isLock() {
			s.Candidates++
		}
	}
	t.recordAll(false)
	t.dropObsolete()
	s.Truncated = t.truncated
	return s
}

// replayInOrder applies a sample's operations, and between them the readings that were complete by the time to.
func (t *table) replayInOrder(ops []*op, during []Reading, to instant) {
	during = slices.SortedFunc(slices.Values(during), func(a, b Reading) int { return a.To.Compare(b.To) })
	for _, reading := range during {
		if l := t.find(reading.DB, reading.Key, opNone); l != nil && !reading.Free {
			l.read = t.period.number
		}
	}

	for _, o := range ops {
		for ; len(during) > 0 && instantOf(during[0].To) < o.at; during = during[1:] {
			t.observe(during[0])
		}
		t.period.now = o.at
		t.apply(o)
	}
	for _, reading := range during {
		if instantOf(reading.To) <= to {
			t.observe(reading)
		}
	}
}

// Observe takes readings from after the last sample.
func (r *Replay) Observe(readings []Reading) {
	r.table.period.next(r.table.period.now)
	for _, reading := range readings {
		r.table.observe(reading)
	}
	r.table.recordAll(false)
}

// SetQuorumLost says whether too few nodes of a Redlock are reachable for any acquisition to succeed.
func (r *Replay) SetQuorumLost(lost bool) { r.table.quorumLost = lost }

// ResetCounts makes each lock's counts start again. Holders, waiters and findings are kept.
func (r *Replay) ResetCounts() {
	r.table.period.countsFrom = r.table.period.covered(r.table.period.now)
	for _, l := range r.table.locks {
		l.acquisitions = 0
		l.failures = 0
		l.waited = 0
		l.acquirers = nil
	}
}
