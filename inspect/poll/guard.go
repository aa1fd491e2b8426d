package poll

import (
	"context"
	"errors"
	"slices"
	"sync"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// MaxGuarded is how many keys one guard watches. Each takes a connection to each of its servers.
const MaxGuarded = 16

// keyWatch is a key that the server at addr watches.
type keyWatch struct {
	store.KeyWatch
	addr string
}

// guards has the connections of the guards that have not ended.
type guards struct {
	mu      sync.Mutex
	watches map[*judge.Guard]map[judge.NodeKey]keyWatch
}

// Guard makes the servers watch the first [MaxGuarded] keys until ctx ends, for one release each; see
// [judge.Plan.Guarded]. Call it before reading the locks that a user is to confirm. It returns nil for a
// store that cannot watch keys.
func (i *Inspector) Guard(ctx context.Context, keys ...string) *judge.Guard {
	if _, can := i.deployment.Layout().Servers[0].(store.KeyWatcher); !can {
		return nil
	}
	i.deployment.LookUp(ctx, nil)
	layout := i.deployment.Layout()
	g, watches := &judge.Guard{States: make(map[judge.NodeKey]judge.WatchState)}, make(map[judge.NodeKey]keyWatch)
	var mu sync.Mutex
	var opening sync.WaitGroup
	for _, key := range slices.Compact(slices.Sorted(slices.Values(keys[:min(len(keys), MaxGuarded)]))) {
		for n, server := range layout.Servers {
			watcher, can := server.(store.KeyWatcher)
			if !can || layout.Sharded() && layout.Owner(key) != n {
				continue
			}
			opening.Go(func() {
				w, err := watcher.WatchKey(ctx, key)
				mu.Lock()
				defer mu.Unlock()
				at := judge.NodeKey{Node: server.Describe().Name, Key: key}
				g.States[at], watches[at] = watchState(err), keyWatch{w, addressOf(server)}
			})
		}
	}
	opening.Wait()
	i.guards.keep(ctx, g, watches)
	return g
}

func watchState(err error) judge.WatchState {
	switch {
	case err == nil:
		return judge.Watching
	case evidence.FailureOf(err).Cause == evidence.Denied:
		return judge.WatchRejected
	}
	return judge.WatchFailed
}

func (gs *guards) keep(ctx context.Context, g *judge.Guard, watches map[judge.NodeKey]keyWatch) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	if gs.watches == nil {
		gs.watches = make(map[*judge.Guard]map[judge.NodeKey]keyWatch)
	}
	gs.watches[g] = watches
	context.AfterFunc(ctx, func() {
		gs.mu.Lock()
		defer gs.mu.Unlock()
		delete(gs.watches, g)
	})
}

func (gs *guards) find(g *judge.Guard, s judge.Step) (w keyWatch, found bool) {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	w, found = gs.watches[g][judge.NodeKey{Node: s.Node, Key: s.Key}]
	return w, found
}

// begunWatch is the guard of one step just before it is sent. The zero value is for a step without one.
type begunWatch struct {
	watch store.KeyWatch
	lost  bool
}

// beginWatches checks all of a plan's watches before any step is sent, so that a lost one does not leave
// the lock released on only some nodes. routed is the plan with the servers that are responsible now.
func (i *Inspector) beginWatches(ctx context.Context, p, routed judge.Plan) []begunWatch {
	begun := make([]begunWatch, len(p.Steps))
	if p.Guard == nil {
		return begun
	}
	i.eachStep(routed, func(n int, server store.Server) {
		if p.Watches(p.Steps[n]) {
			w, found := i.guards.find(p.Guard, p.Steps[n])
			begun[n] = begunWatch{w.KeyWatch, !found || w.addr != addressOf(server) || w.Begin(ctx) != nil}
		}
	})
	return begun
}

// lostOnReachableNode reports whether a watch was lost although its node has replied to the read l. For an
// unreachable node, a second confirmation would change nothing.
func lostOnReachableNode(p judge.Plan, begun []begunWatch, l *judge.Lock) bool {
	for n, s := range p.Steps {
		unreachable := func(c judge.Copy) bool { return c.Node == s.Node && c.Answer == judge.AnswerUnreachable }
		if begun[n].lost && (l == nil || !slices.ContainsFunc(l.Copies, unreachable)) {
			return true
		}
	}
	return false
}

var errWatchedNodeDown = &evidence.Failure{Cause: evidence.Unreachable, Text: "not sent, since the node is unreachable", Unsent: true}

func (i *Inspector) sendWatched(ctx context.Context, e *judge.Execution, step int, w store.KeyWatch) {
	switch effect, err := w.Release(ctx, e.Action(step, i.now())); {
	case errors.Is(err, store.ErrWritten):
		e.Changed(step, judge.ChangeWritten)
	case errors.Is(err, store.ErrWatchLost):
		e.Changed(step, judge.ChangeUnknown)
	default:
		e.Sent(step, effect, err)
	}
}
