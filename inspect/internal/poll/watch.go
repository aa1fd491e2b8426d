package poll

import (
	"context"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/judge"
)

// Watch polls until ctx ends, and calls emit with a Snapshot after each poll: first as soon as the nodes
// have replied or timed out, then once per interval and at once after [Inspector.Refresh]. A node that
// hangs or is down does not delay the others: it is retried after a pause, and its last known
// copies are shown as unreachable. emit is called from one goroutine, and the next poll waits for it. If a
// server sends keyspace notifications, a known lock is reread a tenth of a second after a write, and a
// Snapshot is emitted. Watch returns ctx's error as soon as ctx ends, even while a node hangs, or
// [ErrWatching] at once if this Inspector already runs a Watch.
//
// If a scan takes longer than the interval, Watch enables CLIENT TRACKING on a Redis server, so that new
// locks are in the next Snapshot. Progress.AsOf is set when a Snapshot may lack new locks.
//
// When a node fails or returns, every lock is classified again. With more than 4,000 locks that is slow, so
// two Snapshots are emitted: in the first only the visible locks are updated.
//
// A new lock is left out of a Snapshot until every reachable node was queried for it, so that a running
// scan causes no false state such as partial.
func (i *Inspector) Watch(ctx context.Context, emit func(judge.Snapshot)) error {
	in := newInspection(i, forWatch)
	in.scheduler = newWatchScheduler(in)
	return (&watch{inspection: in, emit: emit}).run(ctx)
}

type watch struct {
	*inspection
	emit func(judge.Snapshot)
	// urgent is set by a Refresh. The next poll then looks up at once which servers belong to the deployment.
	wake   chan struct{}
	urgent bool // a Refresh requests an immediate lookup of the servers
	// isScanOptional says that the first scan may run as slowly as later scans. It is set once Config.Subject, the only
	// key that the caller cares about, turns out to be held and to belong to no group.
	isScanOptional bool
}

func (w *watch) run(ctx context.Context) error {
	i := w.inspector
	if !i.live.CompareAndSwap(nil, w.inspection) {
		return ErrWatching
	}
	defer i.live.Store(nil)
	defer w.keepNames()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w.wake = make(chan struct{}, 1)
	w.followEarlier()
	w.showFirstKeys(ctx)

	for ctx.Err() == nil {
		start := i.now()
		w.applyAllQueued()
		w.followServers(ctx)
		w.followGlobs()
		w.queueHoldChanges()
		w.startPoll(ctx, w.addScan)
		w.awaitReplies(ctx)
		w.confirm(ctx, false)
		w.show(ctx)
		w.continuePreviews(ctx)
		w.listen(ctx)
		w.pause(ctx, start)
	}
	return ctx.Err()
}

// followGlobs updates the globs that the Watch scans for, after [Inspector.SetAll] has turned the scan of all keys on
// or off. Known keys that match none of the new globs are queued for classification, which may drop them.
func (w *watch) followGlobs() {
	match := w.inspector.globs()
	if slices.Equal(match, w.match) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.narrowed = len(match) < len(w.match)
	w.match = match
	for _, m := range w.members {
		m.rematch = true
	}
	for _, k := range w.known {
		if !dialect.MatchesAny(match, k.key) {
			w.mark(k)
		}
	}
}

// show builds and emits a snapshot, and another one if the scheduler has deferred work.
func (w *watch) show(ctx context.Context) {
	w.applyAllQueued()
	for again := ctx.Err() == nil; again; {
		p := w.compose()
		w.isScanOptional = w.isScanOptional || hasUngroupedKey(&p.Snapshot, w.inspector.config.Subject)
		w.emit(p.Snapshot)
		again = p.again
	}
}

// Suspend closes the connections on which servers report new keys to a Watch. The Watch opens them again by itself. If
// dlock's process is stopped without a call of Suspend, a server stops sending these reports within two seconds.
func (i *Inspector) Suspend() {
	for _, s := range i.deployment.Layout().Servers {
		if server, ok := s.(interface{ Suspend() }); ok {
			server.Suspend()
		}
	}
}
