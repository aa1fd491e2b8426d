package poll

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// Some servers let a connection watch only one hash slot. A list then needs more connections than usual, and this file
// decides how many it may have.

// batchesBySlot returns batches of up to size keys of one slot each, in the order of their first keys.
func batchesBySlot(keys []string, size int, slotOf func(string) int) (batches [][]string) {
	lastOf := make(map[int]int) // the latest batch of each slot
	for _, key := range keys {
		slot := slotOf(key)
		last, found := lastOf[slot]
		if !found || len(batches[last]) == size {
			last = len(batches)
			lastOf[slot] = last
			batches = append(batches, nil)
		}
		batches[last] = append(batches[last], key)
	}
	return batches
}

// watchBySlot watches as many of the batches as there are connections for.
func (i *Inspector) watchBySlot(ctx context.Context, layout *store.Layout, batches [][]string, g *judge.Guard) *watchedList {
	room := min(len(batches), i.connectionsLeft(ctx, layout, g))
	l, _ := i.watchBatches(ctx, layout, batches[:room], g)
	g.Sharing = make(map[string]int)
	for _, batch := range batches[:room] {
		l.batchOf[batch[0]].alone = len(batch) == 1
		for _, key := range batch {
			g.Sharing[key] = len(batch)
		}
	}

	for _, key := range slices.Concat(batches[room:]...) {
		for n, server := range layout.Servers {
			if stores(layout, n, key) {
				g.States[judge.NodeKey{Node: server.Describe().Name, Key: key}] = judge.WatchNoConnection
			}
		}
	}
	return l
}

// connectionsLeft is how many a new guard may open to each server. The application keeps half of the free ones.
func (i *Inspector) connectionsLeft(ctx context.Context, layout *store.Layout, g *judge.Guard) int {
	open := i.guards.connections()
	limit := min(MaxGuardConnections, cmp.Or(g.MaxConnections, MaxGuardConnections))
	free := freeConnections(ctx, layout.Servers)
	if free.Known {
		limit = min(limit, max(MaxGuarded, (free.Value+open)/2))
	}
	return max(0, limit-open)
}

// freeConnections is how many more clients the fullest of some servers accepts.
func freeConnections(ctx context.Context, servers []store.Server) (fewest evidence.Maybe[int]) {
	counts := make([]evidence.Maybe[int], len(servers))
	var asking sync.WaitGroup
	for n, server := range servers {
		watcher, can := server.(store.KeyWatcher)
		if can {
			asking.Go(func() { counts[n] = watcher.FreeConnections(ctx) })
		}
	}
	asking.Wait()

	for _, free := range counts {
		if free.Known && (!fewest.Known || free.Value < fewest.Value) {
			fewest = free
		}
	}
	return fewest
}

// connections is at most how many the guards have open to one server.
func (gs *guards) connections() (open int) {
	gs.mu.Lock()
	all := slices.Collect(maps.Values(gs.watches))
	gs.mu.Unlock()
	for _, watches := range all {
		if watches.list != nil {
			open += watches.list.openBatches()
		} else if len(watches.keys) > 0 { // it has one key
			open++
		}
	}
	return open
}

func (l *watchedList) openBatches() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	open := make(map[*watchedBatch]bool)
	for _, b := range l.batchOf {
		if len(b.ends) > 0 {
			open[b] = true
		}
	}
	return len(open)
}
