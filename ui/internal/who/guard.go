package who

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	"dlock/lockcore/node"
)

const (
	// A server with less free memory or more CPU use is sampled only with Request.Force.
	minFreeMemory, maxCPU = 8 << 20, 0.7
	// The buffer of a stalled sample must fit into the rest of the free memory, even if MONITOR sends
	// surge times what the measured input lets expect, and at least leastSurge bytes a second.
	surge, leastSurge = 8, 16 << 20
	cpuInterval       = 100 * time.Millisecond
	// MONITOR escapes each byte on the server's main thread, which takes up to 80 ms for a command of this size.
	maxCommand = 1 << 20
	// A server that used less CPU time during a stall was held up by its network or its host, and not by MONITOR.
	stallCPU = 500 * time.Millisecond
)

// Harmed has the servers that a sample has blocked. What caused that will happen again and cannot be foreseen,
// so they are not sampled again. The zero value is empty. It is safe for concurrent use.
type Harmed struct{ refusals sync.Map } // by address

// refusal returns nil for a server that no sample has blocked.
func (h *Harmed) refusal(addr string) error {
	stored, _ := h.refusals.Load(addr)
	refusal, _ := stored.(error)
	return refusal
}

// guards is what the checks before a sample remember of a server.
type guards struct {
	cpu, loop  float64 // seconds of CPU time and of [eventLoopTime], as of cpuAt
	cpuAt      time.Time
	resetWorks bool
	longest    time.Duration // the longest sample that the free memory allows, 0 for any
	// stopped lasts for the pause, because INFO forgets a large command within seconds.
	stopped error
	harmed  *Harmed
	// stalled is the last sample if it has stalled, until INFO has shown why.
	stalled *sample
	// received is the server's total input in bytes, and broken says that a sample has failed since.
	received float64
	broken   bool
}

var (
	errNoMonitor = &Refusal{NoMonitor, "the server does not support MONITOR", ", which sampling requires"}
	errKeyDB     = &Refusal{Unsupported, "KeyDB can crash when a client leaves MONITOR", ""}
)

// check rejects a server that a sample could harm. If the server also lacks MONITOR, that is the
// reason: the advice for any other, such as --force or an upgrade, would not help.
func (s *server) check(ctx context.Context, force bool) error {
	err := s.checkSafety(ctx, force)
	if _, refused := errors.AsType[*Refusal](err); refused {
		if info, _ := s.node.Client().Do(ctx, "command", "info", "monitor").Slice(); len(info) == 1 && info[0] == nil {
			return errNoMonitor
		}
	}
	return err
}

func (s *server) checkSafety(ctx context.Context, force bool) error {
	if refusal := cmp.Or(s.harmed.refusal(s.Addr), s.stopped); refusal != nil && !force && s.stalled == nil {
		return refusal
	}
	err := s.checkInfo(ctx, force)
	if !force {
		err = cmp.Or(s.harmed.refusal(s.Addr), s.stopped, err)
	}
	if err != nil || force || s.resetWorks {
		return err
	}

	err = s.node.CheckReset(ctx)
	staged, ok := errors.AsType[*node.StageError](err)
	switch kind := node.Classify(err); {
	case err == nil:
		s.resetWorks = true
		return nil
	case ok && staged.Stage == "RESET" && kind == node.Refused:
		return &Refusal{Risky, "it rejects RESET", ", so it may not end a sample if dlock is suspended"}
	}
	return monitorError(err)
}

// stop ends the sampling of a server that a sample has blocked.
func (s *server) stop(reason string) error {
	s.abort()
	refusal := &Refusal{Risky, reason,
		"; MONITOR blocks the server while it escapes large values, so this run takes no more samples of it"}
	s.harmed.refusals.Store(s.Addr, refusal)
	return refusal
}

// pauseAfterStall pauses the sampling of a server. The next check stops it if the sample was the cause.
func (s *server) pauseAfterStall(m *sample) error {
	s.abort()
	s.stalled = m
	s.stopped = &Refusal{Risky, stallReason, ", so sampling is paused"}
	s.pause.begin(time.Now())
	return s.stopped
}

const stallReason = "it stalled during a sample"

func (s *server) abort() {
	if s.next != nil {
		_ = s.next.conn.Close()
		s.next = nil
	}
	s.budget = budget{} // the refusal need not wait for a refill
}

func (s *server) checkInfo(ctx context.Context, force bool) error {
	text, err := s.node.Client().Info(ctx).Result()
	if kind := node.Classify(err); kind == node.Forbidden || kind == node.Refused {
		if err := s.checkWithoutInfo(ctx); err != nil || force {
			return err
		}
		return &Refusal{Risky, "INFO is rejected", ", so the server's load and free memory are unknown"}
	}
	if err != nil {
		return errors.New(node.Explain(err))
	}

	info := parseInfo(text)
	s.LoneShard = info["cluster_enabled"] == "1" && !s.Shard
	var missing string
	// number reads the first of the fields that the server has.
	number := func(names ...string) float64 {
		for _, name := range names {
			if n, err := strconv.ParseFloat(info[name], 64); err == nil {
				return n
			}
		}
		missing = cmp.Or(missing, names[len(names)-1])
		return 0
	}

	limit := number("maxmemory")
	memory := number("used_memory")
	input := number("client_recent_max_input_buffer")
	// A MONITOR line is about twice as long as its command.
	expected := max(0, 2*1024*number("instantaneous_input_kbps"))
	if s.Samples == 0 {
		s.budget.rate = expected
	}
	s.longest = 0
	if limit > 0 && !force {
		s.longest = longestSample(limit-memory, max(expected, s.budget.rate))
	}

	// Only Linux reports the main thread's share.
	cpu := number("used_cpu_sys_main_thread", "used_cpu_sys") + number("used_cpu_user_main_thread", "used_cpu_user")
	now := time.Now()
	// With I/O threads, Valkey's main thread spins while it waits for work. Newer versions report the rest.
	loop := eventLoopTime(info)
	if active, err := strconv.ParseFloat(info["used_active_time_main_thread"], 64); err == nil {
		cpu = active
		loop = active
	}
	hasIOThreads := info["valkey_version"] != "" && info["io_threads_active"] == "1"
	spins := hasIOThreads && info["used_active_time_main_thread"] == ""
	elapsed := now.Sub(s.cpuAt)
	used := max(cpu-s.cpu, loop-s.loop)
	if elapsed >= cpuInterval {
		s.cpu = cpu
		s.loop = loop
		s.cpuAt = now
	}
	busy := elapsed >= cpuInterval && used/elapsed.Seconds() > maxCPU

	blocked := s.stalled != nil && cpu-s.stalled.cpuBefore >= stallCPU.Seconds()
	s.stalled = nil
	// A line that exceeds the output buffer limit is never sent. A restart resets the count.
	received, _ := strconv.ParseFloat(info["total_net_input_bytes"], 64)
	dropped := s.broken && received-s.received > maxCommand
	s.received = received
	s.broken = false

	if refusal := whyUnsupported(info); refusal != nil {
		return refusal
	}
	switch {
	case force:
	case blocked:
		return s.stop(stallReason)
	case dropped:
		return s.stop("it dropped a sample after over 1 MB of input")
	case missing != "":
		return &Refusal{Risky, "its INFO lacks " + missing, ", so dlock cannot check that a sample is safe"}
	case limit > 0 && s.longest < shortestSample:
		freeMB := math.Ceil(max(1, limit-memory) / (1 << 20))
		return &Refusal{Risky, fmt.Sprintf("it is within %.0f MB of maxmemory", freeMB),
			", so a sample's buffer could cause evictions"}
	case input > maxCommand:
		return &Refusal{Risky, "it has just received a command of over 1 MB",
			", and MONITOR blocks the server while it escapes such values"}
	case elapsed > time.Minute:
		if err := sleep(ctx, cpuInterval); err != nil {
			return err
		}
		return s.checkInfo(ctx, force)
	case busy && spins:
		return &Refusal{Risky, "its I/O threads hide how busy it is", ", so dlock cannot check that a sample is safe"}
	case busy:
		percent := min(100, 100*used/elapsed.Seconds())
		return &Refusal{Risky, fmt.Sprintf("it is %.0f%% busy", percent), ", and MONITOR slows every command"}
	}
	return nil
}

// eventLoopTime is the seconds for which the server has worked, or 0 before Redis 7.2. Unlike CPU time, it includes
// the time in which a CPU limit or a busy host kept the server from running.
func eventLoopTime(info map[string]string) float64 {
	field := "eventloop_duration_sum"
	if info["aof_enabled"] == "1" { // the loop may wait for fsync, which MONITOR does not prolong
		field = "eventloop_duration_cmd_sum"
	}
	micros, _ := strconv.ParseFloat(info[field], 64)
	return micros / 1e6
}

// checkWithoutInfo refuses the servers that [whyUnsupported] would. No ACL can deny HELLO, which has
// the version and the role. KeyDB calls itself Redis 6 there, but it has commands of its own.
func (s *server) checkWithoutInfo(ctx context.Context) error {
	reply, err := s.node.Client().Do(ctx, "hello", 2).Result()
	if err != nil {
		return monitorError(&node.StageError{Stage: node.Auth, Err: err}) // as a sample would, which begins with HELLO
	}
	hello, _ := reply.([]any)
	info := make(map[string]string)
	for i := 0; i+1 < len(hello); i += 2 {
		info[fmt.Sprint(hello[i])] = fmt.Sprint(hello[i+1])
	}
	info["redis_version"] = info["version"]
	if refusal := whyUnsupported(info); refusal != nil {
		return refusal
	}

	found, err := s.node.Client().Do(ctx, "command", "info", "expiremember").Slice()
	switch {
	case len(found) == 1 && found[0] != nil:
		return errKeyDB
	case node.Classify(err).Unanswered():
		return errors.New(node.Explain(err))
	case err != nil && strings.HasPrefix(info["version"], "6."):
		return &Refusal{Unsupported, "it may be KeyDB, which can crash when a client leaves MONITOR",
			"; allow INFO, so that dlock can tell"}
	}
	return nil
}

func parseInfo(text string) map[string]string {
	info := make(map[string]string)
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		info[name] = value
	}
	return info
}

// whyUnsupported refuses a server that cannot be sampled even with Request.Force.
func whyUnsupported(info map[string]string) *Refusal {
	var major, minor int
	_, _ = fmt.Sscanf(info["redis_version"], "%d.%d", &major, &minor)
	_, keyDB := info["mvcc_depth"]
	isTooOld := major < 6 || major == 6 && minor < 2
	switch {
	case keyDB:
		return errKeyDB
	case major > 0 && isTooOld:
		return &Refusal{Unsupported, "time-limited sampling requires Redis 6.2 or later", ""}
	case info["role"] == "slave" || info["role"] == "replica":
		return &Refusal{Unsupported, "it is a replica", ", and clients send their commands to the primary"}
	}
	return nil
}

// longestSample is how long a sample may be, with so many bytes free and so many expected each second.
func longestSample(free, rate float64) time.Duration {
	seconds := (free - minFreeMemory) / max(surge*rate, leastSurge)
	return time.Duration(min(max(seconds, 0), time.Hour.Seconds()) * float64(time.Second))
}

// fit shortens a sample to what the free memory allowed at the last check.
func (g *guards) fit(d time.Duration) time.Duration { return min(d, cmp.Or(g.longest, d)) }

// sampleReader passes MONITOR's output to a parser, and notes why it ended. It cuts the sample
// within an oversized line, and after the line that uses up the allowed bytes.
type sampleReader struct {
	stream  io.Reader
	allowed int64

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
		if timed, ok := r.stream.(interface{ Started() time.Time }); ok && r.repliedAt.Sub(timed.Started()) < d/2 {
			return &Refusal{Unsupported, "its WAIT returns before the timeout", ", so a sample ends at once"}
		}
		return nil
	case '>':
		return &Refusal{Unsupported, "a client publishes on dlock:sample", ", which ends each sample"}
	}
	return &Refusal{Unsupported, "its MONITOR output is not in the format of Redis", ", which sends simple strings"}
}
