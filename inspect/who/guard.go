package who

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"dlock/lockcore/node"
)

const (
	// A server with less free memory or more CPU use is sampled only with Request.Force.
	minFreeMemory, maxCPU = 8 << 20, 0.7
	// A server that evicts keys needs more: room for a value of 5 MB and its line of MONITOR, which escapes a byte with
	// up to four. By default it drops a sample whose output is larger than this.
	minFreeIfEvicting = 32 << 20
	// The buffer of a stalled sample must fit into the rest of the free memory, even if MONITOR sends
	// surge times what the measured input lets expect, and at least leastSurge bytes a second.
	surge, leastSurge = 8, 16 << 20
	// The load is measured over a time between these.
	cpuInterval, longestCPUInterval = 100 * time.Millisecond, time.Minute
	// MONITOR escapes each byte on the server's main thread, which takes up to 80 ms for a command of this size.
	maxCommand = 1 << 20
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
	usage   usage         // at the last check
	longest time.Duration // the longest sample that the free memory allows, 0 for any
	// stopped lasts for the pause, because INFO forgets a large command within seconds.
	stopped error
	harmed  *Harmed
	// stalled is the last sample if it has stalled, until INFO has shown why.
	stalled *sample
	// broken says that a sample has failed since the last check.
	broken bool
	// refused is the last sample if a guard has ended it, until the next INFO.
	refused *refusedSample
	// lastEnding is from the last line of the last sample to its end. checkedEnding is for [Session.checkForHarm].
	lastEnding, checkedEnding Stall
}

// refusedSample is a sample that a guard has ended at its start. MONITOR was running by then, so the large command
// that the guard saw arriving can still block the server.
type refusedSample struct {
	before usage
	// timedOut says that the server has not replied in time since.
	timedOut bool
}

// wasBlocked reports whether the last sample has blocked the server.
func (g *guards) wasBlocked(now usage) bool {
	if g.refused != nil { // load alone proves nothing, since it may be why the sample was refused
		return g.refused.timedOut && now.showsEscaping(g.refused.before)
	}
	return g.stalled != nil && now.showsBlocking(g.stalled.before)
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

var (
	errNoMonitor = &Refusal{NoMonitor, "the server does not support MONITOR", ", which sampling requires"}
	errKeyDB     = &Refusal{Unsupported, "KeyDB can crash when a client leaves MONITOR", ""}
)

// check rejects a server that a sample could harm.
func (s *server) check(ctx context.Context, force bool) error {
	return s.preferNoMonitor(ctx, s.checkSafety(ctx, force))
}

// preferNoMonitor replaces a refusal if the server also lacks MONITOR: the advice for any other
// reason, such as --force or an upgrade, would not help.
func (s *server) preferNoMonitor(ctx context.Context, err error) error {
	if _, refused := errors.AsType[*Refusal](err); refused {
		if info, _ := s.node.Client().Do(ctx, "command", "info", "monitor").Slice(); len(info) == 1 && info[0] == nil {
			return errNoMonitor
		}
	}
	return err
}

func (s *server) checkSafety(ctx context.Context, force bool) error {
	refusal := cmp.Or(s.harmed.refusal(s.Addr), s.stopped)
	needsInfo := force || s.stalled != nil || s.refused != nil
	if refusal != nil && !needsInfo {
		return refusal
	}
	err := s.checkInfo(ctx, force)
	if !force {
		err = cmp.Or(s.harmed.refusal(s.Addr), s.stopped, err)
	}
	return err
}

// pauseIfRisky takes the result of a check.
func (s *server) pauseIfRisky(r Request, err error) {
	refusal, ok := errors.AsType[*Refusal](err)
	isRisky := ok && refusal.Cause.YieldsToForce()
	if isRisky && r.Persistent && s.stopped == nil {
		s.stopped = err
		s.pause.begin(time.Now())
	}
}

// stop ends the sampling of a server that a sample has blocked.
func (s *server) stop(reason string) error {
	s.budget = budget{} // the refusal need not wait for a refill
	refusal := &Refusal{Risky, reason,
		"; MONITOR blocks the server while it escapes large values, so this run takes no more samples of it"}
	s.harmed.refusals.Store(s.Addr, refusal)
	return refusal
}

// pauseAfterStall pauses the sampling of a server. The next check stops it if the sample was the cause.
func (s *server) pauseAfterStall(m *sample) error {
	s.budget = budget{} // the refusal need not wait for a refill
	s.stalled = m
	s.stopped = &Refusal{Risky, stallReason, ", so sampling is paused"}
	// The stall counts towards the pause, which does not grow: a link may stall any number of times.
	s.pause.until = m.requested.Add(firstPause)
	s.pause.length = max(s.pause.length, firstPause)
	return s.stopped
}

const stallReason = "it stalled during a sample"

func (s *server) checkInfo(ctx context.Context, force bool) error {
	asked := time.Now()
	text, err := s.node.Client().Info(ctx).Result()
	if kind := node.Classify(err); kind == node.Forbidden || kind == node.Refused {
		if err := s.checkWithoutInfo(ctx); err != nil || force {
			return err
		}
		return &Refusal{Risky, "INFO is rejected", ", so the server's load and free memory are unknown"}
	}
	if err != nil {
		timedOut := time.Since(asked) >= s.node.Timeout()
		if timedOut && s.refused != nil {
			s.refused.timedOut = true
		}
		// If this connection was closed too, the link has dropped the sample, and not the server.
		s.broken = s.broken && timedOut
		return errors.New(node.Explain(err))
	}

	info := parseInfo(text)
	if s.node.FollowPrimary(ctx, info["role"], asked) {
		return s.checkInfo(ctx, force)
	}
	now := info.usage()
	s.LoneShard = info["cluster_enabled"] == "1" && !s.Shard
	if s.Samples == 0 {
		s.budget.rate = now.monitorRate()
	}
	blocked := s.wasBlocked(now)
	// A line that exceeds the output buffer limit is never sent.
	dropped := s.broken && now.showsLargeInput(s.usage)
	s.stalled = nil
	s.refused = nil
	s.broken = false
	loadIsKnown := now.since(s.usage) <= longestCPUInterval

	err = s.assess(info, s.budget.rate, force)
	refusal, _ := errors.AsType[*Refusal](err)
	showsNoPressure := err == nil || refusal != nil && refusal.Cause == Unguarded
	switch {
	case force, whyUnsupported(info) != nil:
	case blocked:
		s.recordStall()
		return s.stop(stallReason)
	case dropped:
		s.recordStall()
		return s.stop("it dropped a sample after over 1 MB of input")
	case showsNoPressure && !loadIsKnown:
		if err := sleep(ctx, cpuInterval); err != nil {
			return err
		}
		return s.checkInfo(ctx, force)
	}
	return err
}

// assess refuses a server whose INFO shows that a sample could harm it. rate is the bytes per second of its last sample.
func (g *guards) assess(info serverInfo, rate float64, force bool) error {
	now := info.usage()
	load := g.measureLoad(now)
	limit := info.number("maxmemory")
	free := limit - info.number("used_memory")
	g.longest = 0
	if limit > 0 && !force {
		g.longest = longestSample(free-info.memoryReserve(), max(now.monitorRate(), rate))
	}

	if refusal := whyUnsupported(info); refusal != nil {
		return refusal
	}
	switch {
	case force:
	case info.missingField() != "" && info["redis_version"] == "": // such as the demo's embedded nodes
		return &Refusal{Risky, "the server is not a full Redis, and does not report its load",
			", so dlock cannot check that a sample is safe"}
	case limit > 0 && info.hasNumber("used_memory") && g.longest < shortestSample:
		freeMB := math.Ceil(max(1, free) / (1 << 20))
		return &Refusal{Risky, fmt.Sprintf("it is within %.0f MB of maxmemory", freeMB),
			", so a sample's buffer could cause evictions"}
	case info.number("client_recent_max_input_buffer") > maxCommand:
		return &Refusal{Risky, "it has just received a command of over 1 MB",
			", and MONITOR blocks the server while it escapes such values"}
	case load > maxCPU && info.hidesLoad():
		return &Refusal{Risky, "its I/O threads hide how busy it is", ", so dlock cannot check that a sample is safe"}
	case load > maxCPU:
		return &Refusal{Risky, fmt.Sprintf("it is %.0f%% busy", min(100, 100*load)), ", and MONITOR slows every command"}
	case info.missingField() != "": // last, since --force is bad advice for a server under pressure
		return &Refusal{Unguarded, "the server does not fully report its load and memory",
			" (its INFO lacks " + info.missingField() + "), so dlock cannot check that a sample is safe"}
	}
	return nil
}

// measureLoad returns the share of the time since the last check in which the server was busy.
// It returns 0 if that time is too short or too long to show the present load.
func (g *guards) measureLoad(now usage) float64 {
	before := g.usage
	elapsed := now.since(before)
	if max(elapsed, now.at.Sub(before.at)) < cpuInterval {
		return 0
	}
	g.usage = now
	if elapsed > longestCPUInterval {
		return 0
	}
	g.usage = now.withRatesSince(before)
	return max(g.usage.cpuRate, (now.loop-before.loop)/elapsed.Seconds())
}

// checkWithoutInfo refuses the servers that [whyUnsupported] would. No ACL can deny HELLO, which has
// the version and the role. KeyDB calls itself Redis 6 there, but it has commands of its own.
func (s *server) checkWithoutInfo(ctx context.Context) error {
	asked := time.Now()
	reply, err := s.node.Client().Do(ctx, "hello", 2).Result()
	if err != nil {
		return monitorError(&node.StageError{Stage: node.Auth, Err: err}) // as a sample would, which begins with HELLO
	}
	hello, _ := reply.([]any)
	info := make(serverInfo)
	for i := 0; i+1 < len(hello); i += 2 {
		info[fmt.Sprint(hello[i])] = fmt.Sprint(hello[i+1])
	}
	if s.node.FollowPrimary(ctx, info["role"], asked) {
		return s.checkWithoutInfo(ctx)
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

// whyUnsupported refuses a server that cannot be sampled even with Request.Force.
func whyUnsupported(info serverInfo) *Refusal {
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
		return errReplica
	}
	return nil
}

// memoryReserve is the free memory that no sample may count on.
func (info serverInfo) memoryReserve() float64 {
	if info["maxmemory_policy"] == "noeviction" {
		return minFreeMemory
	}
	return minFreeIfEvicting
}

// longestSample is how long a sample may be, with so many bytes to spare and so many expected each second.
func longestSample(spare, rate float64) time.Duration {
	seconds := spare / max(surge*rate, leastSurge)
	return time.Duration(min(max(seconds, 0), time.Hour.Seconds()) * float64(time.Second))
}

// fit shortens a sample to what the free memory allowed at the last check.
func (g *guards) fit(d time.Duration) time.Duration { return min(d, cmp.Or(g.longest, d)) }
