package poll

import (
	"context"

	"dlock/inspect/judge"
	"dlock/inspect/store"
)

func (i *Inspector) undo(ctx context.Context, p judge.Plan, dryRun bool) judge.Result {
	if !dryRun {
		i.lookUp(ctx)
		p = i.routed(p)
	}
	u, goOn := judge.NewUndoing(p, i.quorum, dryRun, ctx.Err() != nil, i.now())
	if !goOn {
		return u.Result
	}
	ctx = context.WithoutCancel(ctx) // a partial undo must be rolled back
	i.eachStep(p, func(n int, server store.Server) {
		if sample, _, err := i.startRead(ctx, server, p.Steps[n].Key)(); err != nil {
			u.Missed(n, err)
		} else {
			u.Saw(n, *sample)
		}
	})
	if u.Clear() {
		i.putBack(ctx, u)
	}
	i.note(&u.Result, u.Finish(i.now()))
	return u.Result
}

// putBack writes the entries, and rolls them back unless they reach a quorum.
func (i *Inspector) putBack(ctx context.Context, u *judge.Undoing) {
	i.eachStep(u.Plan, func(n int, server store.Server) {
		if u.Writes(n) {
			effect, err := act(ctx, server, u.Action(n, i.now()))
			u.Sent(n, effect, err)
		}
	})
	if u.Stands() {
		return
	}
	i.eachStep(u.Plan, func(n int, server store.Server) {
		if a, needed := u.TakeBack(n, i.now()); needed {
			effect, err := act(ctx, server, a)
			u.TookBack(n, effect, err)
		}
	})
}
