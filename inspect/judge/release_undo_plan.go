package judge

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

const whyLeaseOver = "its TTL has expired"

// prepareUndo stores in each step of a release the command that would restore the node's copy. It returns
// why the release cannot be undone, or "" if it can.
func (p *Plan) prepareUndo(l Lock, o Owner, model *evidence.Reading, fence int64) (why string) {
	if len(o.Votes) < l.Votes.Need {
		return "this holder was not found on a quorum of nodes"
	}
	if l.nodes(func(c *Copy) bool { return len(c.Parts()) > 0 }) != nil {
		return "the lock consists of several keys"
	}

	var ends []evidence.Expiry
	var from *evidence.Reading // nodes with the same reading share an undo
	var undo *dialect.Undo
	for _, c := range l.Copies {
		n := slices.IndexFunc(p.Steps, func(s Step) bool { return s.Node == c.Node && s.Send })
		if n < 0 || !c.Stores(o.Token) || !c.Expiry.IsKnown() {
			continue
		}
		if read := cmp.Or(c.read, model); read != from {
			from = read
			undo = nil
			if u, err := read.Undo(l.ID.Key, o.Token, fence, l.Fence.Known); err != nil {
				why = err.Error()
			} else {
				undo = &u
			}
		}
		if undo != nil {
			p.Steps[n].undo = undo
			ends = append(ends, c.Expiry)
		}
	}

	need := max(1, l.Votes.Need)
	if len(ends) < need {
		return cmp.Or(why, "too few nodes report its TTL")
	}
	slices.SortFunc(ends, evidence.LastFirst)
	p.Lease = ends[need-1]
	return ""
}

// PlanUndo returns the plan that reverts a release: it writes the same value with its original expiry to
// the nodes that confirmed deleting it. It is a pure function. The error is a clause that says why the
// release cannot be undone.
func PlanUndo(r Result, now time.Time) (Plan, error) {
	was := r.Plan
	switch left, ends := was.Lease.Remaining(now); {
	case r.Outcome != OutReleased || len(r.Nodes) != len(was.Steps):
		return Plan{}, errors.New("nothing was released")
	case was.NoUndo != "":
		return Plan{}, errors.New(was.NoUndo)
	case ends && left == 0:
		return Plan{}, errors.New(whyLeaseOver)
	}
	p := Plan{
		ID:      was.ID,
		Library: was.Library,
		Type:    was.Type,
		Token:   was.Token,
		Owner:   was.Owner,
		Weak:    was.Weak,
		Lease:   was.Lease,
		Undo:    true,
		undoes:  was.from,
	}
	for n, s := range was.rollback() {
		s.Command = ""
		if s.Send && (s.undo == nil || !r.Nodes[n].confirmed) {
			s.Send = false
			s.Why = "did not confirm the full release"
		}
		p.Steps = append(p.Steps, s)
	}
	if !slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Send }) {
		return Plan{}, errors.New("no node confirmed the full release")
	}
	return p, nil
}

// rollback returns the steps that delete restored copies again. However the release was confirmed, they
// compare the expiry of a non-unique value, and only of that.
func (p Plan) rollback() []Step {
	if p.from == nil {
		return p.Steps
	}
	plain, err := PlanUnread(*p.from, p.Token)
	if err != nil {
		return p.Steps
	}
	return plain.Steps
}
