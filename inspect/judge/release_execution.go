package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

const (
	// recheckFor is how long to check after a release that the holder does not recreate the lock. It grows
	// to at most maxRecheck for a holder that was seen renewing.
	recheckFor = 500 * time.Millisecond
	maxRecheck = 2 * time.Second
)

// Execution is the state of a release in progress. It says what to send and read, and builds the Result
// from the replies; the caller does the I/O. Call its methods in the order of this file. Those that take a
// step may be called concurrently for different steps.
type Execution struct {
	Result
	quorum int
	// empty says for each step whether the key was free at the last follow-up read.
	empty []bool
	// unread says for each step whether that read has failed.
	unread []bool
	// hangs says for each step whether the node failed a follow-up read in a way that it would repeat,
	// such as a timeout.
	hangs []bool
	facts []evidence.Facts // by step
}

// NewExecution starts a release. send is false if the result is already final: in a dry run, after a
// cancellation, and for a plan that does not come from [PlanRelease].
func NewExecution(p Plan, quorum int, dryRun, stopped bool, now time.Time) (e *Execution, send bool) {
	e = &Execution{
		Result: Result{Plan: p, DryRun: dryRun, At: now, Outcome: OutNotSent},
		quorum: quorum,
		empty:  make([]bool, len(p.Steps)),
		unread: make([]bool, len(p.Steps)),
		hangs:  make([]bool, len(p.Steps)),
		facts:  make([]evidence.Facts, len(p.Steps)),
	}

	forged := slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Send && s.action == nil })
	for _, s := range p.Steps {
		o := NodeOutcome{Node: s.Node, Key: s.Key, Outcome: OutNotSent, Detail: s.Why, Expiry: s.Expiry}
		switch {
		case forged:
			e.Outcome = OutRefused
			o.Outcome = OutRefused
			o.Detail = "the plan has nothing to compare; create one with PlanRelease"
		case dryRun:
		case stopped:
			o.Detail = "canceled before anything was sent"
		default:
			o.Outcome = cmp.Or(s.skipOutcome, OutNotReached)
		}
		e.Nodes = append(e.Nodes, o)
	}
	return e, !forged && !dryRun && !stopped
}

// Action returns what to send for a step at this time.
func (e *Execution) Action(step int, now time.Time) evidence.Action {
	return e.Plan.Steps[step].release(now)
}

// Sent records a server's reply to the action of a step.
func (e *Execution) Sent(step int, effect dialect.Effect, err error) {
	o := &e.Nodes[step]
	if err != nil {
		o.failed(err, "released")
		return
	}
	o.Outcome = OutChanged
	o.Detail = ""
	o.Expiry = evidence.Expiry{}
	switch effect {
	case dialect.Deleted, dialect.DeletedAlone:
		o.Outcome = OutReleased
		o.confirmed = effect == dialect.Deleted
	case dialect.Gone:
		o.Outcome = OutAlreadyGone
	case dialect.Anew:
		e.Changed(step, e.Plan.scriptChange())
	case dialect.OtherType:
		o.Detail = "the key's type has changed"
	}
}

// LooksBack returns the delays, from the time of sending, of the follow-up reads that check the result:
// several if a key was deleted. renewal is the holder's observed renewal period, or 0.
func (e *Execution) LooksBack(renewal time.Duration) []time.Duration {
	span := min(max(recheckFor, e.Plan.Recheck, renewal), maxRecheck)
	switch {
	case e.hasUnanswered():
		span = maxRecheck
	case countOf(e.Nodes, OutReleased) == 0:
		return []time.Duration{0}
	}
	return []time.Duration{span / 5, span / 2, span}
}

// hasUnanswered reports whether a reply was lost from a node that may soon be reachable again.
func (e *Execution) hasUnanswered() bool {
	for n, o := range e.Nodes {
		if o.Outcome == OutNotReached && o.unanswered && !e.hangs[n] {
			return true
		}
	}
	return false
}

// Hangs reports whether further follow-up reads should skip the node of a step.
func (e *Execution) Hangs(step int) bool { return e.hangs[step] }

// Replaced records that a failover has made another server the primary of a step's node. Replication
// is asynchronous, so the first server's reply says nothing about this one.
func (e *Execution) Replaced(step int, addr string) {
	if o := &e.Nodes[step]; (o.Outcome == OutReleased || o.Outcome == OutAlreadyGone) && o.cleared != addr {
		o.successor = addr
	}
}

// FailingOver ends a step unconfirmed: during a failover, the replica may have been promoted already.
func (e *Execution) FailingOver(step int, detail string) {
	o := &e.Nodes[step]
	*o = NodeOutcome{Node: o.Node, Key: o.Key, Addr: o.Addr, Outcome: OutNotReached, Detail: detail, midFailover: true}
	e.empty[step] = false
	e.unread[step] = true
	e.hangs[step] = true
}

// SawServer records the state that the server of a step has reported with a follow-up read. Behind a plain
// URL a failover keeps the address, and shows only as a new run ID, as a restart does.
func (e *Execution) SawServer(step int, f evidence.Facts) {
	e.facts[step] = f
	o := &e.Nodes[step]
	alreadyNoticed := o.successor != "" || o.cleared != ""
	if f.Replaced.After(e.At) && !alreadyNoticed {
		e.Replaced(step, o.Addr)
	}
}

// Saw corrects the outcome of a step with a follow-up read of its key.
func (e *Execution) Saw(step int, s evidence.Sample) {
	hasOtherEntries := s.Presence == evidence.Present && s.Reading.Raw() != nil
	e.empty[step] = s.Free() && !hasOtherEntries && !e.Plan.Steps[step].isReplica
	e.unread[step] = s.Presence == evidence.Forbidden
	o := &e.Nodes[step]
	*o = corrected(*o, s, e.Plan.Steps[step], e.Plan)
	o.Unchecked = o.Outcome == OutReleased && s.Presence == evidence.Forbidden
}

// Missed records a failed follow-up read.
func (e *Execution) Missed(step int, err error) {
	e.empty[step] = false
	e.unread[step] = true
	e.hangs[step] = evidence.FailureOf(err).Cause != evidence.Unreachable
	if o := &e.Nodes[step]; o.Outcome == OutReleased {
		o.Unchecked = true
	}
}

// Settled reports whether further follow-up reads would change nothing.
func (e *Execution) Settled() bool {
	return countOf(e.Nodes, OutCameBack) >= e.quorum || countOf(e.Nodes, OutReleased) == 0 && !e.hasUnanswered()
}

// free counts the nodes that could grant the lock.
func (e *Execution) free() int { return e.nodesWith(func(step int) bool { return e.empty[step] }) }

// possiblyFree adds those that could not be read.
func (e *Execution) possiblyFree() int {
	return e.nodesWith(func(step int) bool { return e.empty[step] || e.unread[step] })
}

// nodesWith counts the nodes on which the key is free by some test. Of a lock with several keys, a majority must be.
func (e *Execution) nodesWith(isFree func(step int) bool) (nodes int) {
	keys := make(map[string]int)
	empty := make(map[string]int)
	for n, o := range e.Nodes {
		keys[o.Node]++
		if isFree(n) {
			empty[o.Node]++
		}
	}
	for name, of := range keys {
		if empty[name] >= Majority(of) {
			nodes++
		}
	}
	return nodes
}

// Queued returns the reading of a fair lock that is free, whose queue decides who can acquire it; else nil.
func (e *Execution) Queued() *evidence.Reading {
	if e.free() < e.quorum {
		return nil
	}
	return e.Plan.queued
}

// Finish completes the result and returns its event. queues are the nodes' wait queues if the lock is
// [Execution.Queued].
func (e *Execution) Finish(queues [][]dialect.Waiter, now time.Time) Event {
	p := e.Plan
	free := e.free()
	e.completeNodes()

	e.Outcome = combineOutcomes(byNode(relevantOutcomes(p.Steps, e.Nodes)), e.quorum)
	if free >= e.quorum {
		e.Reserved = e.queueReservation(queues, free, now)
	} else if e.Outcome == OutReleased {
		e.Reserved = e.blockedByReplicas(free)
	}
	e.Freed = free >= e.quorum && e.Reserved == ""
	e.Unverified = free < e.quorum && e.possiblyFree() >= e.quorum
	e.Took = now.Sub(e.At)
	takenAgain := func(o NodeOutcome) bool { return o.Outcome == OutReleased && o.taken }
	e.Reacquired = e.Outcome == OutReleased && free < e.quorum && slices.ContainsFunc(e.Nodes, takenAgain)
	if e.Freed {
		e.Rejected = e.rejected(now)
	}

	return e.releaseEvent()
}

// completeNodes fills in the expiry of each node that was not reached, and the detail of each that was not checked.
func (e *Execution) completeNodes() {
	// An unknown copy on an unreachable node expires no later than the token's other copies, unless renewed.
	var longest evidence.Expiry
	for _, s := range e.Plan.Steps {
		longest = evidence.Later(longest, s.Expiry)
	}
	for n, o := range e.Nodes {
		if o.Outcome == OutNotReached && !o.Expiry.IsKnown() {
			e.Nodes[n].Expiry = longest
		}
		if o.Unchecked {
			e.Nodes[n].Detail = cmp.Or(o.Detail, "the follow-up check failed")
		}
	}
}

// releaseEvent describes the final outcome.
func (e *Execution) releaseEvent() Event {
	p := &e.Plan
	how := cmp.Or(p.Does, fmt.Sprintf("deleted on %d of %d nodes", countOf(e.Nodes, OutReleased), len(e.Nodes)))
	switch single := len(e.Nodes) == 1; {
	case (single || p.Does != "") && e.Outcome != OutReleased:
		how = "no release was confirmed"
	case single && p.Does == "":
		how = "key deleted"
	}
	if e.Outcome == OutReleased {
		return e.event(Reason{Cause: CauseForced, Note: how})
	}
	return e.event(Reason{Note: clauses(e.Outcome.Text(), how)})
}

// event returns the event for a result. Its time is that of sending, since the outcome is known only
// seconds later, after the handover that a release causes.
func (r *Result) event(why Reason) Event {
	p := &r.Plan
	why.Operator = p.Operator
	e := Event{At: r.At, Kind: Operator, Key: p.ID.Key, Token: p.Token, Owner: p.Owner}
	e.isGuessable = cmp.Or(p.from, p.undoes, &Lock{}).isGuessable
	return *e.withReason(why)
}

// blockedByReplicas returns a clause saying that too many nodes are replicas for any client to acquire the
// lock, or "" if the lock is unavailable for another reason.
func (e *Execution) blockedByReplicas(free int) string {
	var replicas []string
	for _, s := range e.Plan.Steps {
		if s.isReplica {
			replicas = append(replicas, s.Node)
		}
	}
	if free+len(replicas) < e.quorum {
		return ""
	}
	return fmt.Sprintf("no client can acquire it while %s %s",
		list(replicas), plural(len(replicas), "is a replica", "are replicas"))
}

// queueReservation returns a clause naming the only client that can acquire a fair lock, or "" if any can. That is
// the first in its queue, alive or not, until that waiter's own timeout.
func (e *Execution) queueReservation(queues [][]dialect.Waiter, free int, now time.Time) string {
	var first dialect.Waiter
	for _, queue := range queues {
		if at := nextInLine(queue, now); at >= 0 {
			first = queue[at]
			free--
		}
	}
	if free >= e.quorum {
		return ""
	}
	clause := fmt.Sprintf("only %s, the first in its queue, can acquire it",
		cmp.Or(first.Owner, dialect.Quote(first.Token)))
	if !first.Until.IsZero() {
		clause += fmt.Sprintf("; if that client is dead, others can in %s",
			timetext.Rounded(first.Until.Sub(now).Round(time.Second)))
	}
	return clause
}

// corrected revises the outcome of a step with the sample from a follow-up read.
func corrected(o NodeOutcome, s evidence.Sample, step Step, p Plan) NodeOutcome {
	_, same := s.Reading.Holder(p.Token)
	same = same && s.Presence == evidence.Present
	valueUnread := s.Presence != evidence.Absent && s.Content() == evidence.Unread
	o.tokenRemains = o.tokenRemains && (same || valueUnread)
	wasOnlyHolder := p.from != nil && !p.from.Shared && !slices.ContainsFunc(p.from.Copies, Copy.hasSeveralHolders)
	hasNextHolder := wasOnlyHolder && s.Presence == evidence.Present && !s.Free()
	o.hasToken = same
	o.taken = same || hasNextHolder
	if !same && o.successor != "" {
		o.cleared = o.successor
		o.successor = ""
	}

	unreadable := s.Presence == evidence.Forbidden || s.Presence == evidence.Present && s.Content() == evidence.Unread
	wasOnlyRead := !step.Send && !unreadable
	o.otherEnded = wasOnlyRead && p.from != nil && slices.ContainsFunc(p.from.Copies, func(c Copy) bool {
		_, remains := s.Reading.Holder(c.Token)
		return c.Node == step.Node && c.HasToken && !remains
	})

	switch {
	case o.successor != "":
		o.Outcome = OutNotReached
		o.Expiry = s.Expiry()
		o.confirmed = false
		o.Detail = fmt.Sprintf("sent to %s, but %s is the primary now and has the value", o.Addr, o.successor)
		if o.replacedAtSameAddress() {
			o.Detail = fmt.Sprintf("the server at %s has a new run ID, and has the value", o.Addr)
		}
	case same:
		return correctedWithToken(o, s, step, p)
	case !unreadable:
		return correctedWithoutToken(o, s, step)
	}
	return o
}

// hasSeveralHolders can be true of a lock that is not shared: huey keeps all its locks in one hash.
func (c Copy) hasSeveralHolders() bool { return c.read.Usable() && len(c.read.Tokens()) > 1 }

// correctedWithToken revises an outcome if the follow-up read has found the token.
func correctedWithToken(o NodeOutcome, s evidence.Sample, step Step, p Plan) NodeOutcome {
	wasGone := o.Outcome == OutReleased || o.Outcome == OutAlreadyGone
	switch {
	case (p.Weak || o.tokenRemains) && o.Outcome == OutChanged:
		// The same value, but possibly from another holder.
		o.Expiry = s.Expiry()
	case p.Weak && wasGone:
		// Any waiter writes this value, so the server's reply stands.
	case wasGone || o.Outcome == OutChanged:
		o.Outcome = OutCameBack
		o.Expiry = s.Expiry()
		o.Detail = ""
	case step.isReplica:
		o.Expiry = s.Expiry()
		o.Detail = "it is a replica, and still has its copy"
	case o.unanswered:
		// The release may still be executed, but further reads would not help.
		o.Expiry = s.Expiry()
		o.Detail = "no reply to the release, and the token is still there"
		o.unanswered = false
		if p.Weak {
			o.Detail = "no reply to the release; the key has the same value, possibly from a new holder"
		}
	default:
		o.Expiry = s.Expiry()
	}
	return o
}

// correctedWithoutToken revises an outcome if the follow-up read shows that the token is gone.
func correctedWithoutToken(o NodeOutcome, s evidence.Sample, step Step) NodeOutcome {
	switch {
	case o.Outcome == OutChanged && o.change != ChangeNone:
		// A guard stops the release whatever the key holds by then.
		o.Detail = ""
		o.change = ChangeNone
		if s.Free() {
			o.Outcome = OutAlreadyGone
		}
	case o.Outcome == OutNotReached && step.Send && !o.unsent:
		// Only the reply to the release was lost or late.
		o.Outcome = OutReleased
		o.Expiry = evidence.Expiry{}
		o.Detail = "it replied too late, but the token is gone"
	case o.Outcome == OutNotReached && step.isReplica:
		o.Outcome = OutAlreadyGone
		o.Expiry = evidence.Expiry{}
		o.Detail = "replicated from its primary"
	case o.Outcome == OutNotReached:
		o.Outcome = OutAlreadyGone
		o.Expiry = evidence.Expiry{}
		o.Detail = "was unreachable, and does not have the token now"
	case o.Outcome == OutRefused && strings.Contains(o.Detail, "script"):
		// Before 7.0, Redis stops a script at the first denied command and keeps the effects of earlier ones.
		o.Outcome = OutReleased
		o.Expiry = evidence.Expiry{}
		o.Detail = "the token is gone, but the rest of the release was rejected: " + o.Detail
	case o.Outcome == OutCameBack || o.Outcome == OutRefused:
		o.Expiry = evidence.Expiry{}
	}
	return o
}

// Count returns the number of steps with this outcome.
func (r *Result) Count(o Outcome) int { return countOf(r.Nodes, o) }

func countOf(nodes []NodeOutcome, o Outcome) int {
	return countFunc(nodes, func(x NodeOutcome) bool { return x.Outcome == o })
}

// relevantOutcomes drops the nodes that did not store the token before the release and still do not, since they
// say nothing about its result. If that would leave none, it returns all.
func relevantOutcomes(steps []Step, nodes []NodeOutcome) []NodeOutcome {
	var out []NodeOutcome
	for n, o := range nodes {
		if steps[n].Send || steps[n].skipOutcome != o.Outcome {
			out = append(out, o)
		}
	}
	if len(out) == 0 {
		return nodes
	}
	return out
}

// byNode combines the outcomes of each node's keys, which must be adjacent.
func byNode(outcomes []NodeOutcome) []NodeOutcome {
	var out []NodeOutcome
	for len(outcomes) > 0 {
		n := 1
		for n < len(outcomes) && outcomes[n].Node == outcomes[0].Node {
			n++
		}
		out = append(out, NodeOutcome{
			Node:         outcomes[0].Node,
			Outcome:      combineOutcomes(outcomes[:n], Majority(n)),
			tokenRemains: outcomes[0].tokenRemains,
		})
		outcomes = outcomes[n:]
	}
	return out
}

// combineOutcomes combines the outcomes of several nodes. A copy may remain where the release was rejected, the node
// was unreachable, or the key was recreated or rewritten. If those are a quorum, the lock is not released.
func combineOutcomes(nodes []NodeOutcome, quorum int) Outcome {
	back := countOf(nodes, OutCameBack)
	refused := countOf(nodes, OutRefused)
	unreached := countOf(nodes, OutNotReached)
	stayed := countFunc(nodes, func(o NodeOutcome) bool { return o.tokenRemains })
	left := back + refused + unreached + stayed
	// A new hold is the reason, whatever the other nodes would have replied: repeating the release would end it.
	superseded := stayed >= quorum || stayed > 0 && countOf(nodes, OutReleased) == 0
	switch {
	case left >= quorum && back > 0:
		return OutCameBack
	case superseded:
		return OutChanged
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
