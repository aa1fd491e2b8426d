package inspect

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"dlock/inspect/dialect"
)

// Execute carries out a plan: on each node that has a step to send, in
// parallel and once, a script that deletes the key if it still holds exactly
// the plan's token. Then it looks again for a short while, to tell whether the
// lock stays free. It never retries. A dry run sends nothing.
//
// The end of ctx stops it before the first command, and afterwards only
// shortens the looking: what was begun is carried out on all nodes, within
// their timeouts.
func (i *Inspector) Execute(ctx context.Context, p Plan, dryRun bool) Result {
	if !dryRun && slices.ContainsFunc(i.deployment.Layout().Servers, func(s Server) bool { return s.Describe().Missing }) {
		i.deployment.LookUp(ctx, nil) // another Inspector has made the plan
	}
	e, send := NewExecution(p, i.quorum, dryRun, ctx.Err() != nil, i.now())
	if !send {
		return e.Result
	}
	detached := context.WithoutCancel(ctx)
	i.eachStep(p, func(n int, server Server) {
		switch {
		case !p.Steps[n].Send:
		case server == nil:
			e.Sent(n, 0, errNoSuchNode)
		default:
			effect, err := server.Release(detached, e.Action(n, i.now()))
			e.Sent(n, effect, err)
		}
	})
	start := i.now()
	for _, at := range e.LooksBack(i.renewalPeriod(p.ID.Key, p.Token)) {
		stopped := sleep(ctx, max(0, at-i.now().Sub(start))) != nil
		if i.lookBack(detached, e); stopped || e.Settled() {
			break
		}
	}
	queues, was := make([][]dialect.Waiter, len(p.Steps)), e.Queued()
	i.eachStep(p, func(n int, server Server) {
		if q, ok := server.(Queuer); ok && was != nil {
			queues[n] = q.Queue(detached, was)
		}
	})
	i.note(e.Finish(queues, i.now()))
	return e.Result
}

// unsent is the outcome on a node that nothing is sent to.
func unsent(s Step) Outcome {
	switch s.Why {
	case whyFree:
		return OutAlreadyGone
	case whyOther, whyForeign:
		return OutChanged
	default:
		return OutNotReached
	}
}

// corrected is a node's outcome after a later look at it.
func corrected(o NodeOutcome, s sample, step Step, p Plan) NodeOutcome {
	_, same := s.got.holder(p.Token)
	same = same && s.presence == present
	o.stays = o.stays && (same || s.presence != absent && s.content() == unread)
	switch {
	case same && p.Weak && o.Outcome == OutChanged:
		// The same word, and perhaps another holder's.
		o.Expiry = s.expiry()
	case same && (o.Outcome == OutReleased || o.Outcome == OutAlreadyGone || o.Outcome == OutChanged):
		o.Outcome, o.Expiry, o.Detail = OutCameBack, s.expiry(), ""
		if p.Weak {
			o.Detail = "or the next holder has the same value"
		}
	case same && step.follows:
		o.Expiry, o.Detail = s.expiry(), "it is a replica, and still has its copy"
	case same && o.unsure:
		// It may be carried out yet, but there is nothing to wait for.
		o.Expiry, o.Detail, o.unsure = s.expiry(), "no answer to the release, and the token is still there", false
	case same:
		o.Expiry = s.expiry()
	case s.presence == forbidden || s.presence == present && s.content() == unread:
	case o.Outcome == OutNotReached && step.Send:
		// Only the answer to the release was lost or late.
		o.Outcome, o.Expiry, o.Detail = OutReleased, Expiry{}, "its answer came too late, and the token is gone"
	case o.Outcome == OutNotReached && step.follows:
		o.Outcome, o.Expiry, o.Detail = OutAlreadyGone, Expiry{}, "it has followed its master"
	case o.Outcome == OutNotReached:
		o.Outcome, o.Expiry, o.Detail = OutAlreadyGone, Expiry{}, "was not reachable before, and has no such token now"
	case o.Outcome == OutRefused && strings.Contains(o.Detail, "script"):
		// A server before 7.0 stops a script at the first command that the user
		// may not run, and what was done before that stays done.
		o.Outcome, o.Expiry, o.Detail = OutReleased, Expiry{}, "the token is gone, but the rest of the release was refused: "+o.Detail
	case o.Outcome == OutCameBack || o.Outcome == OutRefused:
		o.Expiry = Expiry{}
	}
	return o
}

func countOf(nodes []NodeOutcome, o Outcome) int {
	n := 0
	for _, x := range nodes {
		if x.Outcome == o {
			n++
		}
	}
	return n
}

// concerned leaves out the nodes that were known not to store the token before
// anything was sent, and still do not: they say nothing about what became of
// the release. If no other is left, it is about them.
func concerned(steps []Step, nodes []NodeOutcome) []NodeOutcome {
	var out []NodeOutcome
	for n, o := range nodes {
		spared := !steps[n].Send && (o.Outcome == OutChanged || o.Outcome == OutAlreadyGone) && unsent(steps[n]) == o.Outcome
		if !spared {
			out = append(out, o)
		}
	}
	if len(out) == 0 {
		return nodes
	}
	return out
}

// byNode makes one outcome for each node of those of several keys.
func byNode(outcomes []NodeOutcome) []NodeOutcome {
	var out []NodeOutcome
	for len(outcomes) > 0 {
		n := 1
		for n < len(outcomes) && outcomes[n].Node == outcomes[0].Node {
			n++
		}
		out = append(out, NodeOutcome{Node: outcomes[0].Node, Outcome: sum(outcomes[:n], Quorum(n)), stays: outcomes[0].stays})
		outcomes = outcomes[n:]
	}
	return out
}

// sum is what became of a release on these nodes together. What was refused, was
// not reached, came back or was written anew may still be there; while that is a
// quorum the lock is not released, whatever was deleted elsewhere.
func sum(nodes []NodeOutcome, quorum int) Outcome {
	back, refused, unreached := countOf(nodes, OutCameBack), countOf(nodes, OutRefused), countOf(nodes, OutNotReached)
	left := back + refused + unreached
	for _, o := range nodes {
		if o.stays {
			left++
		}
	}
	switch {
	case left >= quorum && back > 0:
		return OutCameBack
	case left >= quorum && refused > 0:
		return OutRefused
	case left >= quorum && unreached > 0:
		return OutNotReached
	case left >= quorum:
		return OutChanged
	case countOf(nodes, OutReleased) > 0:
		return OutReleased
	case back > 0:
		return OutCameBack
	case countOf(nodes, OutChanged) > 0:
		return OutChanged
	case countOf(nodes, OutAlreadyGone) > 0:
		return OutAlreadyGone
	case refused > 0:
		return OutRefused
	default:
		return OutNotReached
	}
}

var errNoSuchNode = &Failure{Text: "there is no node of that name", Unsent: true}

// eachStep does something for all steps at a time. The server is nil for a node that is
// no part of the deployment.
func (i *Inspector) eachStep(p Plan, do func(step int, server Server)) {
	var wg sync.WaitGroup
	for n, s := range p.Steps {
		wg.Go(func() { do(n, i.deployment.Layout().Named(s.Node)) })
	}
	wg.Wait()
}

// lookBack reads each step's key once.
func (i *Inspector) lookBack(ctx context.Context, e *Execution) {
	i.eachStep(e.Plan, func(n int, server Server) {
		r := Report{err: errNoSuchNode}
		if e.Hangs(n) {
			return
		} else if server != nil {
			r = server.Look(ctx, Request{About: []asked{{key: cmp.Or(e.Plan.Steps[n].Key, e.Plan.ID.Key), asks: true}}})
		}
		if r.err != nil {
			e.Missed(n, r.err)
		} else {
			e.Saw(n, r.asked[0].sample)
		}
	})
}
