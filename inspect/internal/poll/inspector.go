package poll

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
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// ErrNoNode is returned when no configured node replied.
var ErrNoNode = errors.New("no node is reachable")

// ErrTooMany is returned by a Look that finds more keys than Config.LookMost; use a Stream then.
var ErrTooMany = errors.New("too many locks for one scan")

// ErrWatching is returned by [Inspector.Watch] while another Watch of the same
// Inspector is running.
var ErrWatching = errors.New("this inspector is already watching")

// Inspector reads the locks of one deployment. It is safe for concurrent use; at most one Watch runs at a
// time.
type Inspector struct {
	deployment store.Deployment
	config     Config
	quorum     int
	now        func() time.Time
	slept      func(from, to time.Time) time.Duration
	seq        atomic.Uint64
	all        atomic.Bool                // scan the keys outside Config.Match too; the current Config.All
	hasScreen  atomic.Bool                // a screen shows the locks: SetVisible has been called
	live       atomic.Pointer[inspection] // the inspection of the running Watch, or nil
	throttle   throttle
	guards     guards
	hung       hungServers
	polled     polledSamples

	maskedScopes []string // see [judge.Statements.MaskedScopes]

	refresh chan struct{} // requests an immediate poll
	nudge   chan struct{} // ends a Watch's pause, as when a Get has read a changed value
	changed chan struct{} // the interval was changed

	mu       sync.Mutex
	interval time.Duration
	visible  []string // the keys on screen; replaced, never modified
	earlier  []string // the keys that the previous Watch listed when it ended
}

// New returns an inspector of a deployment, with now as its clock.
func New(d store.Deployment, c Config, now func() time.Time) *Inspector {
	c = WithDefaults(c)
	i := &Inspector{
		deployment: d, config: c, quorum: 1, now: now, slept: store.Slept, interval: c.Interval,
		refresh: make(chan struct{}, 1), nudge: make(chan struct{}, 1), changed: make(chan struct{}, 1),
	}
	i.maskedScopes = c.Statements.MaskedScopes(c.MaskedStatements)
	i.all.Store(c.All)
	i.hung.timedOut = make(map[string]time.Time)
	i.throttle.slots = make(chan struct{}, maxSending)
	if l := d.Layout(); l.Topology == evidence.Redlock {
		i.quorum = judge.Majority(len(l.Servers))
	}
	return i
}

func (i *Inspector) newHistory() *judge.History {
	c := i.config
	layout := i.deployment.Layout()
	return judge.NewHistory(judge.Rules{
		Memory:         c.Memory,
		Holds:          c.Holds,
		Mask:           true,
		AssumedLocks:   c.AssumedLocks,
		DoubtsChosen:   c.DoubtsMatch,
		Quorum:         i.quorum,
		Prefix:         c.Prefix,
		StuckAfter:     c.StuckAfter,
		AwaitAge:       c.AwaitAge,
		Tombstone:      c.Tombstone,
		EventRing:      c.EventRing,
		Libraries:      layout.Libraries,
		Data:           c.Data,
		Store:          layout.Store,
		LocksElsewhere: wholeKeys(c.WatchedElsewhere),
		Muted:          c.Muted,
		Statements:     c.Statements,
		MaskedScopes:   i.maskedScopes,
	})
}

// wholeKeys returns the keys that some glob names in full, without a wildcard, or nil if there are none.
func wholeKeys(globs []string) (keys map[string]bool) {
	for _, glob := range globs {
		key, isKey := dialect.GlobName(glob)
		if !isKey {
			continue
		}
		if keys == nil {
			keys = make(map[string]bool)
		}
		keys[key] = true
	}
	return keys
}

// Look takes one complete snapshot: it scans all nodes in parallel for Config.Match and reads the keys that it finds.
// Each command is bounded by its node's timeout, and the whole scan only by ctx.
//
// The error wraps [ErrNoNode] if no node replied, or is that of ctx; the Snapshot holds what is known in either case.
// A node that denies access has replied; its NodeStatus has the reason. The error's text may hold bytes from a
// server.
//
// Canceling ctx returns at once, even while a node hangs, unless Config.ReadAfterCancel is set. The request to that
// node ends in the background, at its timeout or when the node is closed.
func (i *Inspector) Look(ctx context.Context) (judge.Snapshot, error) {
	i.deployment.LookUp(ctx, nil)
	in := newInspection(i, forLook)
	if i.config.ReadAfterCancel > 0 && ctx.Err() == nil {
		return in.lookBeyondCancel(ctx)
	}
	return in.look(ctx)
}

func (in *inspection) look(ctx context.Context) (judge.Snapshot, error) {
	find := func() *store.Find {
		return &store.Find{Budget: in.inspector.config.ScanBudget, GiveUp: in.inspector.config.LookMost}
	}
	in.startPoll(ctx, func(_ *member, j *job) { j.find = find() })
	in.awaitReplies(ctx)
	givesUp := func() bool { return in.tooManyKeys && !in.inspector.config.Discover }
	if !givesUp() && !in.isScanCanceled() {
		_ = in.rescan(ctx, func(members []*member) error {
			for _, m := range members {
				m.interrupted = true
				in.launch(ctx, m, job{find: find()})
			}
			in.awaitReplies(ctx)
			return nil
		})
	}
	if givesUp() {
		return in.compose().Snapshot, ErrTooMany
	}
	in.rereadStale(ctx)
	in.confirm(ctx, false)
	err := in.failure(ctx)
	if err == nil && in.tooManyKeys {
		err = ErrTooMany
	}
	return in.compose().Snapshot, err
}

// Get reads these keys and never scans. A key that no node has is returned as a Lock that is Expired, or Unknown if
// unreachable nodes could change the verdict. A free lock that only the first waiter in its queue can acquire has the
// finding "reserved". Get reads each key's value, unless ctx comes from [AsPoll]. While a Watch runs, the result
// includes the lock's history, and the Watch is updated with what Get read. Errors and cancellation are as for
// [Inspector.Look]. Once a quorum has replied, it waits only briefly for a node whose last request has timed out.
//
// Only Get returns a value that may be a secret, see [dialect.Libraries.Shows]. A scan reports a hash of such a value
// as the token. While a Watch runs, Get reports the hash too, so that Get and Watch show the same token for a lock.
func (i *Inspector) Get(ctx context.Context, keys ...string) (judge.Snapshot, error) {
	return i.get(ctx, keys, i.config.MaskNamed)
}

// get implements Get. With found, a value that may be a secret is replaced with its hash, as for a key that a scan has
// found.
func (i *Inspector) get(ctx context.Context, keys []string, found bool) (judge.Snapshot, error) {
	i.deployment.LookUp(ctx, nil)
	wanted := slices.Compact(slices.Sorted(slices.Values(keys)))
	in := newInspection(i, forGet)
	live := i.live.Load()
	in.scheduler = named{fullScheduler{in}, wanted}
	in.copyFromWatch(live, wanted)
	in.markHung()
	in.replies = make(chan reply, len(in.members)) // an unreachable node may reply after the Get has returned
	in.history.Mask = found || live != nil
	in.history.ShowsPossibleTokens = i.config.ShowsPossibleTokens && live == nil
	in.history.Sought = nil
	for _, key := range in.keysForGet(live, wanted) {
		in.enter(key)
	}

	if isPoll(ctx) {
		i.polled.dropOld(i.now())
		in.polled = &i.polled
		defer i.polled.keep(&in.table)
	}

	i.throttle.skipUnresponsive(in)
	in.startPoll(ctx, func(_ *member, j *job) {
		if !isPoll(ctx) {
			j.forceRead = everyKey
		}
	})
	in.awaitReplies(ctx)
	in.findParts(ctx, wanted)
	in.confirm(ctx, false)
	if in.queueForWatch(live, wanted) {
		store.Signal(i.nudge)
	}

	s := in.compose().Snapshot
	in.reserved(ctx, &s)
	if i.config.OtherDatabases && live == nil {
		in.locate(ctx, &s)
	}
	return s, in.failure(ctx)
}

// Refresh makes a running Watch poll at once. That poll retries nodes that are down and commands that were
// denied, and rereads the values of the first 4,000 locks. Refresh does not wait for it.
func (i *Inspector) Refresh() {
	store.Signal(i.refresh)
}

// SetInterval sets the time between two polls, at least [MinInterval], of the running Watch and later ones.
func (i *Inspector) SetInterval(d time.Duration) {
	i.mu.Lock()
	i.interval = max(d, MinInterval)
	i.mu.Unlock()
	store.Signal(i.changed)
}

// SetAll sets whether scans also cover the keys outside Config.Match, as Config.All does. It affects a running Watch
// too.
func (i *Inspector) SetAll(all bool) {
	i.all.Store(all)
	store.Signal(i.nudge)
}

// globs returns the patterns that are currently scanned for.
func (i *Inspector) globs() []string {
	if match := i.config.Match; i.all.Load() && !slices.Contains(match, "*") {
		return append(slices.Clip(match), "*")
	}
	return i.config.Match
}

func (i *Inspector) currentInterval() time.Duration {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.interval
}

// failure returns the error for a finished Look, Get or Stream: that of ctx, or [ErrNoNode] if no node has replied.
func (in *inspection) failure(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	reasons := make([]string, 0, len(in.members))
	for _, m := range in.members {
		switch m.status.State {
		case judge.NodeDown, judge.NodePending:
			reasons = append(reasons, fmt.Sprintf("%s (%s): %s", m.status.Name, m.status.Addr, m.status.Error))
		default:
			return nil
		}
	}
	return fmt.Errorf("%w: %s", ErrNoNode, strings.Join(reasons, "; "))
}

// Scripting reports the reachable nodes of t on which the Redis user may not run scripts, and so cannot acquire locks.
// Scripting itself runs no script and writes nothing. Polls do not check this permission: a read-only user needs no
// scripts, and each denial appears in the server's log.
func (i *Inspector) Scripting(ctx context.Context, t judge.Target) []judge.NodeFinding {
	found := make([]evidence.Scripting, len(t.Nodes))
	var asked sync.WaitGroup
	for n, node := range t.Nodes {
		if server, ok := i.deployment.Layout().Named(node.Name).(store.Scripter); ok && node.Up() {
			asked.Go(func() { found[n] = server.Scripting(ctx) })
		}
	}
	asked.Wait()
	where := make(map[evidence.Scripting][]string)
	for n, node := range t.Nodes {
		where[found[n]] = append(where[found[n]], node.Name)
	}
	return judge.ScriptingFindings(where)
}
