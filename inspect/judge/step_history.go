package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect/internal/timetext"
	"dlock/inspect/trace"
)

// History is the state that all locks share between refreshes: events, node outages and statistics. A
// refresh, or step, calls Begin, then Step for each lock, then End.
type History struct {
	Rules
	eventLog eventLog
	locks    *lockHistories
	steps    int
	// now and interval are those of the current step.
	now      time.Time
	interval time.Duration
	last     time.Time // the time of the last step, zero before the first
	voted    []string  // cached by [Case.votes]
	pending  []Event   // the events of the current step
	Room     Room
	buffers  verdictBuffers
	current  Case      // the lock being classified
	opened   openTrack // and its track
	nodes    nodeHistories
	// quorumLostAt is since when too few nodes have been able to vote, or zero. quarantined says that
	// a quarantine is the cause now.
	quorumLostAt time.Time
	quarantined  bool
	voteChecks   voteChecks
	notified     notified
	// restored has the recent undos, by key.
	restored map[string]restoration
	// groups are those of the log as the step began, so that no verdict depends on the order of the locks.
	groups Groups
	// ended has the holds that have ended in this step, and endings those of the last, by [dialect.LabelOf].
	ended, endings map[string]Endings
	extract        bool // it is a copy, and must not add to the log what the original adds too
	alarms         map[string]*alarm
	leaks          map[string]*leak // by pattern
	alarmed        []alarmedLock
}

func NewHistory(r Rules) *History {
	if r.Holds == nil {
		r.Holds = new(HoldLog)
	}
	r.Holds.Seed(MemoryOrNone(r.Memory).Groups())
	return &History{
		Rules:    r,
		eventLog: eventLog{size: r.EventRing},
		locks:    newLockHistories(maxLockEvents),
		nodes:    nodeHistories{},
		alarms:   map[string]*alarm{},
		leaks:    map[string]*leak{},
	}
}

// Extract returns a new History with only the events and statistics of these locks.
func (t *History) Extract(keys []string) *History {
	out := NewHistory(t.Rules)
	out.steps = t.steps
	out.extract = true
	for pattern, k := range t.leaks {
		if k.first != "" {
			summary := *k
			summary.members = nil
			summary.changed = false
			out.leaks[pattern] = &summary
		}
	}
	for _, key := range keys {
		out.copyAlarms(t, key)
		if one := t.locks.of(key); one != nil {
			copied := out.locks.open(key)
			copied.stats = one.stats
			copied.expired = one.expired
			copied.retaken = one.retaken
			copied.lost = one.lost
			copied.unexplained = one.unexplained
			copied.ring.events = one.ring.view()
		}
	}
	return out
}

// Begin starts a step, and adds a Gap event if the last one was long ago. It uses the wall clock, since the
// monotonic one may stop while the machine sleeps.
func (t *History) Begin(now time.Time, interval time.Duration) {
	t.now = now
	t.interval = interval
	t.groups = t.Holds.Groups(now)
	if t.last.IsZero() {
		return
	}
	if pause := now.Round(0).Sub(t.last.Round(0)); pause > longPause(interval) {
		text := "no samples for " + timetext.Rounded(pause) + "; events may have been missed"
		t.Add(Event{At: now, Kind: Gap, Text: text})
	}
}

// longPause is the longest time without samples after which a change is still reported as having just happened.
func longPause(interval time.Duration) time.Duration { return 3*interval + time.Second }

// End finishes the step, and returns the keys that have new events or need another step for their alarm. It
// completes the findings that depend on several locks, so the step's locks must not be published before.
func (t *History) End() (changed []string) {
	changed = t.endAlarms()
	t.steps++
	t.last = t.now
	t.endings = t.ended
	t.ended = nil
	t.groups = t.Holds.Groups(t.now)

	slices.SortStableFunc(t.pending, func(a, b Event) int {
		return cmp.Or(a.At.Compare(b.At), strings.Compare(a.Key, b.Key))
	})
	for _, e := range t.pending {
		if e.Kind == NodeWentUp && e.Why().Has(CauseFailover) {
			t.addFailoverCounts(&e)
		}
		t.eventLog.add(e)
		if e.Key != "" {
			t.locks.add(e)
			changed = append(changed, e.Key)
		}
	}

	t.pending = nil
	if !t.extract {
		t.locks.dropIdle(t.Holds.DropObsolete(t.now))
	}
	return changed
}

// Add adds an event to the current step, or to the next if none is in progress.
func (t *History) Add(e Event) {
	if e.Kind == NodeFell {
		t.nodes.of(e.Node).markDown(e.At)
	}
	if e.Kind == NodeWentUp {
		t.recordFailover(&e)
		t.nodes.of(e.Node).markUp(e.Why().Failover)
	}
	if e.Forced() && !t.extract {
		t.Holds.Force(e.Key, trace.TokenHash(e.Token), e.At)
	}
	if e.Restarted() {
		t.nodes.of(e.Node).markRestarted()
	}
	t.pending = append(t.pending, e)
}

// Away records an outage of a node, in which it may have lost its data.
func (t *History) Away(node string, at time.Time) { t.nodes.of(node).recordOutage(at) }

// WasAwaySince reports whether a node has had an outage after this time.
func (t *History) WasAwaySince(node string, at time.Time) bool {
	return t.nodes.of(node).wasAwaySince(at)
}

// RanOn clears a node's outage, because the server kept running and has lost nothing.
func (t *History) RanOn(node string) { t.nodes.of(node).clearOutage() }

// ShowGroups sets the snapshot's group statistics.
func (t *History) ShowGroups(s *Snapshot) {
	s.Groups = t.groups
	s.Endings = t.endings
}

// ShowEvents sets the snapshot's events.
func (t *History) ShowEvents(s *Snapshot) { t.eventLog.show(s) }
