package poll

import (
	"container/heap"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// maxKeysEachPoll is the number of keys per server up to which a Watch reads all in each poll. Beyond it, a poll
// reads the visible keys and a share of the others.
const maxKeysEachPoll = 4000

// watchScheduler is the [scheduler] of a Watch. It reads as many keys as the budget allows, in rotation. It classifies
// a key again only if the key has changed, or if time alone may have changed its verdict, as when its TTL ends.
type watchScheduler struct {
	fullScheduler
	polls    uint32
	rotation rotation
	// These describe the present poll. hasScreen says that SetVisible was ever called, and refreshing that a user has
	// requested the poll.
	hasScreen, refreshing bool
	// The companions of a lock in the background are read once every companionPolls polls.
	companionPolls uint32
	picks          uint32 // counts the calls of nextInRotation

	dirty          []*knownKey // keys that have changed since the last snapshot
	repeated       []repeated  // replies since the last snapshot that show no change
	aged           []*knownKey // unchanged keys whose locks were reused for too long, and await classification
	agedSince      time.Time
	deadlines      deadlines
	began          time.Time     // when all keys were last classified
	seen           conditions    // the conditions when all keys were last classified
	rebuildVisible bool          // this poll classifies the visible locks even if they are unchanged
	behind         bool          // all keys are to be classified, in a snapshot that follows at once
	all            bool          // all keys are classified for the current snapshot
	gone           []*judge.Lock // locks of the last snapshot that the current one replaces or omits
	lingering      []*knownKey   // keys of ended locks that are still read, newest last; see retire
	suspects       map[*knownKey]struct{}
	sharedFindings sharedFindings
	overdue        overdueLocks
	ended          int // how many locks are still listed although they have ended
}

type keySchedule struct {
	due             time.Duration // when time alone changes its verdict, counted from watchScheduler.began
	at              int32         // its 1-based index in watchScheduler.deadlines, or 0
	classifications uint32        // how often the key has been classified
	seen            uint32        // the last poll in which it was visible
	picked          uint32        // watchScheduler.picks when the rotation last picked it for a read
	ask             bool          // at the time in due, it needs a new read as well as a classification
	prioritised     bool          // it is in rotation.front, to be read ahead of its turn
	retired         bool          // its lock has ended, but it is still read; it is in watchScheduler.lingering
	late            bool          // it was found after the first scan
	mayHaveChanged  bool          // it seems to be data, which polls leave out, but it may have changed
}

func newWatchScheduler(in *inspection) *watchScheduler {
	return &watchScheduler{fullScheduler: fullScheduler{in}, polls: 1, companionPolls: 1}
}

func (t *watchScheduler) exceedsOnePoll() bool { return len(t.known) > maxKeysEachPoll }

func (t *watchScheduler) next(now time.Time) []job {
	interval := t.inspector.currentInterval()
	shards := 1
	t.markVisible(interval)
	if t.layout.Sharded() {
		shards = len(t.members)
	}
	t.rotation.on = len(t.known) > maxKeysEachPoll*shards
	if t.rotation.on {
		return t.rotate(now, interval)
	}

	for _, k := range t.rotation.front {
		k.schedule.prioritised = false
	}
	jobs := t.fullScheduler.next(now)
	if t.maySkip() {
		skips := func(k *knownKey) bool { return t.skips(k, now, interval) }
		for n, keys := range t.shares(slices.DeleteFunc(t.allKeys(), skips)) {
			jobs[n].keys = keys
		}
	}

	isSettled := func(k *knownKey) bool { return t.isSettled(k, now, interval) }
	t.rotation = rotation{}
	for n, m := range t.members {
		if !m.needsAllKeys() {
			jobs[n].keys = t.withoutResting(jobs[n].keys, now, interval)
		}
		jobs[n].companionsDue = t.companionsDue
		jobs[n].inBackground = t.inBackground
		jobs[n].isSettled = isSettled
		if !m.waits(now) {
			m.backlog = backlog{}
		}
	}
	return jobs
}

func (t *watchScheduler) sampled(k *knownKey, from *member, voter int, before evidence.Sample) {
	k.schedule.mayHaveChanged = false
	if one := k.samples[voter]; !k.lingers(before, one) && !t.repeats(from, k, voter, before, one) {
		t.changed(k)
	}
	if k.samples[voter].Active() {
		t.addIfSuspect(k)
	}
}

func (t *watchScheduler) changed(k *knownKey) {
	if !k.dirty {
		k.dirty = true
		t.dirty = append(t.dirty, k)
	}
}

func (t *watchScheduler) unclassified(yield func(*knownKey) bool) {
	for _, k := range t.dirty {
		if !k.dropped && !yield(k) {
			return
		}
	}
}

// due returns the keys to classify again: those that have changed, and those whose verdict time alone may have changed,
// as when a TTL ends. When a node fails or returns, all keys must be classified. With very many keys that is slow, so
// due then returns the visible keys first, and sets p.again to get a second snapshot with all keys.
func (t *watchScheduler) due(p *draft) []*knownKey {
	t.overdue.now = p.At
	seen := t.conditions(p.Interval)
	t.all = false
	switch {
	case seen.equal(t.seen):
	case seen.layout == t.seen.layout && !t.behind && len(t.known) > maxKeysEachPoll:
		t.behind = true
		p.again = true
		t.onScreen(t.mark)
	default:
		t.all = true
		t.behind = false
		t.began = p.At
		t.seen = seen
		t.dirty = nil
		t.repeated = nil
		t.aged = nil
		t.deadlines = nil
		for _, k := range t.known {
			k.schedule.at = 0
			k.dirty = false
		}
		return t.fullScheduler.due(p)
	}

	// This must come first: dropOverdue takes k.dirty to mean that k has a new sample, and the code below also sets it
	// for other reasons.
	t.dropOverdue(p)
	for len(t.deadlines) > 0 && t.deadlines[0].schedule.due <= p.At.Sub(t.began) {
		k := heap.Pop(&t.deadlines).(*knownKey)
		t.mark(k)
		if k.schedule.ask {
			t.rotation.prioritise(k)
		}
	}
	for key := range t.related.orphans {
		t.mark(t.known[key])
	}
	t.rebuildAged(p.At)
	for n := 0; n < len(t.dirty); n++ {
		if lock, part := t.related.partOf[t.dirty[n].key]; part {
			t.mark(t.known[lock])
		}
	}

	work := slices.DeleteFunc(t.dirty, func(k *knownKey) bool { return k.dropped })
	t.dirty = nil
	for _, k := range work {
		k.dirty = false
	}
	return byName(work)
}

func (t *watchScheduler) classified(k *knownKey, before *judge.Lock, r judge.Ruling) {
	if k.schedule.classifications == 0 {
		k.schedule.late = t.overdue.scanned
	}
	k.schedule.classifications++
	if before != nil && !t.all {
		t.gone = append(t.gone, before)
	}
	if r.Lock != nil {
		t.sharedFindings.share(r.Lock)
	}
	if r.Disputed {
		t.rotation.prioritise(k)
	}
	t.queueIfOverdue(k)
	t.addIfSuspect(k)
	t.countTombstones(before, r.Lock)
	t.deadlines.remove(k)
	if !r.Due.IsZero() {
		k.schedule.due = r.Due.Sub(t.began)
		k.schedule.ask = r.AskFirst
		heap.Push(&t.deadlines, k)
	}
}

func (t *watchScheduler) finish(p *draft) {
	t.applyRepeated()
	judge.Sort(p.Locks)
	if !t.all {
		p.Locks = merge(t.shown, t.gone, p.Locks)
	}
	t.gone = nil
	p.Scan.Oldest = t.rotation.oldest
	t.retire(p.over)
	t.overdue.finish(&p.Snapshot)
}

// conditions is everything that a lock's verdict depends on besides its samples.
type conditions struct {
	layout   *store.Layout
	interval time.Duration
	nodes    []nodeConditions
}

type nodeConditions struct {
	state   judge.NodeState
	answers bool
	clock   bool
	err     string
	master  string
	since   evidence.Moment // differs if the node failed and returned between two snapshots
}

func (t *watchScheduler) conditions(interval time.Duration) conditions {
	o := conditions{layout: t.layout, interval: interval}
	for _, m := range t.members {
		o.nodes = append(o.nodes, nodeConditions{
			state:   m.status.State,
			answers: m.answers(),
			clock:   m.status.ClockOffset.Known,
			err:     m.status.Error,
			master:  m.master,
			since:   evidence.MomentOf(m.status.Since),
		})
	}
	return o
}

func (o conditions) equal(p conditions) bool {
	return o.layout == p.layout && o.interval == p.interval && slices.Equal(o.nodes, p.nodes)
}

// merge returns before without gone and with fresh, sorted. before and fresh must be sorted, and gone must
// be a subset of before. The result is a new slice unless nothing has changed.
func merge(before, gone, fresh []*judge.Lock) []*judge.Lock {
	if len(gone) == 0 && len(fresh) == 0 && len(before) > 0 {
		return slices.Clip(before)
	}
	out := make([]*judge.Lock, 0, len(before)-len(gone)+len(fresh))
	judge.Sort(gone)
	for len(gone) > 0 || len(fresh) > 0 {
		if len(fresh) == 0 || len(gone) > 0 && judge.Compare(gone[0], fresh[0]) <= 0 {
			// Find the lock by comparing pointers, which is fast because it reads no lock's fields. Most locks in fresh
			// take the place of a lock in gone, and so need no binary search of their own.
			at := slices.Index(before, gone[0])
			out = append(out, before[:at]...)
			before = before[at+1:]
			if len(fresh) > 0 && judge.Compare(gone[0], fresh[0]) == 0 {
				out = append(out, fresh[0])
				fresh = fresh[1:]
			}
			gone = gone[1:]
			continue
		}
		at, _ := slices.BinarySearchFunc(before, fresh[0], judge.Compare)
		out = append(append(out, before[:at]...), fresh[0])
		before = before[at:]
		fresh = fresh[1:]
	}
	return append(out, before...)
}

// deadlines is a min-heap of keys, ordered by when time alone will change the key's verdict, as when its TTL ends.
type deadlines []*knownKey

func (d *deadlines) remove(k *knownKey) {
	if k.schedule.at > 0 {
		heap.Remove(d, int(k.schedule.at-1))
	}
}

func (d deadlines) Len() int           { return len(d) }
func (d deadlines) Less(a, b int) bool { return d[a].schedule.due < d[b].schedule.due }
func (d deadlines) Swap(a, b int) {
	d[a], d[b] = d[b], d[a]
	d[a].schedule.at = int32(a + 1)
	d[b].schedule.at = int32(b + 1)
}
func (d *deadlines) Push(x any) {
	k := x.(*knownKey)
	k.schedule.at = int32(len(*d) + 1)
	*d = append(*d, k)
}
func (d *deadlines) Pop() any {
	last := len(*d) - 1
	k := (*d)[last]
	(*d)[last] = nil
	*d = (*d)[:last]
	k.schedule.at = 0
	return k
}
