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
//
// To release many locks, call it concurrently. At most 16 plans are sent at a time, and their
// reads are batched. A server that has not responded for two seconds gets one release at a time
// until it does; for the others its outcome is [judge.OutNotReached].
func (i *Inspector) Execute(ctx context.Context, p judge.Plan, dryRun bool) judge.Result {
	defer i.throttle.enter()()
	if p.Undo {
		var r judge.Result
		i.throttle.inSlot(ctx, func() { r = i.undo(ctx, p, dryRun) })
		return r
	}
	var e *judge.Execution
	var sent bool
	i.throttle.inSlot(ctx, func() { e, sent = i.release(ctx, p, dryRun) })
	if !sent {
		return e.Result
	}
	detached, start := context.WithoutCancel(ctx), i.now()
	for _, at := range e.LooksBack(i.renewalPeriod(p.ID.Key, p.Token)) {
		stopped := store.Sleep(ctx, max(0, at-i.now().Sub(start))) != nil
		if i.lookBack(detached, e); stopped || e.Settled() {
			break
		}
	}
	queues := make([][]dialect.Waiter, len(p.Steps))
	if was := e.Queued(); was != nil {
		i.throttle.inSlot(detached, func() {
			i.eachStep(p, func(n int, server store.Server) {
				if q, ok := server.(store.Queuer); ok && !e.Hangs(n) {
					queues[n] = q.Queue(detached, was)
				}
			})
		})
	}
	i.note(e.Finish(queues, i.now()))
	return e.Result
}

// release sends the steps of a plan. If sent is false, the result is final.
func (i *Inspector) release(ctx context.Context, p judge.Plan, dryRun bool) (e *judge.Execution, sent bool) {
	changed := ""
	if !dryRun {
		i.findServers(ctx)
	}
	if p.Weak && !dryRun {
		// The script cannot see all signs of a new hold, such as a shorter TTL or what a Watch has recorded.
		if l := i.reread(ctx, p); l != nil {
			changed = p.NewHold(l)
		}
	}
	if e, sent = judge.NewExecution(p, i.quorum, dryRun, ctx.Err() != nil, i.now()); !sent {
		return e, false
	}
	detached := context.WithoutCancel(ctx)
	i.eachStep(p, func(n int, server store.Server) {
		if p.Steps[n].Send && changed != "" {
			e.Withheld(n, changed)
		} else if p.Steps[n].Send {
			effect, err := i.send(detached, server, e.Action(n, i.now()))
			if i.throttle.worthResending(err) {
				effect, err = i.send(detached, server, e.Action(n, i.now()))
			}
			e.Sent(n, effect, err)
		}
	})
	return e, true
}

// findServers is needed where another Inspector has made the plan.
func (i *Inspector) findServers(ctx context.Context) {
	if ctx.Err() == nil && slices.ContainsFunc(i.deployment.Layout().Servers, func(s store.Server) bool { return s.Describe().Missing }) {
		i.deployment.LookUp(ctx, nil)
	}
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

// lookBack reads each step's key once.
func (i *Inspector) lookBack(ctx context.Context, e *judge.Execution) {
	reads := make([]func() (*evidence.Sample, *evidence.Facts, error), len(e.Plan.Steps))
	for n, s := range e.Plan.Steps {
		if !e.Hangs(n) {
			reads[n] = i.startRead(ctx, i.deployment.Layout().Named(s.Node), cmp.Or(s.Key, e.Plan.ID.Key))
		}
	}
	for n, wait := range reads {
		if wait == nil {
			continue
		}
		if sample, facts, err := wait(); err != nil {
			e.Missed(n, err)
		} else {
			e.Saw(n, *sample)
			e.SawServer(n, *facts)
		}
	}
}
