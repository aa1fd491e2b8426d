package metrics

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/internal/lockcache"
	"dlock/lockcore"
	"dlock/lockcore/metrics/group"
)

// Collector is a prometheus.Collector over the snapshots of one Watch. It is
// safe for concurrent use; Observe must be called for one Snapshot after the
// other.
type Collector struct {
	set        *group.Set
	hold, wait *prometheus.HistogramVec
	endings    *prometheus.CounterVec
	stated     *statedDescs

	// Only Observe uses these. The classes hold for these globs and the present groups.
	classes  lockcache.Classes[class]
	match    []string
	ended    map[string]int64 // holds, by group that has a place
	read     lastRead
	verdicts statedVerdicts
	problems []Problem

	mu     sync.Mutex
	last   *inspect.Snapshot // without its locks and events; nil before the first
	tally  tally
	ranked bool // the largest groups have been given room
	seen   uint64
	missed uint64
	passes int
	outage time.Duration // without quorum, in all
	events map[inspect.EventKind]uint64
}

// New makes a Collector with room for so many groups of locks; below 1 it is
// group.MaxGroups. Each group has about 35 series.
func New(groups int) *Collector {
	c := &Collector{set: group.NewSet(groups), ended: make(map[string]int64), events: make(map[inspect.EventKind]uint64)}
	c.stated = newStatedDescs()
	for _, k := range inspect.EventKinds() {
		c.events[k] = 0
	}
	histogram := func(name, help string, buckets ...float64) *prometheus.HistogramVec {
		return prometheus.NewHistogramVec(prometheus.HistogramOpts{Namespace: namespace, Name: name, Help: help, Buckets: buckets}, []string{labelGroup})
	}
	c.hold = histogram("hold_seconds", "Hold time of locks with a known start and end, seen in at least two polls.",
		1, 5, 15, 60, 300, 1800, 7200, 43200)
	c.wait = histogram("wait_seconds", "Wait time before the holds in dlock_hold_seconds, for locks that dlock acquired.",
		.01, .1, .5, 1, 5, 15, 60, 300, 1800)
	c.endings = prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: namespace, Name: "hold_endings_total",
		Help: "Holds that were seen, by group and ending: released, expired, lost (as in a restart or failover) or unknown (not read shortly before the expiry, or possibly evicted).",
	}, []string{labelGroup, "ending"})
	return c
}

// Observe takes in the next Snapshot of the Watch. It classifies only the locks that are not
// the same pointers as in the previous Snapshot, and holds up no scrape meanwhile. It
// keeps the locks of s until the next call.
func (c *Collector) Observe(s inspect.Snapshot) {
	c.mu.Lock()
	ranked := c.ranked
	c.mu.Unlock()
	known, scanned := scannedPart(s)
	if scanned && !ranked {
		// Names that come first must not keep out those that many locks have, nor a search's finds the chosen keys.
		for _, onlyFound := range []bool{false, true} {
			c.set.AddLargest(func(yield func(string) bool) {
				for _, l := range known.Locks {
					if l.OnlyFound == onlyFound && l.State != inspect.Expired && s.Watched(l) && !yield(resource(l.ID.Key)) {
						return
					}
				}
			})
		}
	}
	// A node that does not serve cannot be scanned, and its finding must count all the same.
	t := count(&s, lockcache.Each(nil), c.set.Of)
	if !scanned || !slices.Equal(c.match, s.Scan.Match) {
		c.classes, c.match = lockcache.Classes[class]{}, s.Scan.Match
	}
	c.problems = nil
	if scanned {
		t = c.countGroups(&known)
	}
	c.verdicts.count(&t, &s, c.set.Of)
	c.read.keepProblems(&t, &s)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ranked, c.tally = ranked || s.Scan.Passes > 0, t
	fresh, missed := s.NewEvents(c.seen)
	c.seen = s.EventCount()
	c.missed += missed
	counted := countedHolds(&s, fresh)
	for _, e := range fresh {
		c.events[e.Kind]++
		if e.Held.Known && counted[e.Key] {
			g := c.set.Use(resource(e.Key), s.At, c.drop)
			c.hold.WithLabelValues(g).Observe(e.Held.Value.Seconds())
			if e.Waited.Known {
				c.wait.WithLabelValues(g).Observe(e.Waited.Value.Seconds())
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Endings)) {
		g, e := c.set.Use(resource(name), s.At, c.drop), s.Endings[name]
		for ending, n := range map[string]int64{"released": e.Released, "expired": e.Expired, "lost": e.Lost, "unknown": e.Unknown} {
			c.endings.WithLabelValues(g, ending).Add(float64(n))
			c.ended[g] += n
		}
	}
	s.Locks, s.Events = nil, nil
	c.passes += c.newPasses(&s)
	c.outage += timeWithoutQuorum(c.last, &s)
	c.last = &s
}

// scannedPart returns the snapshot with the locks whose number is known, and false if that is so of none. A slow first
// scan covers the chosen keys long before the others, and their alerts need not wait.
func scannedPart(s inspect.Snapshot) (part inspect.Snapshot, isKnown bool) {
	if s.Scan.Passes > 0 {
		return s, true
	}
	if !s.Scan.CoversChosenKeys() {
		return s, false
	}
	s.Locks = slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool { return !s.Scan.Covers(l) })
	return s, true
}

// countedHolds says by key whether the holds that these events end count as those of a lock. A key
// that is not watched may be data, so its name must not become a label or take a group's place.
func countedHolds(s *inspect.Snapshot, events []inspect.Event) map[string]bool {
	counted := make(map[string]bool)
	for _, e := range events {
		if e.Held.Known {
			counted[e.Key] = !e.Perhaps
		}
	}
	if len(counted) == 0 {
		return nil
	}
	for _, l := range s.Locks {
		if _, ended := counted[l.ID.Key]; ended {
			counted[l.ID.Key] = s.Watched(l)
		}
	}
	return counted
}

// newPasses returns the scans that have completed since the last Snapshot. Progress.Passes is the lowest
// count among the readable nodes, so it jumps in either direction when a node fails or returns.
func (c *Collector) newPasses(s *inspect.Snapshot) int {
	if c.passes == 0 {
		return s.Scan.Passes
	}
	sameNode := func(a, b inspect.NodeStatus) bool { return a.Name == b.Name && a.Up() == b.Up() }
	if !slices.EqualFunc(c.last.Target.Nodes, s.Target.Nodes, sameNode) {
		return 0
	}
	return max(0, s.Scan.Passes-c.last.Scan.Passes)
}

// countGroups adds up a Snapshot, with zeros for groups that have a place and no lock.
func (c *Collector) countGroups(s *inspect.Snapshot) tally {
	use := func(name string) string { return c.set.Use(name, s.At, c.drop) }
	// The first count displaces no group: its lock may stand further down the list.
	c.classes.Update(s.Locks, s.At, func(l *inspect.Lock) (class, bool) { return classOf(s, l, c.set.Of), true })
	t := count(s, c.classes.Representatives(), c.set.Of)
	c.problems = c.listProblems(s, t.leaks) // before a displaced group resets the classes
	if c.placeProblems(t, s.At) {
		t = count(s, lockcache.Each(s.Locks), c.set.Of)
	}
	for _, name := range c.set.Groups() {
		if t.groups[name] != nil {
			use(name)
		}
	}
	if t.groups[group.Other] != nil && c.set.Yields(s.At) {
		t = count(s, lockcache.Each(s.Locks), use)
	}
	for _, name := range c.set.Groups() {
		if t.groups[name] == nil {
			t.groups[name] = &groupTally{}
		}
	}
	return t
}

// drop deletes the series of a group that has given up its place.
func (c *Collector) drop(name string) {
	c.classes = lockcache.Classes[class]{} // locks that counted as "other" may have a group
	delete(c.ended, name)
	c.hold.DeleteLabelValues(name)
	c.wait.DeleteLabelValues(name)
	c.endings.DeletePartialMatch(prometheus.Labels{labelGroup: name})
}

// Describe implements prometheus.Collector.
func (c *Collector) Describe(descs chan<- *prometheus.Desc) {
	for _, d := range slices.Concat(described, c.stated.all) {
		descs <- d
	}
	c.hold.Describe(descs)
	c.wait.Describe(descs)
	c.endings.Describe(descs)
}

// Collect implements prometheus.Collector.
func (c *Collector) Collect(metrics chan<- prometheus.Metric) {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := sink{metrics}
	for kind, n := range c.events {
		out.counter(descEvents, float64(n), string(kind))
	}
	out.counter(descEventsMissed, float64(c.missed))
	out.counter(descNoQuorum, c.outage.Seconds())
	c.hold.Collect(metrics)
	c.wait.Collect(metrics)
	c.endings.Collect(metrics)
	if c.last == nil {
		out.gauge(descBlind, 1)
		out.gauge(descComplete, 0)
		return
	}
	out.counter(descPasses, float64(c.passes))
	out.look(*c.last)
	out.target(c.last.Target)
	out.gauge(descNodesVoting, float64(c.last.Voting()))
	for _, n := range c.last.Target.Nodes {
		out.node(n)
		out.gauge(descNodeVotes, truth(c.last.Votes(n)), label(n.Name), label(n.Addr))
		out.nodeFindings(n, c.last.Findings)
	}
	out.tally(c.tally)
	out.stated(c.stated, c.tally)
}

// sink sends metrics to whoever collects them.
type sink struct{ to chan<- prometheus.Metric }

func (out sink) gauge(d *prometheus.Desc, v float64, labels ...string) {
	out.to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}

func (out sink) counter(d *prometheus.Desc, v float64, labels ...string) {
	out.to <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, v, labels...)
}

// seconds sends a duration if it is known.
func (out sink) seconds(d *prometheus.Desc, v inspect.Maybe[time.Duration], labels ...string) {
	if v.Known {
		out.gauge(d, v.Value.Seconds(), labels...)
	}
}

func (out sink) number(d *prometheus.Desc, v inspect.Maybe[int], labels ...string) {
	if v.Known {
		out.gauge(d, float64(v.Value), labels...)
	}
}

func (out sink) moment(d *prometheus.Desc, at time.Time, labels ...string) {
	if !at.IsZero() {
		out.gauge(d, float64(at.UnixMilli())/1000, labels...)
	}
}

func (out sink) look(s inspect.Snapshot) {
	out.gauge(descBlind, truth(s.Blind()))
	out.gauge(descComplete, truth(s.Complete))
	out.gauge(descBehind, truth(!s.Scan.AsOf.IsZero() || !s.Scan.Dropped.IsZero()))
	out.moment(descLastLook, s.At)
	out.gauge(descInterval, s.Interval.Seconds())
	if s.Target.Up() == 0 {
		return // the rest is unknown
	}
	age := time.Duration(0)
	if !s.Scan.Oldest.IsZero() {
		age = max(0, s.At.Sub(s.Scan.Oldest))
	}
	out.gauge(descAnswerAge, age.Seconds())
	out.gauge(descKeys, float64(s.Scan.Keys))
	out.gauge(descPending, float64(s.Scan.Pending))
}

func (out sink) target(t inspect.Target) {
	out.gauge(descTarget, 1, string(t.Topology))
	out.gauge(descNodes, float64(len(t.Nodes)))
	out.gauge(descNodesUp, float64(t.Up()))
	out.gauge(descNodesUnread, float64(t.Unreadable()))
	out.gauge(descNodesNeeded, float64(t.Needed()))
}

func (out sink) node(n inspect.NodeStatus) {
	name := label(n.Name)
	up := n.Up()
	out.gauge(descNodeInfo, 1, name, label(n.Addr), string(n.State), label(n.Role), label(n.Version), label(n.Eviction))
	out.gauge(descNodeUp, truth(up), name)
	out.moment(descNodeAnswer, n.SampledAt, name)
	if !up {
		return // the rest was true when it answered last
	}
	out.moment(descNodeQuarantine, n.QuarantineEnds, name, label(n.Addr))
	out.seconds(descNodeRTT, n.RTT, name)
	out.seconds(descNodeOffset, n.ClockOffset, name)
	out.number(descNodeLocks, n.Locks, name)
	out.number(descNodeReplicas, n.Replicas, name)
	out.seconds(descNodeLag, n.ReplicaLag, name)
	out.gauge(descNodeCommands, float64(n.Commands), name)
	out.gauge(descNodeLook, n.LookTime.Seconds(), name)
	out.gauge(descNodeDenied, float64(len(n.Denied)), name)
}

func (out sink) nodeFindings(n inspect.NodeStatus, all []inspect.NodeFinding) {
	found := make(map[finding]int)
	for _, f := range all {
		if slices.Contains(f.Nodes, n.Name) {
			found[finding{id: label(f.ID), severity: f.Severity}]++
		}
	}
	for f, times := range found {
		out.gauge(descNodeFindings, float64(times), label(n.Name), label(n.Addr), f.id, string(f.severity))
	}
}

func (out sink) tally(t tally) {
	for name, g := range t.groups {
		for i, n := range g.states {
			out.gauge(descLocks, float64(n), name, string(states[i]))
		}
		for i, n := range g.flags {
			out.gauge(descFlagged, float64(n), name, string(flags[i]))
		}
		out.gauge(descBlocking, float64(g.blocking), name)
		out.gauge(descSilent, float64(g.silent), name)
		out.gauge(descSuspect, float64(g.suspect), name)
		out.number(descMuted, inspect.Maybe[int]{Value: g.muted, Known: g.muted > 0}, name)
		out.number(descWaiters, g.waiters, name)
		out.seconds(descOldestHold, g.oldest, name)
	}
	for name, n := range t.unreadSuspects {
		out.gauge(descSuspect, float64(n), name)
	}
	for p, n := range t.problems {
		out.gauge(descStatus, float64(n), p.group, p.status.String())
	}
	for name, n := range t.leaked {
		out.gauge(descLeaked, float64(n), name)
	}
	for f, n := range t.findings {
		out.gauge(descFindings, float64(n), label(f.id), string(f.severity), f.about)
	}
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// resource is what stands for a key in its group's name.
func resource(key string) string {
	return strings.TrimPrefix(dialect.LabelOf(key), lockcore.DefaultPrefix)
}

// label makes bytes of a server a label: valid UTF-8, printable, and short.
func label(s string) string {
	const most = 80
	if len(s) > most {
		s = s[:most]
	}
	return strings.Map(func(r rune) rune {
		if r == utf8.RuneError || !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, s)
}
