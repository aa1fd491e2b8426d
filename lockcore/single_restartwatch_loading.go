package lockcore

import (
	"context"
	"sync/atomic"

	"dlock/lockcore/node"
)

// The address of a server can move while it loads its data. Connections that the pool has opened by then stay on the
// old server, where holders would renew their locks while the new one grants them. So after a load, the pool is kept
// only if it is known to lead to the run that the watch has reached.

// loadingPool is a pool from when the watch meets a loading server until it reaches one that serves.
type loadingPool struct {
	// run is that of all replies so far, or "" if they differ.
	run atomic.Pointer[string]
}

func (p *loadingPool) leadsTo(run string) bool {
	seen := p.run.Load()
	return seen != nil && *seen == run && run != ""
}

func (p *loadingPool) recordRun(run string) {
	isFirst := p.run.CompareAndSwap(nil, &run)
	if !isFirst && !p.leadsTo(run) {
		p.run.Store(new(""))
	}
}

// handleLoading follows a connection that a loading server has refused.
func (w *serverWatch) handleLoading(ctx context.Context, isUrgent bool) {
	if w.loading == nil {
		w.loading = new(loadingPool)
	}
	// A program's own pool cannot be retired, and without a run ID the connection would be.
	mayKeepConnection := !w.server.voter().Borrowed() && w.server.known.load() != ""
	if isUrgent && mayKeepConnection {
		pool := w.loading
		w.server.locker.background.Go(func() { pool.prepare(ctx, w.server.voter().Node) })
	}
}

// prepare leaves a connection in the pool. The holders then need no new one, whose login from far away
// would take much of holderReturn.
func (p *loadingPool) prepare(ctx context.Context, n *node.Node) {
	ctx, cancel := context.WithTimeout(ctx, n.DialTimeout()+setupCommands*n.Timeout())
	defer cancel()
	info, err := n.Client().Info(ctx, "server").Result() // a loading server answers this
	if err == nil {
		p.recordRun(infoField(info, "run_id"))
	}
}

// handleServing follows a connection that has reached this run of the primary.
func (w *serverWatch) handleServing(run string) {
	if w.loading != nil && !w.loading.leadsTo(run) {
		node.DriverOf(w.server.voter().Node).RetirePool()
		w.server.renewals.addAll()
	}
	w.loading = nil
}
