package poll

import (
	"context"
	"maps"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// This file decides how many connections a guard may open.

// connectionsLeft returns how many connections a new guard may open to each server. It asks the servers how many more
// clients they accept, and stores the result in g. It skips that query for a single key while no other guard is open,
// since such a guard needs just one connection, like any command.
func (i *Inspector) connectionsLeft(ctx context.Context, layout *store.Layout, keys int, g *judge.Guard) int {
	open := i.guards.connections()
	if keys != 1 || open > 0 {
		g.FreeConnections = i.freeConnections(ctx, layout.Servers)
	}
	return max(0, g.ConnectionLimit(open)-open)
}

// freeConnections is how many more clients the fullest of some servers accepts. Once a quorum has replied, it waits
// only briefly for the others, which may be down.
func (i *Inspector) freeConnections(ctx context.Context, servers []store.Server) (fewest evidence.Maybe[int]) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	counts := make(chan evidence.Maybe[int], len(servers))
	for _, server := range servers {
		go func() {
			var free evidence.Maybe[int]
			watcher, can := server.(store.KeyWatcher)
			if can {
				free = watcher.FreeConnections(ctx)
			}
			counts <- free
		}()
	}

	var late <-chan time.Time
	for replies := range len(servers) {
		if replies == i.quorum {
			late = time.After(briefWait(servers[0].Describe().Timeout))
		}
		select {
		case <-late:
			return fewest
		case free := <-counts:
			if free.Known && (!fewest.Known || free.Value < fewest.Value) {
				fewest = free
			}
		}
	}
	return fewest
}

func recordNoConnection(layout *store.Layout, keys []string, g *judge.Guard) {
	for _, key := range keys {
		for n, server := range layout.Servers {
			if stores(layout, n, key) {
				g.States[judge.NodeKey{Node: server.Describe().Name, Key: key}] = judge.WatchNoConnection
			}
		}
	}
}

// connections returns an upper bound on the connections that all guards have open to one server.
func (gs *guards) connections() (open int) {
	gs.mu.Lock()
	all := slices.Collect(maps.Values(gs.watches))
	gs.mu.Unlock()
	for _, watches := range all {
		open += watches.asList().openBatches()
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
