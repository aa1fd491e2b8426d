package poll

import (
	"context"
	"slices"

	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// undo does the work of Execute for a plan of [judge.PlanUndo], which restores a lock that was released.
func (i *Inspector) undo(ctx context.Context, p judge.Plan, dryRun bool) judge.Result {
	failingOver := false
	if !dryRun {
		failingOver = i.lookUp(ctx)
		p = i.routed(p)
	}
	u, goOn := judge.NewUndoing(p, i.quorum, dryRun, ctx.Err() != nil, i.now())
	if !goOn {
		return u.Result
	}
	ctx = context.WithoutCancel(ctx) // a partial undo must be rolled back
	i.eachStep(p, func(n int, server store.Server) {
		u.Nodes[n].Addr = addressOf(server)
		if sample, _, err := i.startRead(ctx, server, p.Steps[n].Key)(); err != nil {
			u.Missed(n, err)
		} else {
			u.Saw(n, *sample)
		}
	})
	switch {
	case failingOver:
		u.FailingOver()
	case u.Clear():
		i.putBack(ctx, u)
	}
	if u.Outcome == judge.OutPutBack && i.failedOver(ctx, u.Nodes) {
		u.FailingOver()
	}
	i.reportToWatch(&u.Result, u.Finish(i.now()))
	return u.Result
}

// failedOver reports whether a failover is in progress, or has replaced a server on which the undo has restored the
// lock.
func (i *Inspector) failedOver(ctx context.Context, nodes []judge.NodeOutcome) bool {
	failingOver := i.lookUp(ctx)
	replaced := func(o judge.NodeOutcome) bool {
		return o.Outcome == judge.OutPutBack && o.Addr != addressOf(i.deployment.Layout().Named(o.Node))
	}
	return failingOver || slices.ContainsFunc(nodes, replaced)
}

// putBack writes the released lock back to the nodes. Unless that succeeds on a quorum, it removes the lock again from
// the nodes that took it.
func (i *Inspector) putBack(ctx context.Context, u *judge.Undoing) {
	i.eachStep(u.Plan, func(n int, server store.Server) {
		if u.Writes(n) {
			effect, err := sendAction(ctx, server, u.Action(n, i.now()))
			u.Sent(n, effect, err)
		}
	})
	if u.Stands() {
		return
	}
	i.eachStep(u.Plan, func(n int, server store.Server) {
		if a, needed := u.TakeBack(n, i.now()); needed {
			effect, err := sendAction(ctx, server, a)
			u.TookBack(n, effect, err)
		}
	})
}
