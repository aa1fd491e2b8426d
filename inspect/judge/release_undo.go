package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// The outcomes that only an undo has.
const (
	OutPutBack    Outcome = "put back"
	OutNotPutBack Outcome = "not put back"
	OutTakenBack  Outcome = "written and taken back" // a node's write was rolled back for lack of a quorum
)

const (
	whyTaken   = "another client holds it"
	whyGranted = "its fencing token has changed: it was acquired in the meantime, or a node lost data"
)

// Undoing is the state of an undo in progress: read each node, restore the token, and roll back if that
// reaches no quorum. Its methods are called like those of an [Execution].
type Undoing struct {
	Result
	quorum int
	found  []*evidence.Sample // by step; nil if the read failed
	kept   int                // nodes that never lost the token
}

// NewUndoing starts a plan from [PlanUndo]. goOn is false if the result is already final.
func NewUndoing(p Plan, quorum int, dryRun, stopped bool, now time.Time) (u *Undoing, goOn bool) {
	u = &Undoing{
		Result: Result{Plan: p, DryRun: dryRun, At: now, Outcome: OutNotSent},
		quorum: quorum,
		found:  make([]*evidence.Sample, len(p.Steps)),
	}
	for _, s := range p.Steps {
		u.Nodes = append(u.Nodes, NodeOutcome{Node: s.Node, Key: s.Key, Outcome: OutNotSent, Detail: s.Why})
	}
	switch {
	case slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Send && s.undo == nil }):
		u.Outcome = OutRefused
		u.Why = "the plan has nothing to write; create one with PlanUndo"
	case stopped:
		u.Why = "canceled before anything was sent"
	}
	return u, u.Why == "" && !dryRun
}

// Saw records the read of a step's key that precedes the writes.
func (u *Undoing) Saw(step int, s evidence.Sample) { u.found[step] = &s }

// Missed records a failed read.
func (u *Undoing) Missed(step int, err error) {
	u.Nodes[step].Outcome = OutNotReached
	u.Nodes[step].Detail = evidence.FailureOf(err).Text
}

// Clear reports whether to write: no client has acquired the lock since the release, and a quorum is possible.
func (u *Undoing) Clear() bool {
	open := 0
	copies := make(map[string]int)
	for n, s := range u.found {
		step := u.Plan.Steps[n]
		if u.Writes(n) {
			open++
		}
		if s == nil || s.Presence != evidence.Present || step.isReplica {
			continue
		}
		switch _, same := s.Reading.Holder(u.Plan.Token); {
		case same && !step.Send:
			u.kept++
			u.Nodes[n].Detail = "still has its copy"
		case same:
			u.Why = cmp.Or(u.Why, "it was reacquired with the same value")
		case step.skipOutcome == OutChanged: // this node had another token before the release too
		case s.Reading.Raw() != nil: // the script decides whether other entries are in the way
		default:
			u.Why = whyTaken
			u.Nodes[n].Detail = whyOther
			if s.Reading.Usable() {
				u.countTakers(s.Reading, copies)
			}
		}
	}

	switch {
	case u.Why != "":
		u.Outcome = OutNotPutBack
	case open+u.kept < u.quorum:
		u.fail(open)
	}
	return u.Why == ""
}

// countTakers adds one node's holders to the copies of each token, and makes the most frequent one the Taker.
func (u *Undoing) countTakers(read *evidence.Reading, copies map[string]int) {
	for h := range read.Holders {
		taker := Owner{Token: h.Token, Name: h.Owner}
		if _, masked := dialect.Masked(u.Plan.Token); masked {
			taker = Owner{Token: dialect.Mask(h.Token)}
		}
		// A minority may store a leftover of an earlier holder or a waiter.
		copies[taker.Token]++
		if copies[taker.Token] > copies[u.Taker.Token] || u.Taker.Token == "" {
			u.Taker = taker
		}
	}
}

// Writes reports whether the token is to be restored on the node of a step.
func (u *Undoing) Writes(step int) bool { return u.Plan.Steps[step].Send && u.found[step] != nil }

// Action returns the command that restores a step's value, with the TTL that remains at now.
func (u *Undoing) Action(step int, now time.Time) evidence.Action {
	s := u.Plan.Steps[step]
	undo := *s.undo
	undo.Left, _ = s.Expiry.Remaining(now)
	if s.Expiry.Never {
		undo.Left = -1
	}
	return evidence.Action{Key: s.Key, Token: u.Plan.Token, Undo: &undo}
}

// Sent records a server's reply to the action of a step.
func (u *Undoing) Sent(step int, effect dialect.Effect, err error) {
	switch o := &u.Nodes[step]; {
	case err != nil:
		o.failed(err, "written")
	case effect == dialect.Restored:
		o.Outcome = OutPutBack
		o.Expiry = u.Plan.Steps[step].Expiry
	case effect == dialect.Gone:
		o.Outcome = OutNotPutBack
		o.Detail = whyLeaseOver
	case effect == dialect.Anew:
		o.Outcome = OutNotPutBack
		o.Detail = whyGranted
	default:
		o.Outcome = OutNotPutBack
		o.Detail = whyTaken
	}
}

// Stands reports whether a quorum stores the token again, and sets the outcome.
func (u *Undoing) Stands() bool {
	if written := countOf(u.Nodes, OutPutBack); written+u.kept < u.quorum {
		u.fail(written)
		return false
	}
	u.Outcome = OutPutBack
	return true
}

// fail sets the outcome of an undo that too few nodes can accept.
func (u *Undoing) fail(nodes int) {
	u.Outcome = OutNotReached
	u.Why = "the node is unreachable"
	if countOf(u.Nodes, OutRefused) > 0 {
		u.Outcome = OutRefused
		u.Why = "the node rejected it"
	}
	if u.quorum > 1 {
		u.Why = fmt.Sprintf("only %d of the %d required nodes can accept it", nodes+u.kept, u.quorum)
	}
	if n := slices.IndexFunc(u.Nodes, func(o NodeOutcome) bool { return o.Outcome == OutNotPutBack }); n >= 0 {
		u.Outcome = OutNotPutBack
		u.Why = u.Nodes[n].Detail
	}
}

// FailingOver ends an undo that a failover has met: the new primary may not get what the old one is sent.
func (u *Undoing) FailingOver() {
	u.Why = "a failover is in progress; try again after it"
	if u.Outcome == OutPutBack {
		u.Why = "a failover began meanwhile, so the new primary may or may not have the lock; check it after the failover"
	}
	u.Outcome = OutNotReached
	for n := range u.Nodes {
		u.Nodes[n].midFailover = true
	}
}

// TakeBack returns the rollback, which repeats the release, for a step that has or may have written.
func (u *Undoing) TakeBack(step int, now time.Time) (a evidence.Action, needed bool) {
	if o := u.Nodes[step]; o.Outcome != OutPutBack && !o.unanswered {
		return a, false
	}
	return u.Plan.Steps[step].release(now), true
}

// TookBack records a server's reply to the rollback.
func (u *Undoing) TookBack(step int, effect dialect.Effect, err error) {
	switch o := &u.Nodes[step]; {
	case o.unanswered && effect != dialect.Deleted: // the write may arrive yet
		o.Expiry = u.Plan.Steps[step].Expiry
	case err != nil:
		o.Detail = "could not be rolled back: " + evidence.FailureOf(err).Text
	case effect == dialect.Anew:
		o.Detail = "was renewed since, so it is kept"
	default:
		o.Outcome = OutTakenBack
		o.Detail = ""
		o.Expiry = evidence.Expiry{}
	}
}

// Finish completes the result and returns its event.
func (u *Undoing) Finish(now time.Time) Event {
	u.Took = now.Sub(u.At)
	if u.Outcome != OutPutBack {
		return u.event(Reason{Cause: CauseUndo, Note: "not restored; " + u.Why})
	}
	note := "restored"
	if len(u.Nodes) > 1 {
		note = fmt.Sprintf("restored on %d of %d nodes", countOf(u.Nodes, OutPutBack), len(u.Nodes))
	}
	return u.event(Reason{Cause: CauseUndo | CauseRestored, Note: note})
}
