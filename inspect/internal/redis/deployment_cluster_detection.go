package redis

import (
	"context"
	"sync/atomic"

	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// endpoint is the deployment behind the URL of a single server. If that server turns out to be a shard, the endpoint
// switches to the whole cluster.
type endpoint struct {
	single  *deployment
	cluster atomic.Pointer[deployment]
	queried atomic.Bool
	busy    atomic.Bool
}

func (e *endpoint) current() *deployment {
	if d := e.cluster.Load(); d != nil {
		return d
	}
	return e.single
}

func (e *endpoint) Layout() *store.Layout          { return e.current().Layout() }
func (e *endpoint) Trouble() (names, why []string) { return e.current().Trouble() }

// undecided reports whether the next lookup must check if the server is a shard of a cluster. It is true before the
// first lookup. It becomes true again if INFO later shows cluster mode, as when the server was down during the first
// lookup.
func (e *endpoint) undecided() bool {
	return e.cluster.Load() == nil && (!e.queried.Load() || e.single.layout.servers[0].known().Cluster)
}

func (e *endpoint) Due(urgent bool) bool {
	return e.undecided() && !e.busy.Swap(true) || e.current().Due(urgent)
}

func (e *endpoint) LookUp(ctx context.Context, healthy []string) (changed bool) {
	if !e.undecided() {
		return e.current().LookUp(ctx, healthy)
	}
	defer e.busy.Store(false)
	whole, err := e.single.nodes[0].AsCluster(ctx)
	if first := !e.queried.Swap(true); first && err != nil && ctx.Err() == nil {
		e.single.layout.servers[0].unreached.Store(&err)
	}
	if whole.Topology() != node.Cluster {
		return false
	}
	d := newDeployment([]*node.Node{whole}, e.single.options)
	// The two deployments share the set of isolated keys. A running inspection still asks e.single.libraries whether a
	// key is isolated, and must see the keys that d finds.
	d.isolated = e.single.isolated
	d.LookUp(ctx, nil)
	e.single.superseded.Store(true)
	return e.cluster.CompareAndSwap(nil, d)
}
