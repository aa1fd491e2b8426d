package inspect

import (
	"context"
	"errors"
	"net"
	"strconv"
	"strings"
	"time"

	"dlock/lockcore"

	"github.com/redis/go-redis/v9"
)

const (
	// factsAge is how long what changes with a server's settings is good for,
	// and pulseAge what changes by itself.
	factsAge = 30 * time.Second
	pulseAge = 5 * time.Second
)

// facts are what a server tells about itself. Each is optional: what it does
// not tell, or does not permit us to ask, has its zero value.
type facts struct {
	at    time.Time // of TIME, INFO and ROLE
	setAt time.Time // of CONFIG

	role    string // "master", "replica"
	master  string // host:port that a replica follows
	version string
	clock   clockReading
	jump    time.Duration // how far the clock last jumped
	jumped  time.Time     // when that was seen

	runID     string
	uptime    Maybe[time.Duration]
	restarted time.Time // when it was seen that the server is another one than before
	replaced  time.Time // before the first word of that one
	cluster   bool
	replID    string
	behind    bool // a replica without a working link to its master
	loading   bool // what it has on disk or from its master is being read in
	replicas  Maybe[int]
	lag       Maybe[time.Duration] // of the replica that is furthest behind
	good      Maybe[int]           // replicas that count for min-replicas-to-write

	eviction         string
	maxMemory        Maybe[int64]
	usedMemory       Maybe[int64]
	evicted          Maybe[int64]
	aof              Maybe[bool]
	saveFailed       bool
	appendFailed     bool
	save             Maybe[string]
	stopsOnSaveError Maybe[bool]
	minReplicas      Maybe[int]
	notifies         bool       // it sends keyspace notifications
	openSlots        *openSlots // nil if it is not known, or no server of a cluster

	marker marker
}

// clockReading is a server's clock beside ours.
type clockReading struct {
	known  bool
	server time.Time
	ours   time.Time     // halfway between question and answer
	slack  time.Duration // half of that time: how wrong the comparison can be
}

// offset is the server's wall clock minus ours.
func (c clockReading) offset() time.Duration { return c.server.Sub(c.ours.Round(0)) }

// jumpLeast is by how much a clock must have been set to be called a jump.
const jumpLeast = 100 * time.Millisecond

// clockJump tells by how much a server's clock was set between two readings. It
// is measured against both of our clocks and the smaller result counts, since
// ours may have been set, or this machine suspended.
func clockJump(before, after clockReading) (time.Duration, bool) {
	if !before.known || !after.known {
		return 0, false
	}
	elapsed := after.ours.Sub(before.ours) // monotonic
	byElapsed := after.server.Sub(before.server) - elapsed
	byWall := after.offset() - before.offset()
	if byElapsed > 0 != (byWall > 0) {
		return 0, false
	}
	jump := byWall
	if byElapsed.Abs() < byWall.Abs() {
		jump = byElapsed
	}
	// Besides what was measured wrongly, NTP slews by half a millisecond per
	// second.
	return jump, jump.Abs() > jumpLeast+before.slack+after.slack+elapsed.Abs()/1000
}

// relinked reports whether a connection was made since the server was asked about
// itself: it may be another run of it, which has forgotten what the last one had.
func (p *probe) relinked() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.linked.After(p.facts.at)
}

// lastLink is before the last questions for which a connection was made.
func (p *probe) lastLink() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.linked
}

// learn asks the server about itself if that was long ago, or if it may be another
// run than the one that was asked.
func (p *probe) learn(ctx context.Context, c *cost) error {
	relinked := p.relinked()
	p.mu.Lock()
	f := p.facts
	p.mu.Unlock()
	settings := f.setAt.IsZero() || p.Now().Sub(f.setAt) >= factsAge
	if !settings && p.Now().Sub(f.at) < pulseAge && !f.behind && !f.loading && !relinked {
		return nil // what makes a list incomplete is asked about until it is over
	}
	before := f
	b := p.batch()
	var sent, received time.Time
	var answers []func()
	ask := func(command string, use func(reply any), args ...any) {
		if !p.allowed(command) {
			return
		}
		cmd := b.ask(ctx, args...)
		answers = append(answers, func() {
			reply, err := cmd.Result()
			if err != nil && !errors.Is(err, redis.Nil) {
				p.note(command, err)
				return
			}
			use(reply)
		})
	}
	f.clock, f.role, f.master, f.behind = clockReading{}, "", "", false
	ask("TIME", func(reply any) {
		if t, ok := readTime(reply); ok {
			half := received.Sub(sent) / 2
			f.clock = clockReading{known: true, server: t, ours: sent.Add(half), slack: half}
		}
	}, "time")
	ask("ROLE", func(reply any) { f.role, f.master, f.behind = readRole(reply) }, "role")
	// No marker is stored where one node decides alone.
	if f.marker = (marker{}); p.of.topology == Redlock {
		key, read := lockcore.NodeKey(p.Prefix), func(reply any) { f.marker = readMarker(reply) }
		if p.allowed("GETRANGE") {
			ask("GETRANGE", read, "getrange", key, 0, longestSide)
		} else {
			ask("GET", read, "get", key)
		}
	}
	forgetInfo(&f)
	ask("INFO", func(reply any) {
		text, _ := reply.(string)
		readInfo(&f, text)
	}, "info")
	if settings {
		f.eviction, f.notifies = "", false
		f.save, f.stopsOnSaveError, f.minReplicas = Maybe[string]{}, Maybe[bool]{}, Maybe[int]{}
		f.openSlots = nil
		if p.of.topology == Cluster {
			ask("CLUSTER", func(reply any) {
				text, _ := reply.(string)
				f.openSlots = readOpenSlots(text)
			}, "cluster", "nodes")
		}
		for _, name := range []string{"maxmemory-policy", "save", "stop-writes-on-bgsave-error", "min-replicas-to-write", "notify-keyspace-events"} {
			ask("CONFIG", func(reply any) { readSetting(&f, name, reply) }, "config", "get", name)
		}
	}
	sent, received, err := p.send(ctx, c, b)
	if err != nil {
		return err
	}
	for _, answer := range answers {
		answer()
	}
	f.at = received
	if settings {
		f.setAt = received
	}
	if jump, ok := clockJump(before.clock, f.clock); ok {
		f.jump, f.jumped = jump, received
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if before.runID != "" && f.runID != "" && before.runID != f.runID {
		f.restarted, f.replaced = received, received
		if p.linked.After(before.at) {
			f.replaced = p.linked
		}
	}
	p.facts = f
	return nil
}

func (p *probe) known() facts {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.facts
}

func readTime(reply any) (time.Time, bool) {
	parts, ok := reply.([]any)
	if !ok || len(parts) != 2 {
		return time.Time{}, false
	}
	seconds, ok1 := readInt(parts[0])
	micros, ok2 := readInt(parts[1])
	// Anything beyond this is no clock but nonsense, and would overflow.
	const year2262 = 9_200_000_000
	if !ok1 || !ok2 || seconds < 0 || seconds > year2262 || micros < 0 || micros > 999_999 {
		return time.Time{}, false
	}
	return time.Unix(seconds, micros*1000), true
}

// partial says why a server that answers may lack keys that there are, "" if
// nothing it told shows that.
func (f *facts) partial(t Topology) string {
	switch {
	case f.loading:
		return "is still reading its data, and has what it has read so far"
	case f.behind:
		return "is a replica whose link to its master is down, so what it has may be old, or nothing"
	case f.cluster && t != Cluster:
		return "is one shard of a cluster and has only part of the keys"
	default:
		return ""
	}
}

// copies reports whether the server is a replica that has what another one has, which
// is found at addr: its master, or another replica of that.
func (f facts) copies(other facts, addr string) bool {
	return f.role == "replica" &&
		(f.master != "" && (f.master == addr || f.master == other.master) || f.replID != "" && f.replID == other.replID)
}

// masterOf names the member of which another one is a replica, "" if it is none of
// these: then what it has stands for a server that nobody else speaks for.
func (r *roster) masterOf(m *member) string {
	if r.layout.Topology != Redlock || m.status.State != NodeReplica {
		return ""
	}
	f := m.facts
	for _, other := range r.members {
		// One that is down has not told that it is a master.
		of := other.facts
		if other != m && of.role != "replica" && f.copies(of, other.status.Addr) {
			return other.status.Name
		}
	}
	return ""
}

// readRole reads the answer to ROLE: what a replica follows, and whether it is
// cut off from it.
func readRole(reply any) (role, master string, behind bool) {
	parts, ok := reply.([]any)
	if !ok || len(parts) == 0 {
		return "", "", false
	}
	switch parts[0] {
	case "master":
		return "master", "", false
	case "slave", "replica":
		if len(parts) >= 3 {
			host, ok1 := parts[1].(string)
			port, ok2 := readInt(parts[2])
			if ok1 && ok2 {
				master = net.JoinHostPort(host, strconv.FormatInt(port, 10))
			}
		}
		if len(parts) >= 4 {
			link, ok := parts[3].(string)
			behind = ok && link != "connected"
		}
		return "replica", master, behind
	default:
		return "", "", false
	}
}

// readSetting takes in the answer to CONFIG GET of one name.
func readSetting(f *facts, name string, reply any) {
	var value string
	ok := false
	switch parts := reply.(type) {
	case []any:
		if len(parts) == 2 {
			value, ok = parts[1].(string)
		}
	case map[any]any:
		value, ok = parts[name].(string)
	}
	if !ok {
		return
	}
	switch name {
	case "maxmemory-policy":
		f.eviction = value
	case "save":
		f.save = Known(value)
	case "stop-writes-on-bgsave-error":
		f.stopsOnSaveError = Known(value == "yes")
	case "notify-keyspace-events":
		f.notifies = strings.Contains(value, "K")
	case "min-replicas-to-write":
		if n, err := strconv.Atoi(value); err == nil && n >= 0 {
			f.minReplicas = Known(n)
		}
	}
}

// readInt reads an integer reply, or a string reply that holds one.
func readInt(reply any) (int64, bool) {
	switch v := reply.(type) {
	case int64:
		return v, true
	case string:
		n, err := strconv.ParseInt(v, 10, 64)
		return n, err == nil
	default:
		return 0, false
	}
}

// marker is what a node goes by that may have forgotten some of dlock's own locks. Its
// fields are those of lockcore.Marker, and it is zero if it is not known.
type marker struct {
	There, Missing bool
	Until          time.Time
	Longest        time.Duration
	Run            string
}

func readMarker(reply any) marker {
	text, _ := reply.(string)
	m, ok := lockcore.ParseMarker(text)
	return marker{There: ok, Missing: text == "", Until: m.Until, Longest: m.Longest, Run: m.Run}
}
