package poll

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// Watch polls until ctx ends, and calls emit with a Snapshot after each poll: first as soon as the nodes
// have replied or timed out, then once per interval and at once after [Inspector.Refresh]. A node that
// hangs or is down does not delay the others: it is retried after a pause, and its last known
// copies are shown as unreachable. emit is called from one goroutine, and the next poll waits for it. If a
// server sends keyspace notifications, a known lock is reread a tenth of a second after a write, and a
// Snapshot is emitted. Watch returns ctx's error as soon as ctx ends, even while a node hangs, or
// [ErrWatching] at once.
//
// If a scan takes longer than the interval, Watch enables CLIENT TRACKING on a Redis server, so that new
// locks are in the next Snapshot. Progress.AsOf is set when they may not be.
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
	emit   func(judge.Snapshot)
	wake   chan struct{} // a server has reported a write
	urgent bool          // a Refresh requests an immediate lookup of the servers
	// isScanOptional says that no user waits for the first scan, see Config.Subject.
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
		w.takeChanges()
		w.startPoll(ctx, w.search)
		w.awaitReplies(ctx)
		w.confirm(ctx, false)
		w.show(ctx)
		w.listen(ctx)
		w.pause(ctx, start)
	}
	return ctx.Err()
}

// showFirstKeys polls Config.FirstKeys before the scan, whose first part takes seconds among many locks on a slow link.
func (w *watch) showFirstKeys(ctx context.Context) {
	keys := slices.DeleteFunc(slices.Clone(w.inspector.config.FirstKeys), func(key string) bool {
		return w.layout.Store != dialect.Redis || !dialect.MatchesAny(w.match, key)
	})
	if len(keys) == 0 || len(w.earlierNames()) > 0 {
		return
	}
	w.followServers(ctx)
	w.mu.Lock()
	for _, key := range slices.Concat(keys, w.leaderKeys()) {
		w.mark(w.admit(key))
	}
	w.mu.Unlock()
	w.startPoll(ctx, func(*member, *job) {})
	w.awaitReplies(ctx)
	w.confirm(ctx, false)
	w.show(ctx)
}

// leaderKeys are the stated leaders that each poll must read, since a snapshot without them says that they are missing.
func (w *watch) leaderKeys() (keys []string) {
	for _, s := range w.inspector.config.Statements {
		key, isWhole := s.Key()
		if isWhole && s.Leaders.Value > 0 && slices.Contains(w.match, s.Pattern()) {
			keys = append(keys, key)
		}
	}
	return keys
}

// followGlobs applies what [Inspector.SetAll] has changed.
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

// firstScanFactor multiplies the budget of the first scan.
const firstScanFactor = 12

// search adds the next part of the scan to a job, and the work that a Refresh has requested.
func (w *watch) search(m *member, j *job) {
	if m.rematch {
		m.scanned = store.Progress{}
		m.rematch = false
		m.checked = time.Time{}
		m.previous = time.Time{}
	}
	if m.scanned.Passes > 0 && !m.rescanning && w.needsRescan(m) {
		m.rescanning = true
		m.interrupted = true
	}

	interval := w.inspector.currentInterval()
	share := j.budget
	isFirst := m.scanned.Passes == 0 || m.scanned.Counting || m.rescanning
	if isFirst && !w.isScanOptional {
		share = min(1, share*firstScanFactor)
	}
	j.find = &store.Find{
		Budget: j.budget,
		Limit:  store.Limit{Wall: interval / 4, Server: time.Duration(float64(interval) * share)},
	}
	j.find.Interval = interval
	j.find.OtherDatabases = w.inspector.config.OtherDatabases
	j.find.SlotsMoved = m.rescanning
	j.find.Background = !w.inspector.hasScreen.Load()
	if m.launched.IsZero() {
		j.presumedNames = w.earlierNames()
	}
	if w.history.IsInGap(m.status.Name, w.inspector.now()) {
		j.forceRead = orWithoutTTL(j.forceRead)
	}
	if m.fresh {
		j.forceRead = w.freshKeys()
		j.retry = true
		m.fresh = false
	}
}

// orWithoutTTL extends a selection of keys, which may be nil, by those whose next holder only a read can show.
func orWithoutTTL(selects func(*knownKey) bool) func(*knownKey) bool {
	return func(k *knownKey) bool {
		lacksTTL := slices.ContainsFunc(k.samples, func(s evidence.Sample) bool { return s.Never })
		return lacksTTL || selects != nil && selects(k)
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

// hasUngroupedKey reports whether a key exists and has no group. For any other key the scan matters: it finds the names
// that resemble a missing one, and the other locks of a group, which can show a leak.
func hasUngroupedKey(s *judge.Snapshot, key string) bool {
	if key == "" {
		return false
	}
	pattern := dialect.GroupOf(key)
	if learned := s.Groups.Of(key); learned != nil {
		pattern = learned.Pattern
	}
	isHeld := func(l *judge.Lock) bool { return l.ID.Key == key && l.State == judge.Held }
	return pattern == key && slices.ContainsFunc(s.Locks, isHeld)
}

// pause waits for the next poll. Meanwhile it receives late reports, and rereads the locks that servers
// report as written.
func (w *watch) pause(ctx context.Context, start time.Time) {
	i := w.inspector
	begin := i.now()
	var notified <-chan time.Time // fires when notified keys may be reread; nil if there are none
	for {
		// Even a poll that took longer than the interval is followed by a short pause.
		interval := i.currentInterval()
		now := i.now()
		wait := max(interval/10-now.Sub(begin), interval-now.Sub(start), 0)
		if wait > interval/4 {
			w.scheduler.idle(ctx)
		}
		select {
		case <-time.After(wait):
			return
		case <-i.changed:
		case <-i.refresh:
			w.skipBackoffs()
			return
		case <-i.nudge:
			return
		case r := <-w.replies:
			up := w.up()
			w.applyReply(ctx, r)
			if w.up() != up {
				w.confirm(ctx, false)
				w.show(ctx)
			}
		case <-w.wake:
			if notified == nil {
				notified = time.After(noticeGap)
			}
		case <-notified:
			notified = nil
			if w.reread(ctx) {
				notified = time.After(noticeGap)
			}
			w.show(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// skipBackoffs makes the next poll skip all back-offs and reread values.
func (w *watch) skipBackoffs() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.urgent = true
	for _, m := range w.members {
		m.fresh = true
		m.eager = m.busy
		if !m.busy {
			m.status.NextTry = time.Time{}
		}
	}
}
