package poll

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// Execute carries out a plan: on each node that has a step to send, in
// parallel and once, a script that deletes the key if it still holds exactly
// the plan's token. Then it looks again for a short while, to tell whether the
// lock stays free. It never retries. A dry run sends nothing. For a Weak plan it
// first reads the lock again, and sends nothing after a sign of a new hold.
//
// For a plan of [judge.PlanUndo] it looks first, writes only if nobody has the lock, and
// takes back what makes no quorum.
//
// The end of ctx stops it before the first command, and afterwards only
// shortens the looking: what was begun is carried out on all nodes, within
// their timeouts.
func (i *Inspector) Execute(ctx context.Context, p judge.Plan, dryRun bool) judge.Result {
	if !dryRun && slices.ContainsFunc(i.deployment.Layout().Servers, func(s store.Server) bool { return s.Describe().Missing }) {
		i.deployment.LookUp(ctx, nil) // another Inspector has made the plan
	}
	if p.Undo {
		return i.undo(ctx, p, dryRun)
	}
	changed := ""
	if p.Weak && !dryRun {
		changed = i.newHold(ctx, p)
	}
	e, send := judge.NewExecution(p, i.quorum, dryRun, ctx.Err() != nil, i.now())
	if !send {
		return e.Result
	}
	detached := context.WithoutCancel(ctx)
	i.eachStep(p, func(n int, server store.Server) {
		if p.Steps[n].Send && changed != "" {
			e.Withheld(n, changed)
		} else if p.Steps[n].Send {
			effect, err := act(detached, server, e.Action(n, i.now()))
			e.Sent(n, effect, err)
		}
	})
	start := i.now()
	for _, at := range e.LooksBack(i.renewalPeriod(p.ID.Key, p.Token)) {
		stopped := store.Sleep(ctx, max(0, at-i.now().Sub(start))) != nil
		if i.lookBack(detached, e); stopped || e.Settled() {
			break
		}
	}
	queues, was := make([][]dialect.Waiter, len(p.Steps)), e.Queued()
	i.eachStep(p, func(n int, server store.Server) {
		if q, ok := server.(store.Queuer); ok && was != nil {
			queues[n] = q.Queue(detached, was)
		}
	})
	i.note(e.Finish(queues, i.now()))
	return e.Result
}

// newHold is [judge.Plan.NewHold] for the lock as it is now. The script cannot see all of
// that, such as a shorter TTL or what a Watch has recorded.
func (i *Inspector) newHold(ctx context.Context, p judge.Plan) string {
	_, masked := dialect.Masked(p.Token)
	s, _ := i.get(ctx, []string{p.ID.Key}, masked) // a node that cannot be read still compares in the script
	for _, l := range s.Locks {
		if l.ID.Key == p.ID.Key {
			return p.NewHold(l)
		}
	}
	return ""
}

var errNoSuchNode = &evidence.Failure{Text: "no node has that name", Unsent: true}

// eachStep does something for all steps at a time. The server is nil for a node that is
// no part of the deployment.
func (i *Inspector) eachStep(p judge.Plan, do func(step int, server store.Server)) {
	var wg sync.WaitGroup
	for n, s := range p.Steps {
		wg.Go(func() { do(n, i.deployment.Layout().Named(s.Node)) })
	}
	wg.Wait()
}

// act sends an action to the server of a step.
func act(ctx context.Context, server store.Server, a evidence.Action) (dialect.Effect, error) {
	if server == nil {
		return 0, errNoSuchNode
	}
	return server.Release(ctx, a)
}

// lookAt reads a key from the server of a step.
func lookAt(ctx context.Context, server store.Server, key string) store.Report {
	if server == nil {
		return store.Report{Err: errNoSuchNode}
	}
	return server.Look(ctx, store.Request{About: []store.Question{{Key: key, Companions: true}}})
}

// lookBack reads each step's key once.
func (i *Inspector) lookBack(ctx context.Context, e *judge.Execution) {
	i.eachStep(e.Plan, func(n int, server store.Server) {
		if e.Hangs(n) {
			return
		}
		r := lookAt(ctx, server, cmp.Or(e.Plan.Steps[n].Key, e.Plan.ID.Key))
		if r.Err != nil {
			e.Missed(n, r.Err)
		} else {
			e.Saw(n, r.Answers[0].Sample)
			e.SawServer(n, r.Facts)
		}
	})
}
