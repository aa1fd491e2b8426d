package poll

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// A Redis transaction ends all watches of its connection, so a key that shares a connection cannot be released in a
// transaction of its own. Instead, all batches of a list are checked for writes before the first release. Each batch
// is checked again just before its own keys are released. A lock is then unwatched only while its batch is being
// sent.

// beforeFirstRound is the round number for a check for writes that runs before the user has confirmed the release. Each
// confirmation begins a new round, numbered from 0.
const beforeFirstRound = -1

// watchedList is the state of a guard of several keys.
type watchedList struct {
	batchOf map[string]*watchedBatch // by key

	mu sync.Mutex
	// addrs has, by name, the address of each node that has lost none of its watches.
	addrs map[string]string
	// Each confirmation by the user begins a round, numbered from 0. The field checked is 1 + the last round in which
	// all batches were checked for writes. The field stopped is 1 + the last round in which a check found a write. Both
	// are 0 if there was no such round.
	checked, stopped int
}

// watchedBatch is the keys of a list that share one connection to each server. They are consecutive in the list, or
// have the same hash slot.
type watchedBatch struct {
	watches map[string]store.ListWatch // by node
	ends    []context.CancelFunc       // each closes the connection of one watch
	// alone says that the batch is a single key with its own connections.
	alone   bool
	written bool
	// isGivenBack says that the batch's connections were closed because a server had run out of connections.
	isGivenBack bool
	// admitted is nil until the batch is checked for the last time, just before its keys are released. Later checks
	// would only see dlock's own writes. admitted is then set to a copy of watchedList.addrs: the nodes that have
	// watched the keys without a break.
	admitted map[string]string
}

func (b *watchedBatch) pending() bool { return !b.written && !b.isGivenBack && b.admitted == nil }

func (b *watchedBatch) close() {
	for _, end := range b.ends {
		end()
	}
	b.ends = nil
}

// change returns what is known about each key of a batch that has seen a write. If the batch has one key, that key was
// written. Otherwise the key only may have been, since Redis does not say which watched key has changed.
func (b *watchedBatch) change() judge.Change {
	if b.alone {
		return judge.ChangeWritten
	}
	return judge.ChangeInBatch
}

// listOfEach builds a list from keys that have their own connections, with one batch for each key.
func listOfEach(watches map[judge.NodeKey]keyWatch) *watchedList {
	l := &watchedList{batchOf: make(map[string]*watchedBatch), addrs: make(map[string]string)}
	for at, w := range watches {
		if l.batchOf[at.Key] == nil {
			l.batchOf[at.Key] = &watchedBatch{watches: make(map[string]store.ListWatch), alone: true}
		}
		l.batchOf[at.Key].watches[at.Node] = w.KeyWatch
		l.addrs[at.Node] = w.addr
		l.batchOf[at.Key].ends = append(l.batchOf[at.Key].ends, w.end)
	}
	return l
}

// watchList splits keys into batches, and watches each batch on one connection to each server. There are up to
// [MaxGuarded] batches, or more if a server needs one for each hash slot, but at most room of them are watched. It
// records in g whether each key is watched.
func (i *Inspector) watchList(ctx context.Context, layout *store.Layout, keys []string, room int, g *judge.Guard) *watchedList {
	connections := min(MaxGuarded, room)
	size := (len(keys) + connections - 1) / connections
	l, oneSlot := i.watchBatches(ctx, layout, slices.Collect(slices.Chunk(keys, size)), g)
	if oneSlot == nil {
		return l
	}
	l.close()
	return i.watchBySlot(ctx, layout, batchesBySlot(keys, size, oneSlot.SlotOf), room, g)
}

// watchBatches opens a connection for each batch and server. oneSlot is not nil if a server has rejected a batch
// because its keys are in several hash slots.
func (i *Inspector) watchBatches(
	ctx context.Context, layout *store.Layout, batches [][]string, g *judge.Guard,
) (l *watchedList, oneSlot *store.OneSlotError) {
	l = &watchedList{batchOf: make(map[string]*watchedBatch, len(g.Requested)), addrs: make(map[string]string)}
	requests := make([][]*watchRequest, len(layout.Servers))
	g.Sharing = make(map[string]int, len(g.Requested))
	for _, some := range batches {
		b := &watchedBatch{watches: make(map[string]store.ListWatch)}
		for _, key := range some {
			l.batchOf[key] = b
			g.Sharing[key] = len(some)
		}
		for n, server := range layout.Servers {
			own := slices.DeleteFunc(slices.Clone(some), func(key string) bool { return !stores(layout, n, key) })
			if len(own) > 0 {
				open := func() error { return l.watch(ctx, b, server, own) }
				requests[n] = append(requests[n], &watchRequest{keys: own, open: open})
			}
		}
	}

	opener := watchOpener{inspector: i}
	var opening sync.WaitGroup
	for n, server := range layout.Servers {
		opening.Go(func() { opener.open(ctx, server, requests[n], stateRecorder(g, &l.mu, server.Describe().Name)) })
	}
	opening.Wait()
	for _, r := range slices.Concat(requests...) {
		if errors.As(r.err, &oneSlot) {
			break
		}
	}
	return l, oneSlot
}

func (l *watchedList) watch(ctx context.Context, b *watchedBatch, server store.Server, keys []string) error {
	watching, end := context.WithCancel(ctx)
	w, err := server.(store.KeyWatcher).WatchList(watching, keys)
	if err != nil {
		end()
		return err
	}
	name := server.Describe().Name
	l.mu.Lock()
	defer l.mu.Unlock()
	b.watches[name] = w
	l.addrs[name] = addressOf(server)
	b.ends = append(b.ends, end)
	return nil
}

// holdsBack reports whether a plan has to wait until the user confirms again, because a client has written a key in
// another batch. That batch may belong to the plan's own guard, or to a guard that the user confirms in the same
// prompt.
func (gs *guards) holdsBack(ctx context.Context, p judge.Plan) bool {
	isStopped := false
	for _, g := range p.Guard.Joined() {
		if gs.of(g).list.isStopped(ctx, g) { // go on, so that the next prompt can name the writes of all guards
			isStopped = true
		}
	}
	l := gs.of(p.Guard).list
	if l == nil {
		return isStopped
	}
	isStopped = l.isStopped(ctx, p.Guard) || isStopped

	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.batchOf[p.ID.Key]
	return isStopped && (b == nil || b.pending())
}

// isStopped reports whether a write to a key of the list was found since the user's latest confirmation of g. It
// returns false for a nil list.
func (l *watchedList) isStopped(ctx context.Context, g *judge.Guard) bool {
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.beginRound(ctx, g) < l.stopped
}

// beginRound returns the number of the user's latest confirmation of g, counted from 0. The first call after each
// confirmation asks the servers whether any key that is still watched has been written.
func (l *watchedList) beginRound(ctx context.Context, g *judge.Guard) int {
	_, round := g.Round()
	if round >= l.checked {
		l.checked = round + 1
		l.check(ctx, round, l.pendingOf(g))
	}
	return round
}

// admit is called just before a plan is sent. If a write to a watched key forbids the release, admit returns that as
// change. Otherwise it returns, by node name, the addresses of the nodes that have watched the plan's key until now.
func (l *watchedList) admit(ctx context.Context, p judge.Plan) (watchedAt map[string]string, change judge.Change) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change = l.verdict(ctx, p)
	b := l.batchOf[p.ID.Key]
	if change != judge.ChangeNone || b == nil {
		return nil, change
	}
	if b.pending() {
		_, round := p.Guard.Round()
		l.check(ctx, round, []*watchedBatch{b})
		if b.written {
			return nil, b.change()
		}
		b.admitted = maps.Clone(l.addrs)
	}
	return b.admitted, judge.ChangeNone
}

// verdict returns why a plan must not be sent: a key of its own batch was written, or a write to another batch was
// found since the user's latest confirmation ([judge.ChangeHeldBack]). It returns [judge.ChangeNone] if neither is so.
func (l *watchedList) verdict(ctx context.Context, p judge.Plan) judge.Change {
	round := l.beginRound(ctx, p.Guard)
	switch b := l.batchOf[p.ID.Key]; {
	case b != nil && b.written:
		return b.change()
	case b != nil && b.admitted != nil:
		// The batch is already being released and is no longer watched, so waiting for another confirmation would leave
		// its keys unguarded.
	case round < l.stopped:
		return judge.ChangeHeldBack
	}
	return judge.ChangeNone
}

// changes asks the servers for writes to the list's keys, before the user has confirmed their release. It returns the
// keys that have or may have been written, by this or an earlier query, and the keys whose watch was lost.
func (l *watchedList) changes(ctx context.Context, g *judge.Guard) map[string]judge.Change {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.check(ctx, beforeFirstRound, l.pendingOf(g))
	changes := make(map[string]judge.Change)
	for key, b := range l.batchOf {
		lost := 0
		for node := range b.watches {
			_, watched := l.addrs[node]
			if !watched || b.isGivenBack {
				changes[key] = judge.ChangeUnknown
				lost++
			}
		}
		if lost == len(b.watches) { // nothing is watched any more, so free the batch's connections
			b.close()
		}
		if b.written {
			changes[key] = b.change()
			b.close()
		}
	}
	return changes
}

// pendingOf returns the batches that are still watched and have a key of g.
func (l *watchedList) pendingOf(g *judge.Guard) (batches []*watchedBatch) {
	for at := range g.States {
		b := l.batchOf[at.Key]
		if b != nil && b.pending() && !slices.Contains(batches, b) {
			batches = append(batches, b)
		}
	}
	return batches
}

// check asks each node whether a key in batches has been written, and records the answers. Each node gets one query at
// a time: a server runs queries one after another anyway, so if many were sent at once, the last would time out. A node
// that has lost a watch is not queried again, since it may be down.
func (l *watchedList) check(ctx context.Context, round int, batches []*watchedBatch) {
	var results sync.Mutex
	var checking sync.WaitGroup
	for _, name := range slices.Collect(maps.Keys(l.addrs)) {
		checking.Go(func() {
			for _, b := range batches {
				w := b.watches[name]
				if w == nil {
					continue
				}
				err := w.Check(ctx)
				lost := err != nil && !errors.Is(err, store.ErrWritten)
				results.Lock()
				if lost {
					delete(l.addrs, name)
				} else if err != nil {
					b.written = true
					l.stopped = max(l.stopped, round+1)
				}
				results.Unlock()
				if lost {
					return
				}
			}
		})
	}
	checking.Wait()
}
