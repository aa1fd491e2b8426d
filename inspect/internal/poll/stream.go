package poll

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

const (
	// streamPage is roughly how many keys, from all nodes together, make one batch. A much larger batch no
	// longer fits in the CPU cache.
	streamPage = 2000
	// maxDeferred bounds the keys that a Stream defers to its end.
	maxDeferred = 100_000
)

// Stream is [Inspector.Look] for any number of locks. It emits them in batches of a few thousand as they are found,
// each batch with the time of its classification. Of an emitted lock it keeps only a hash of the key, which prevents
// emitting the lock twice.
//
// After the first few thousand locks it reads only TTLs and values, and no idle times, fencing tokens or
// waiters. Locks with several keys and orphaned companions come last. The Snapshot has no locks; the rest
// of it, and the error, are as for a Look. An error from emit ends the Stream and is returned.
// Config.MaxKeys does not apply.
//
// emit runs on another goroutine, and never after Stream has returned. Its arguments are valid only until
// it returns.
func (i *Inspector) Stream(ctx context.Context, emit func(time.Time, []*judge.Lock) error) (judge.Snapshot, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	out := newEmitter(emit, cancel)
	snap, err := i.stream(ctx, out)
	if failure := out.close(); failure != nil {
		err = failure
	}
	return snap, err
}

// stream is the state of one call of Stream, and also acts as that call's scheduler. It works in rounds: each round
// receives the next keys from every node's scan, classifies them in the order found, and emits them as one batch.
type stream struct {
	fullScheduler
	once  *store.NameSet
	out   *emitter
	feeds map[*member]store.Feed // of the reachable nodes
	order []*knownKey            // the keys of this round, in the order found
	plain bool                   // this round has only TTLs and values, and is not sorted
	later map[string]string      // keys to read at the end; the value is a companion's lock key, or ""
	cut   bool                   // a key was left out because of maxDeferred
	// plain says that only the TTLs and values of this round's keys were read. Such a batch is emitted unsorted.
	partial    map[string]string
	snap       judge.Snapshot
	allRelated relatedKeys // the companions of all rounds; filled only with Config.LookMost
}

func (i *Inspector) stream(ctx context.Context, out *emitter) (judge.Snapshot, error) {
	i.deployment.LookUp(ctx, nil)
	in := newInspection(i, forStream)
	in.maxKeys = math.MaxInt
	cannotStream := func(s store.Server) bool {
		_, ok := s.(store.Streamer)
		return !ok
	}
	if slices.ContainsFunc(in.layout.Servers, cannotStream) {
		snap, err := in.look(ctx)
		all := batch{at: snap.At, locks: snap.Locks}
		snap.Locks = nil
		return snap, cmp.Or(out.put(all), err)
	}

	f := &stream{
		fullScheduler: fullScheduler{in}, once: store.NewNameSet(), out: out, feeds: make(map[*member]store.Feed),
		later: make(map[string]string), partial: make(map[string]string), allRelated: newRelatedKeys(),
	}
	in.scheduler = f
	in.allocators = newKeyAllocators()
	in.history.Room = out.room()
	in.startPoll(ctx, func(*member, *job) {})
	in.awaitReplies(ctx)

	scan := func(members []*member) error { return f.scan(ctx, members) }
	if err := scan(in.members); err != nil {
		return f.snap, err
	}
	if err := in.rescan(ctx, scan); err != nil {
		return f.snap, err
	}
	if ctx.Err() == nil {
		in.showMigrations(&f.snap)
	}

	err := in.failure(ctx)
	if err == nil {
		err = f.emitDeferred(ctx)
	}
	if f.allRelated.count > 0 {
		f.snap.Companions = make(map[string][]evidence.Companion, len(f.allRelated.companions))
		for lock := range f.allRelated.companions {
			f.snap.Companions[lock] = f.allRelated.companionsOf(lock)
		}
	}
	return f.snap, err
}

// scan scans the given members to the end, and emits every lock found that this Stream has not emitted yet.
func (f *stream) scan(ctx context.Context, members []*member) error {
	c := f.inspector.config
	for _, m := range members {
		if m.failures == 0 {
			find := store.Find{
				Match: f.match, Survey: c.Survey && !c.Discover, Thorough: c.LookMost > 0, Budget: c.ScanBudget,
				Limit: store.Limit{Names: max(1, streamPage/len(f.members))}, Sort: f.sorter(m, firstQuestions),
			}
			m.scanned = store.Progress{}
			m.feedBegan = f.inspector.now()
			f.feeds[m] = m.server.(store.Streamer).Feed(ctx, find, f.once)
		}
	}
	// Even if no node could be scanned, run one round, so that the snapshot has the status of the nodes.
	for more := len(f.feeds) == 0; more || f.receiveRound(ctx); more = false {
		if err := f.emitRound(); err != nil {
			return err
		}
	}
	return nil
}

// firstQuestions returns the questions for keys without an earlier sample.
func firstQuestions(_ *member, names []string) []store.Question {
	out := make([]store.Question, len(names))
	for n, name := range names {
		out[n] = store.Question{Key: name, Companions: true}
	}
	return out
}

// receiveRound receives the next batch of each node whose scan is running, and reports whether there was one.
func (f *stream) receiveRound(ctx context.Context) (more bool) {
	f.plain = true // until a report has more than TTLs and values
	for _, m := range f.members {
		feed := f.feeds[m]
		switch {
		case feed == nil || ctx.Err() != nil:
		case m.failures > 0:
			delete(f.feeds, m)
			if names := feed.End(); len(names) > 0 {
				f.scheduleOnOthers(names)
				more = true
			}
		case !m.scanned.Over:
			f.launch(ctx, m, job{feed: feed})
			more = true
		}
	}
	if more {
		f.awaitReplies(ctx)
		f.confirm(ctx, f.plain)
	}
	return more && ctx.Err() == nil
}

func (f *stream) sampled(k *knownKey, _ *member, _ int, _ evidence.Sample) { f.changed(k) }

func (f *stream) changed(k *knownKey) {
	if !k.dirty {
		k.dirty = true
		f.order = append(f.order, k)
	}
}

// reported removes the companions from a report, because their locks may be in another batch. It remembers two kinds of
// keys to be read at the end of the Stream: locks that have parts, and queues of waiters, whose lock may turn out not
// to exist.
func (f *stream) reported(_ *member, r *store.Report) {
	f.plain = f.plain && (r.Plain || r.Progress == nil)
	for _, one := range r.Companions {
		switch {
		case one.Role == dialect.RolePart:
			f.keep(one.Of, "")
		case one.Role.Waits():
			f.keep(one.Key, one.Of)
		}
		if f.inspector.config.LookMost > 0 && one.Role != dialect.RolePart && one.Role != dialect.RoleMarker {
			f.allRelated.storeCompanion(one.Companion, time.Time{})
		}
	}
	r.Companions = nil
}

func (f *stream) due(*draft) []*knownKey { return f.order }

// finish drops no key from the table, since that would subtract the key from keyCounts, which must add up over all
// rounds. emitRound clears the table afterwards without changing the counts.
func (f *stream) finish(p *draft) {
	// If the Stream has found more keys than Config.LookMost, its caller sorts the locks, so this batch stays unsorted.
	if most := f.inspector.config.LookMost; !f.plain && (most == 0 || f.once.Len() <= most) {
		judge.Sort(p.Locks)
	}
}

// emitRound emits this round's locks and resets the table.
func (f *stream) emitRound() error {
	for key := range f.known {
		if len(dialect.Parts(key)) > 0 {
			f.keep(key, "")
			f.drop(key)
		}
	}

	snap := f.compose().Snapshot
	for n := range snap.Target.Nodes {
		st := &snap.Target.Nodes[n]
		if st.Partial != "" {
			f.partial[st.Addr] = st.Partial
		} else if was := f.partial[st.Addr]; was != "" {
			st.Partial = was
			snap.Complete = false
		}
	}
	f.snap = snap
	f.snap.Locks = nil
	// Remove the finding that some locks would lose their quorum if one more node failed. Its count would cover only
	// the locks of this round.
	f.snap.Findings = slices.DeleteFunc(snap.Findings, func(f judge.NodeFinding) bool {
		return f.ID == evidence.FindingBareQuorum
	})
	f.snap.Scan.Keys = int64(f.once.Len())

	clear(f.known)
	out := batch{snap.At, snap.Locks, f.history.Room}
	f.history = f.inspector.newHistory()
	f.history.Room = f.out.room()
	f.related = newRelatedKeys()
	f.shown = nil
	f.order = f.order[:0]
	f.allocators.reset()
	return f.out.put(out)
}

func (f *stream) keep(key, of string) {
	if len(f.later) >= maxDeferred {
		f.cut = true
		return
	}
	f.later[key] = of
}

func (f *stream) emitDeferred(ctx context.Context) error {
	var kept []string
	for key, of := range f.later {
		// Leave out a queue of waiters whose lock the scan has found: that queue is not orphaned.
		if of == "" || !f.once.Has(of) {
			kept = append(kept, key)
		}
	}
	for keys := range slices.Chunk(kept, streamPage) {
		snap, err := f.inspector.get(ctx, keys, true)
		if err != nil {
			return err
		}
		f.snap.Complete = f.snap.Complete && snap.Complete
		var locks []*judge.Lock
		for _, l := range snap.Locks {
			// As in a Look, a companion counts as orphaned only once it has been idle for a while, since its lock is
			// also briefly absent between two holders.
			left := l.Companion != nil && l.Idle.Known && l.Idle.Value >= judge.OrphanAfter
			if l.State != judge.Expired || left {
				locks = append(locks, l)
			}
		}
		if err := f.out.put(batch{at: snap.At, locks: locks}); err != nil {
			return err
		}
	}
	if f.cut {
		f.snap.Scan.Cut = true
		f.snap.Complete = false
	}
	return nil
}

// keyAllocators has reusable allocators for a table's keys. Its zero value allocates from the heap.
type keyAllocators struct {
	known   *judge.Shelf[knownKey]
	samples *judge.Shelf[evidence.Sample]
	tracks  *judge.Shelf[judge.Track]
}

func newKeyAllocators() keyAllocators {
	return keyAllocators{new(judge.Shelf[knownKey]), new(judge.Shelf[evidence.Sample]), new(judge.Shelf[judge.Track])}
}

func (r keyAllocators) reset() {
	r.known.Reset()
	r.samples.Reset()
	r.tracks.Reset()
}
