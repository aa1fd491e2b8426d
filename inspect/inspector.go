package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

// ErrNoNode is returned when no configured node answered at all.
var ErrNoNode = errors.New("no node answers")

// ErrWatching is returned by [Inspector.Watch] while another Watch of the same
// Inspector is running.
var ErrWatching = errors.New("this inspector is already watching")

// Inspector looks at the locks of one deployment. It is safe for concurrent
// use; at most one Watch runs at a time.
type Inspector struct {
	deployment Deployment
	config     Config
	quorum     int
	now        func() time.Time
	seq        atomic.Uint64
	live       atomic.Pointer[inspection] // of the running Watch

	refresh chan struct{} // somebody wants a look at once
	nudge   chan struct{} // a Get has read what a running Watch does not know
	changed chan struct{} // the interval was changed

	mu       sync.Mutex
	interval time.Duration
	visible  []string // what a person looks at; its array is never changed
}

// New makes an inspector of the given nodes, which stay the caller's to close.
// One node is a single deployment: a server, the master that sentinels name, or
// all primaries of a cluster. Several are independent voters, and the quorum is
// floor(N/2)+1 of them. It panics without a node, and if a cluster is one of
// several. It does no I/O.
func New(nodes []*node.Node, c Config) *Inspector {
	if len(nodes) == 0 {
		panic("inspect: New needs at least one node")
	}
	if len(nodes) > 1 && slices.ContainsFunc(nodes, func(n *node.Node) bool { return n.Topology() == node.Cluster }) {
		panic("inspect: a cluster is no voter among others")
	}
	return onRedis(nodes, c, time.Now)
}

// withDefaults fills in what a Config leaves open.
func withDefaults(c Config) Config {
	c.Match = slices.Clone(c.Match)
	if len(c.Match) == 0 {
		c.Match = []string{DefaultMatch}
	}
	if c.All {
		for _, p := range dialect.Patterns() {
			if !slices.Contains(c.Match, p) {
				c.Match = append(c.Match, p)
			}
		}
	}
	if c.Prefix == "" {
		c.Prefix = dialect.DlockPrefix
	}
	if c.Interval <= 0 {
		c.Interval = DefaultInterval
	}
	c.Interval = max(c.Interval, MinInterval)
	if c.StuckAfter <= 0 {
		c.StuckAfter = DefaultStuckAfter
	}
	if c.ScanBudget <= 0 {
		c.ScanBudget = DefaultScanBudget
	}
	c.ScanBudget = min(c.ScanBudget, 1)
	if c.ScanCount <= 0 {
		c.ScanCount = 500
	}
	if c.MaxKeys <= 0 {
		c.MaxKeys = 1_000_000
	}
	if c.EventRing <= 0 {
		c.EventRing = 5000
	}
	if c.Tombstone <= 0 {
		c.Tombstone = 10 * time.Second
	}
	return c
}

// Look takes one complete look: it scans all nodes in parallel for
// Config.Match and samples what it finds. Each command is bounded by its
// node's timeout; the scan as a whole is bounded by ctx only. The error wraps
// [ErrNoNode] when no node answered, or is that of ctx; the Snapshot holds
// what is known in either case. A node that answers but refuses us counts as
// answering; its NodeStatus says so. The error's text may hold bytes from a
// server. The end of ctx ends the look at once, also while a node hangs; what
// was asked of that node is given up in the background, at its timeout or when
// it is closed.
func (i *Inspector) Look(ctx context.Context) (Snapshot, error) {
	i.deployment.LookUp(ctx, nil)
	return newInspection(i, forLook).look(ctx)
}

// Get looks at these keys only and never scans. A key that no node has comes
// back as a Lock that is Expired, or Unknown if silent nodes could decide.
// It reads the values in any case, however sure a Watch may be of them. While a
// Watch runs, what it knows of a lock's history is in the answer, and what was
// read corrects the Watch. The error and the end of ctx are as for [Inspector.Look].
func (i *Inspector) Get(ctx context.Context, keys ...string) (Snapshot, error) {
	i.deployment.LookUp(ctx, nil)
	wanted := slices.Compact(slices.Sorted(slices.Values(keys)))
	in, live := newInspection(i, forGet), i.live.Load()
	in.agenda = named{everything{in}, wanted}
	in.learnFrom(live, wanted)
	for _, key := range in.expect(live, wanted) {
		in.enter(key)
	}
	in.ask(ctx, func(_ *member, j *job) { j.fresh = everyKey })
	in.settle(ctx)
	in.confirm(ctx, false)
	if in.teach(live, wanted) {
		signal(i.nudge)
	}
	return in.compose().Snapshot, in.failure(ctx)
}

// Refresh makes a running Watch look at once: nodes that are down are tried
// again, refused commands too, and values are read again, of up to some
// thousand locks from the top of the list. It does not wait for the look.
func (i *Inspector) Refresh() {
	signal(i.refresh)
}

// signal wakes who waits for c, which has room for one: now or when it next
// waits.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// SetInterval sets the time between two looks of a Watch, running or to come.
// It is at least [MinInterval].
func (i *Inspector) SetInterval(d time.Duration) {
	i.mu.Lock()
	i.interval = max(d, MinInterval)
	i.mu.Unlock()
	signal(i.changed)
}

func (i *Inspector) currentInterval() time.Duration {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.interval
}

// failure is the error of a look that is over.
func (in *inspection) failure(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	reasons := make([]string, 0, len(in.members))
	for _, m := range in.members {
		switch m.status.State {
		case NodeDown, NodePending:
			reasons = append(reasons, fmt.Sprintf("%s (%s): %s", m.status.Name, m.status.Addr, m.status.Error))
		default:
			return nil
		}
	}
	return fmt.Errorf("%w: %s", ErrNoNode, strings.Join(reasons, "; "))
}

func onRedis(nodes []*node.Node, c Config, now func() time.Time) *Inspector {
	c = withDefaults(c)
	return newInspector(newDeployment(nodes, Options{Prefix: c.Prefix, ScanCount: c.ScanCount, MaxKeys: c.MaxKeys, Now: now}), c, now)
}

// Open makes an inspector of servers of any kind, see package store. Several servers are
// independent voters. It panics without a server, and does no I/O.
func Open(servers []Server, c Config) *Inspector {
	l := &Layout{Topology: Redlock, Servers: slices.Clone(servers)}
	switch len(servers) {
	case 0:
		panic("inspect: Open needs at least one server")
	case 1:
		l.Topology = Single
	}
	return newInspector(l, c, time.Now)
}

// newInspector makes an inspector of a deployment, with now as its clock.
func newInspector(d Deployment, c Config, now func() time.Time) *Inspector {
	c = withDefaults(c)
	i := &Inspector{
		deployment: d, config: c, quorum: 1, now: now, interval: c.Interval,
		refresh: make(chan struct{}, 1), nudge: make(chan struct{}, 1), changed: make(chan struct{}, 1),
	}
	if l := d.Layout(); l.Topology == Redlock {
		i.quorum = Quorum(len(l.Servers))
	}
	return i
}

func (i *Inspector) newHistory() *tracker {
	c := i.config
	return newTracker(Rules{Quorum: i.quorum, Prefix: c.Prefix, StuckAfter: c.StuckAfter, Tombstone: c.Tombstone, EventRing: c.EventRing, Earlier: c.Earlier})
}

func (in *inspection) look(ctx context.Context) (Snapshot, error) {
	in.ask(ctx, func(_ *member, j *job) { j.find = &Find{Budget: j.budget} })
	in.settle(ctx)
	in.renew(ctx)
	in.confirm(ctx, false)
	return in.compose().Snapshot, in.failure(ctx)
}
