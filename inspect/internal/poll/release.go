package poll

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// Execute carries out a plan. On each node that has a step to send, it runs a script that deletes the key if it still
// holds exactly the plan's token. The scripts run in parallel, and once. Then it rereads the key for a short while,
// to report whether the lock stays free. A dry run sends nothing.
//
// If [judge.Plan.ComparesHold], it first reads the lock again, and sends nothing if the lock seems to have been
// acquired anew. A plan with a guard is sent only if the key has not been written; see [Inspector.Guard].
//
// Primaries and the owners of slots are looked up before sending and before each later read. A plan is tried a second
// time only if it was rejected because its server has been demoted to a replica; all checks are then repeated.
//
// For a plan of [judge.PlanUndo] it reads first, writes only if the lock is free, and rolls back writes
// that do not reach a quorum.
//
// Canceling ctx stops it before the first command, and afterwards only shortens the rereading: a release
// that has begun is carried out on all nodes, within their timeouts.
//
// To release many locks, call it concurrently. At most 16 plans are sent at a time, and their reads are batched. A
// server that has not responded for two seconds gets one release at a time until it responds again; the other releases
// skip that server, with the outcome [judge.OutNotReached].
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

	detached := context.WithoutCancel(ctx)
	start := i.now()
	for _, at := range e.LooksBack(i.renewalPeriod(p.ID.Key, p.Token)) {
		stopped := store.Sleep(ctx, max(0, at-i.now().Sub(start))) != nil
		i.readBack(detached, e)
		if stopped || e.Settled() {
			break
		}
	}

	queues := i.readQueues(detached, p, e)
	i.reportToWatch(&e.Result, e.Finish(queues, i.now()))
	return e.Result
}

// readQueues returns, for each step, the waiters that its node still has in the queue of a free fair lock.
func (i *Inspector) readQueues(ctx context.Context, p judge.Plan, e *judge.Execution) [][]dialect.Waiter {
	queues := make([][]dialect.Waiter, len(p.Steps))
	was := e.Queued()
	if was == nil {
		return queues
	}
	i.throttle.inSlot(ctx, func() {
		i.eachStep(p, func(n int, server store.Server) {
			if q, ok := server.(store.Queuer); ok && !e.Hangs(n) {
				queues[n] = q.Queue(ctx, was)
			}
		})
	})
	return queues
}

// release sends the steps of a plan. sent is false if it has stopped early, as in a dry run; e then has the final
// result, and the key need not be read back.
func (i *Inspector) release(ctx context.Context, p judge.Plan, dryRun bool) (e *judge.Execution, sent bool) {
	errs := make([]error, len(p.Steps))
	e, sent = i.checkAndSend(ctx, p, dryRun, errs)
	if !sent || !allDemoted(p, errs) {
		return e, sent
	}
	if !p.Weak || p.Guard == nil {
		return i.checkAndSend(ctx, p, dryRun, errs)
	}
	// Do not retry. The token is not unique, so only the guard could tell this holder from the next, and the guard has
	// watched the key on the old primary, not on the new one.
	for n, s := range p.Steps {
		if s.Send {
			e.Changed(n, judge.ChangeUnknown)
		}
	}
	return e, true
}

// allDemoted reports whether every step that was to be sent went to a former primary, so that none was executed.
func allDemoted(p judge.Plan, errs []error) (demoted bool) {
	for n, s := range p.Steps {
		if s.Send && !errors.Is(errs[n], store.ErrDemoted) {
			return false
		}
		demoted = demoted || s.Send
	}
	return demoted
}

// checkAndSend is one attempt of [Inspector.release]. It stores the error of each step that it sends in errs.
func (i *Inspector) checkAndSend(
	ctx context.Context, p judge.Plan, dryRun bool, errs []error,
) (e *judge.Execution, sent bool) {
	if !dryRun && ctx.Err() == nil && i.guards.holdsBack(context.WithoutCancel(ctx), p) {
		return i.holdBack(p), false
	}

	var reread *judge.Lock
	change := judge.ChangeNone
	failingOver := false
	planned := p
	if p.ComparesHold() && !dryRun {
		// Check that the lock has not been acquired again since the plan was made. The release script cannot see all
		// signs of that, such as a shorter TTL or a change that a Watch has recorded.
		reread = i.reread(ctx, p)
	}
	if reread != nil {
		change = p.ChangeIn(reread)
	}

	if !dryRun {
		failingOver = i.lookUp(ctx)
		p = i.routed(p)
	}
	e, sent = judge.NewExecution(p, i.quorum, dryRun, ctx.Err() != nil, i.now())
	if !sent {
		return e, false
	}

	detached := context.WithoutCancel(ctx)
	watches, ofList := i.beginWatches(detached, planned, p)
	if lostOnReachableNode(p, watches, reread) {
		change = max(change, judge.ChangeUnknown)
	}
	change = cmp.Or(change, ofList)
	i.eachStep(p, func(n int, server store.Server) {
		e.Nodes[n].Addr = addressOf(server)
		switch {
		case !p.Steps[n].Send:
		case failingOver:
			e.FailingOver(n, "not sent, since a failover is in progress")
		case change != judge.ChangeNone:
			e.Changed(n, change)
		case watches[n].lost:
			e.Sent(n, 0, errWatchedNodeDown)
		case watches[n].watch != nil:
			errs[n] = i.sendWatched(detached, e, n, server, watches[n].watch)
		default:
			effect, err := i.send(detached, server, e.Action(n, i.now()))
			if i.throttle.worthResending(err) {
				effect, err = i.send(detached, server, e.Action(n, i.now()))
			}
			e.Sent(n, effect, err)
			errs[n] = err
		}
	})
	return e, true
}

// holdBack ends a plan that must wait for another confirmation. It does not read the key, since that would reset the
// idle time that a later release may need.
func (i *Inspector) holdBack(p judge.Plan) *judge.Execution {
	e, _ := judge.NewExecution(p, i.quorum, false, false, i.now())
	for n, s := range p.Steps {
		if s.Send {
			e.Changed(n, judge.ChangeHeldBack)
		}
	}
	e.Finish(nil, i.now())
	return e
}

// routed returns a copy of the plan in which each step goes to the shard that now serves its key.
func (i *Inspector) routed(p judge.Plan) judge.Plan {
	if l := i.deployment.Layout(); l.Sharded() {
		p.Steps = slices.Clone(p.Steps)
		for n, s := range p.Steps {
			if owner := l.Owner(cmp.Or(s.Key, p.ID.Key)); owner >= 0 {
				p.Steps[n].Node = l.Servers[owner].Describe().Name
			}
		}
	}
	return p
}

// addressOf returns a server's address, or "" if server is nil or only a placeholder for a server that was not found.
func addressOf(server store.Server) string {
	if server == nil || server.Describe().Missing {
		return ""
	}
	return server.Describe().Addr
}

var (
	errNoSuchNode     = &evidence.Failure{Text: "no node has that name", Unsent: true}
	errUnknownPrimary = &evidence.Failure{Cause: evidence.Unreachable, Text: "no sentinel names the primary"}
)

// eachStep calls do for all steps concurrently. The server is nil for a node that is not in the deployment.
func (i *Inspector) eachStep(p judge.Plan, do func(step int, server store.Server)) {
	var wg sync.WaitGroup
	for n, s := range p.Steps {
		wg.Go(func() { do(n, i.deployment.Layout().Named(s.Node)) })
	}
	wg.Wait()
}

func sendAction(ctx context.Context, server store.Server, a evidence.Action) (dialect.Effect, error) {
	if server == nil {
		return 0, errNoSuchNode
	}
	return server.Release(ctx, a)
}

// readBack reads each step's key once after the release, and records in e what the node now has. It also records a
// failover that has happened since the step was sent.
func (i *Inspector) readBack(ctx context.Context, e *judge.Execution) {
	reads := make([]pendingRead, len(e.Plan.Steps))
	failingOver := i.lookUp(ctx)
	layout := i.deployment.Layout()
	unconfirmed, _ := i.deployment.Trouble()
	for n, s := range i.routed(e.Plan).Steps {
		server := layout.Named(s.Node)
		// A new address under the same node name means a failover. If the key's slot has moved instead, the name
		// differs too.
		if addr := addressOf(server); s.Node == e.Nodes[n].Node && addr != e.Nodes[n].Addr {
			e.Replaced(n, addr)
		}
		switch {
		case e.Hangs(n):
		case s.Send && failingOver:
			e.FailingOver(n, "a failover began during the release, so it may or may not have taken effect")
		case !layout.Sharded() && slices.Contains(unconfirmed, s.Node) && e.Nodes[n].Outcome == judge.OutReleased:
			// No sentinel confirms that this server is still the primary. Unlike a cluster shard, a former primary
			// would reply without redirecting, so a read could not verify the release.
			e.Missed(n, errUnknownPrimary)
		default:
			reads[n] = i.startRead(ctx, server, cmp.Or(s.Key, e.Plan.ID.Key))
			if !s.Send && server != nil && i.isHung(s.Node) { // nothing was sent to this node, so its reply matters little
				reads[n] = reads[n].within(briefWait(server.Describe().Timeout))
			}
		}
	}

	for n, wait := range reads {
		if wait == nil {
			continue
		}
		if sample, facts, err := wait(); err != nil {
			e.Missed(n, err)
		} else {
			e.SawServer(n, *facts)
			e.Saw(n, *sample)
		}
	}
}
