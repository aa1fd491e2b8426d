package poll

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"dlock/inspect/judge"
)

// The count of free connections can be wrong or missing: a proxy has its own limit, and a user may lack INFO. A server
// then counts as full if it accepts no new connection but still replies on a guard's open connections. A guard's
// connections never reconnect, so a server that is down or has restarted is not mistaken for a full one.

// giveBackToFullNodes checks whether the new guard g has used up a node's connections. If so, it closes all
// connections of g, and those of earlier guards until at most half of the total remain. The caller then watches the
// keys of g again, with fewer connections.
func (gs *guards) giveBackToFullNodes(ctx context.Context, g *judge.Guard) (hasGivenBack bool) {
	shares := make(map[string]int)
	for _, node := range failedNodes(g) {
		if gs.hasShare(node) {
			continue
		}
		lists := gs.listsOpenTo(node)
		if slices.ContainsFunc(lists, func(l *watchedList) bool { return l.getsReply(ctx, node) }) {
			// Allow at least one connection: it can watch all keys, whereas with none the releases would be unguarded.
			shares[node] = max(1, countOpenTo(node, lists)/2)
		}
	}
	if len(shares) == 0 {
		return false
	}

	gs.listToQuery(g).close()
	for node, share := range shares {
		lists := gs.listsOpenTo(node)
		excess := countOpenTo(node, lists) - share
		for _, l := range lists {
			excess -= l.giveBack(node, excess)
		}
		gs.setShare(node, share)
	}
	return true
}

// failedNodes are those on which some watch of a guard could not be started.
func failedNodes(g *judge.Guard) (nodes []string) {
	for at, state := range g.States {
		if state == judge.WatchFailed && !slices.Contains(nodes, at.Node) {
			nodes = append(nodes, at.Node)
		}
	}
	return nodes
}

func (gs *guards) hasShare(node string) bool {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	return gs.shares[node] > 0
}

func (gs *guards) setShare(node string, share int) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	if gs.shares == nil {
		gs.shares = make(map[string]int)
	}
	gs.shares[node] = share
}

// withinShares returns limit, a number of connections, or less if a node has run out of connections and the guards may
// keep only fewer to that node. A limit of 0 means no limit.
func (gs *guards) withinShares(limit int) int {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	for _, share := range gs.shares {
		limit = min(share, cmp.Or(limit, share))
	}
	return limit
}

// listsOpenTo returns the lists that have a connection to a node. The newest come first: they have watched for the
// shortest time, so closing them loses the least.
func (gs *guards) listsOpenTo(node string) (lists []*watchedList) {
	gs.mu.Lock()
	all := maps.Clone(gs.watches)
	gs.mu.Unlock()
	newestFirst := func(a, b *judge.Guard) int { return cmp.Compare(all[b].order, all[a].order) }
	for _, g := range slices.SortedFunc(maps.Keys(all), newestFirst) {
		if all[g].asList().countOpenTo(node) == 0 {
			continue
		}
		l := gs.listToQuery(g)
		if l != nil {
			lists = append(lists, l)
		}
	}
	return lists
}

func countOpenTo(node string, lists []*watchedList) (open int) {
	for _, l := range lists {
		open += l.countOpenTo(node)
	}
	return open
}

func (l *watchedList) countOpenTo(node string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.openTo(node))
}

// openTo returns the batches that a node still watches. The caller holds l.mu.
func (l *watchedList) openTo(node string) (batches []*watchedBatch) {
	_, isWatched := l.addrs[node]
	if !isWatched {
		return nil
	}
	for _, b := range l.batchOf {
		isOpen := b.pending() && len(b.ends) > 0 && b.watches[node] != nil
		if isOpen && !slices.Contains(batches, b) {
			batches = append(batches, b)
		}
	}
	return batches
}

// getsReply reports whether a node still replies, by querying one of the list's open connections to it.
func (l *watchedList) getsReply(ctx context.Context, node string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	batches := l.openTo(node)
	if len(batches) == 0 {
		return false
	}
	l.check(ctx, beforeFirstRound, batches[:1])
	_, isWatched := l.addrs[node]
	return isWatched
}

// giveBack frees connections on a node that has none left. It closes batches that the node watches, no more than the
// argument most, and returns how many it has closed. The keys of those batches then count as not watched.
func (l *watchedList) giveBack(node string, most int) (closed int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	batches := l.openTo(node)
	batches = batches[:min(len(batches), max(0, most))]
	for _, b := range batches {
		b.isGivenBack = true
		b.close()
	}
	return len(batches)
}

// close ends all connections of a list, which may be nil.
func (l *watchedList) close() {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.batchOf {
		b.close()
	}
}
