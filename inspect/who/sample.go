package who

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"dlock/lockcore/node"
)

// timerSlack is how late a server may end a sample. At the lowest hz setting, it checks its timers once a second.
const timerSlack = 1100 * time.Millisecond

// sample is the output of one MONITOR command. A [stream] reads it into memory, so that the
// limits of sampleReader apply while the previous sample is still being evaluated.
type sample struct {
	planned time.Duration

	outputMu sync.Mutex
	output   strings.Builder

	// The session may read the other fields once done is closed.
	done chan struct{}
	sampleReader
	start  node.SampleStart
	before usage // at the last check
	// opened and closed are by this process's clock. first and last are the times of lines, by the server's.
	opened, closed time.Time
	first, last    time.Time
	// observed is opened by [store.Now], to which the server's offset applies. After a sleep, that clock stays ahead
	// of a wall clock that is set back.
	observed time.Time
	// refusal is why the guards have ended the sample at its start.
	refusal error
	err     error
	next    *sample // nil at the end of a stream
}

func (m *sample) read() {
	lines := bufio.NewReader(&m.sampleReader)
	for more := true; more; {
		var line string
		line, m.err = lines.ReadString('\n')
		m.outputMu.Lock()
		m.output.WriteString(line)
		m.outputMu.Unlock()
		m.readTime(line)
		more = m.err == nil && line[0] == '+'
	}
	m.closed = time.Now()
}

// readTime reads the time with which a line of MONITOR begins.
func (m *sample) readTime(line string) {
	stamp, _, isWhole := strings.Cut(line, " ")
	whole, fraction, _ := strings.Cut(stamp, ".")
	seconds, secondsErr := strconv.ParseUint(strings.TrimPrefix(whole, "+"), 10, 32)
	micros, microsErr := strconv.ParseUint(fraction, 10, 20)
	if !isWhole || secondsErr != nil || microsErr != nil {
		return
	}
	m.last = time.UnixMicro(int64(seconds*1e6 + micros))
	if m.first.IsZero() {
		m.first = m.last
	}
}

// text returns the output so far.
func (m *sample) text() string {
	m.outputMu.Lock()
	defer m.outputMu.Unlock()
	return m.output.String()
}

func (m *sample) isDone() bool {
	select {
	case <-m.done:
		return true
	default:
		return false
	}
}

// length is the time that the output covers, by the server's clock.
func (m *sample) length() time.Duration {
	if m.reply == ':' { // the timer has ended it
		return max(m.last.Sub(m.first), m.planned)
	}
	return max(m.last.Sub(m.first), 0)
}

// rate is the bytes per second that the server has sent. A sample that was interrupted may have
// lasted long after its last line.
func (m *sample) rate() float64 {
	open := min(m.closed.Sub(m.opened), m.planned)
	return float64(m.bytes) / max(m.length(), open, time.Millisecond).Seconds()
}

func (m *sample) hasStalled() bool {
	return errors.Is(m.err, os.ErrDeadlineExceeded) || m.length() > m.planned+timerSlack
}

// isComplete reports whether the server has ended the sample on time, so that its connection can take another.
func (m *sample) isComplete() bool {
	wasRead := m.reply == ':' && m.err == nil
	return wasRead && !m.hasStalled() && m.endedEarly(m.planned) == nil
}

// continues reports whether no command was missed since the stream's previous sample, which ended at a time.
// The server's count of commands decides, since a server that lacks CPU time can pause between any two commands.
func (m *sample) continues(previousEnd time.Time) bool {
	const longestRestart = 5 * time.Millisecond
	if m.start.Counted {
		return m.start.Missed == 0
	}
	return m.first.Sub(previousEnd).Abs() <= longestRestart
}

// sampleReader passes MONITOR's output to a parser, and notes why it ended. It cuts the sample
// within an oversized line, and after the line that uses up the allowed bytes.
type sampleReader struct {
	stream    io.Reader
	allowed   int64
	requested time.Time

	bytes int64
	line  int  // bytes of the current line so far
	cut   bool // dlock has ended the sample
	// reply is the type of the first reply that is no MONITOR line, and repliedAt its time.
	reply     byte
	repliedAt time.Time
}

func (r *sampleReader) oversized() bool { return r.line > maxCommand }

func (r *sampleReader) Read(p []byte) (int, error) {
	if r.cut {
		return 0, io.EOF
	}
	n, err := r.stream.Read(p)
	passed := 0
	for part := range bytes.Lines(p[:n]) {
		if r.line == 0 && r.reply == 0 && part[0] != '+' {
			r.reply = part[0]
			r.repliedAt = time.Now()
		}
		passed += len(part)
		r.bytes += int64(len(part))
		r.line += len(part)
		if part[len(part)-1] == '\n' && !r.oversized() {
			r.line = 0
		}
		r.cut = r.oversized() || r.line == 0 && r.bytes >= r.allowed
		if r.cut {
			return passed, io.EOF
		}
	}
	return n, err
}

// endedEarly refuses a server whose sample of d ended with anything but WAIT's timeout.
// Another sample would end in the same way, and report that no client was seen.
func (r *sampleReader) endedEarly(d time.Duration) *Refusal {
	switch r.reply {
	case 0, '-': // the parser reports the error
		return nil
	case ':':
		if r.repliedAt.Sub(r.requested) < d/2 {
			return &Refusal{Unsupported, "its WAIT returns before the timeout", ", so a sample ends at once"}
		}
		return nil
	case '>':
		return &Refusal{Unsupported, "a client publishes on dlock:sample", ", which ends each sample"}
	}
	return &Refusal{Unsupported, "its MONITOR output is not in the format of Redis", ", which sends simple strings"}
}
