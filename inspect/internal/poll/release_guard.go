package poll

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// MaxGuarded is the most connections that one guard opens to each server, unless its keys must be grouped by hash
// slot. Up to MaxGuarded keys get a connection each, if the server has room.
const MaxGuarded = 16

// keyWatch is a key that the server at addr watches.
type keyWatch struct {
	store.KeyWatch
	addr string
	end  context.CancelFunc // closes its connection
}

// guardWatches are the connections of one guard. If each key has its own connection to each server, they are in keys.
// Otherwise the keys share connections, and only list is set.
type guardWatches struct {
	keys map[judge.NodeKey]keyWatch
	list *watchedList
	// queried says that list has been checked for writes, as by [Inspector.Written]. A write that such a check has
	// found is recorded only in list, so a release must consult list even if keys is set.
	queried bool
	// order is higher for a guard that began later.
	order int
}

// asList returns the guard's list, or builds one from the connections of its single keys.
func (w guardWatches) asList() *watchedList {
	if w.list != nil {
		return w.list
	}
	return listOfEach(w.keys)
}

// guards has the connections of the guards that have not ended.
type guards struct {
	mu      sync.Mutex
	watches map[*judge.Guard]guardWatches
	begun   int
	// shares has, for each node that has run out of client connections, how many connections all guards together may
	// keep to it. The map is cleared when the last guard ends.
	shares map[string]int
}

// Guard makes the servers watch keys until ctx ends, for one release each; see [judge.Plan.Guarded]. Call it
// before reading the locks that a user is to confirm. It returns nil for a store that cannot watch keys.
//
// If there are more keys than connections, the keys are watched in batches, and should be released in the order given.
// A write to any key then stops the release of all keys until the user confirms again, as after [judge.Guard.ForList];
// see [judge.Plan.Overruling].
//
// Guard first counts the servers' free connections, and keeps to [judge.Guard.ConnectionLimit]. Without keys it only
// counts. If a server turns out to be full, the guards close half of their connections to it.
func (i *Inspector) Guard(ctx context.Context, keys ...string) *judge.Guard {
	if _, can := i.deployment.Layout().Servers[0].(store.KeyWatcher); !can {
		return nil
	}
	i.deployment.LookUp(ctx, nil)
	layout := i.deployment.Layout()
	g := &judge.Guard{States: make(map[judge.NodeKey]judge.WatchState), Requested: make(map[string]bool, len(keys))}
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		isRepeated := g.Requested[key]
		g.Requested[key] = true
		return isRepeated
	})

	limit, _ := watchLimit(layout)
	g.MaxConnections = i.guards.withinShares(limit)
	room := i.connectionsLeft(ctx, layout, len(keys), g)
	i.guards.keep(ctx, g, i.watchKeys(ctx, layout, keys, room, g))

	if i.guards.giveBackToFullNodes(ctx, g) {
		clear(g.States)
		g.Sharing = nil
		g.MaxConnections = i.guards.withinShares(limit)
		room = min(room, max(0, g.MaxConnections-i.guards.connections()))
		i.guards.keep(ctx, g, i.watchKeys(ctx, layout, keys, room, g))
	}
	return g
}

// watchKeys has the servers watch keys for writes, with at most room connections to each server. It records in g, for
// each key and node, whether the watch has started.
func (i *Inspector) watchKeys(
	ctx context.Context, layout *store.Layout, keys []string, room int, g *judge.Guard,
) (watches guardWatches) {
	_, inBatches := watchLimit(layout)
	connections := min(MaxGuarded, room)
	switch {
	case len(keys) == 0:
	case room == 0:
		recordNoConnection(layout, keys, g)
	case inBatches && len(keys) > connections:
		watches.list = i.watchList(ctx, layout, keys, room, g)
	default:
		watches.keys = i.watchEach(ctx, layout, keys[:min(len(keys), connections)], g)
		if len(keys) > 1 {
			watches.list = listOfEach(watches.keys)
		}
	}
	return watches
}

// Written returns the keys of a guard that have or may have been written since the guard began. A write that is found
// here does not stop the release of the other keys. The change is [judge.ChangeUnknown] for a key whose watch was lost.
// Written closes each connection that has seen a write, since Redis cannot report a second write on it.
func (i *Inspector) Written(ctx context.Context, g *judge.Guard) map[string]judge.Change {
	list := i.guards.listToQuery(g)
	if list == nil {
		return nil
	}
	return list.changes(ctx, g)
}

// listToQuery returns a guard's connections as a list, and makes later releases consult that list; see
// guardWatches.queried. It returns nil if the guard is nil or has ended.
func (gs *guards) listToQuery(g *judge.Guard) *watchedList {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	watches, found := gs.watches[g]
	if !found {
		return nil
	}
	watches.list = watches.asList()
	watches.queried = true
	gs.watches[g] = watches
	return watches.list
}

// watchLimit returns the lowest limit that any server sets on the connections that watch keys, or 0 if none sets a
// limit; this is [judge.Guard.MaxConnections]. inBatches says that one connection can watch several keys.
func watchLimit(layout *store.Layout) (connections int, inBatches bool) {
	for _, server := range layout.Servers {
		watcher, can := server.(store.KeyWatcher)
		if !can {
			return 0, false
		}
		limit := watcher.MaxWatches()
		if limit > 0 {
			connections = min(limit, cmp.Or(connections, limit))
		}
	}
	return connections, true
}

func stores(layout *store.Layout, server int, key string) bool {
	return !layout.Sharded() || layout.Owner(key) == server
}

// watchEach watches each key on a connection of its own to each server that stores the key. It records in g whether
// each watch has started.
func (i *Inspector) watchEach(
	ctx context.Context, layout *store.Layout, keys []string, g *judge.Guard,
) map[judge.NodeKey]keyWatch {
	watches := make(map[judge.NodeKey]keyWatch)
	var mu sync.Mutex
	opener := watchOpener{inspector: i}
	var opening sync.WaitGroup
	for n, server := range layout.Servers {
		watcher, can := server.(store.KeyWatcher)
		name := server.Describe().Name
		var requests []*watchRequest
		for _, key := range keys {
			if !can || !stores(layout, n, key) {
				continue
			}
			requests = append(requests, &watchRequest{keys: []string{key}, open: func() error {
				watching, end := context.WithCancel(ctx)
				w, err := watcher.WatchKey(watching, key)
				if err != nil {
					end()
					return err
				}
				mu.Lock()
				defer mu.Unlock()
				watches[judge.NodeKey{Node: name, Key: key}] = keyWatch{w, addressOf(server), end}
				return nil
			}})
		}
		opening.Go(func() { opener.open(ctx, server, requests, stateRecorder(g, &mu, name)) })
	}
	opening.Wait()
	return watches
}

// stateRecorder returns a function that records in g whether node watches a key. The function locks mu to do so.
func stateRecorder(g *judge.Guard, mu *sync.Mutex, node string) stateReport {
	return func(key string, state judge.WatchState) {
		mu.Lock()
		defer mu.Unlock()
		g.States[judge.NodeKey{Node: node, Key: key}] = state
	}
}

func (gs *guards) keep(ctx context.Context, g *judge.Guard, watches guardWatches) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	if gs.watches == nil {
		gs.watches = make(map[*judge.Guard]guardWatches)
	}
	gs.begun++
	watches.order = gs.begun
	gs.watches[g] = watches
	context.AfterFunc(ctx, func() {
		gs.mu.Lock()
		defer gs.mu.Unlock()
		delete(gs.watches, g)
		if len(gs.watches) == 0 {
			clear(gs.shares)
		}
	})
}

// of returns the connections of a guard. There are none if it is nil or has ended.
func (gs *guards) of(g *judge.Guard) guardWatches {
	if g == nil {
		return guardWatches{}
	}
	first, _ := g.Round()
	gs.mu.Lock()
	defer gs.mu.Unlock()
	watches := gs.watches[first]
	if watches.keys != nil && !g.IsList() && !watches.queried {
		watches.list = nil
	}
	return watches
}

// begunWatch is the watch on one step's key, as found just before the step is sent. lost says that the watch has broken
// or never started, so a write may have gone unnoticed. The zero value is for a step without a watch.
type begunWatch struct {
	watch store.KeyWatch
	lost  bool
}

// beginWatches checks all of a plan's watches before any step is sent, so that a lost watch does not leave the lock
// released on only some nodes. A needed watch that could not be started counts as lost. If the plan's token is unique,
// a lost watch is ignored and the step is sent unwatched, since the script's comparison of the token already protects
// the next holder.
//
// routed is p with each step addressed to the server that has its key now. change is [judge.ChangeNone], unless the
// guard watches several keys and has found a write that stops this plan.
func (i *Inspector) beginWatches(ctx context.Context, p, routed judge.Plan) (begun []begunWatch, change judge.Change) {
	begun = make([]begunWatch, len(p.Steps))
	if p.Guard == nil {
		return begun, judge.ChangeNone
	}
	watches := i.guards.of(p.Guard)
	var watchedAt map[string]string
	if watches.list != nil {
		watchedAt, change = watches.list.admit(ctx, p)
	}

	failed := p.Guard.FailedOn(p)
	i.eachStep(routed, func(n int, server store.Server) {
		s := p.Steps[n]
		switch w, found := watches.keys[judge.NodeKey{Node: s.Node, Key: s.Key}]; {
		case !s.Send || change != judge.ChangeNone:
		case slices.Contains(failed, s.Node):
			begun[n].lost = true
		case !p.Watches(s):
		case found:
			lost := w.addr != addressOf(server) || w.Begin(ctx) != nil
			begun[n] = begunWatch{watch: w.KeyWatch, lost: lost}
		default:
			addr, watched := watchedAt[s.Node]
			begun[n].lost = !watched || addr != addressOf(server)
		}
		if begun[n].lost && !p.Weak {
			begun[n] = begunWatch{}
		}
	})
	return begun, change
}

// lostOnReachableNode reports whether a watch was lost on a node that was reachable when the lock l was reread. Only
// then is the user prompted again: for an unreachable node, a second confirmation would change nothing.
func lostOnReachableNode(p judge.Plan, begun []begunWatch, l *judge.Lock) bool {
	for n, s := range p.Steps {
		unreachable := func(c judge.Copy) bool { return c.Node == s.Node && c.Answer == judge.AnswerUnreachable }
		if begun[n].lost && (l == nil || !slices.ContainsFunc(l.Copies, unreachable)) {
			return true
		}
	}
	return false
}

var errWatchedNodeDown = &evidence.Failure{
	Cause:  evidence.Unreachable,
	Text:   "not sent, since the node is unreachable",
	Unsent: true,
}

// sendWatched sends a step on the connection that watches its key, so that the server refuses the release if the key
// was written. It records the step's outcome in e, and returns the error of its last request.
func (i *Inspector) sendWatched(
	ctx context.Context, e *judge.Execution, step int, server store.Server, w store.KeyWatch,
) error {
	effect, err := w.Release(ctx, e.Action(step, i.now()))
	switch {
	case errors.Is(err, store.ErrWritten):
		e.Changed(step, judge.ChangeWritten)
	case errors.Is(err, store.ErrWatchLost) && !e.Plan.Weak:
		effect, err = i.send(ctx, server, e.Action(step, i.now()))
		e.Sent(step, effect, err)
	case errors.Is(err, store.ErrWatchLost):
		e.Changed(step, judge.ChangeUnknown)
	default:
		e.Sent(step, effect, err)
	}
	return err
}
