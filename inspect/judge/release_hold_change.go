package judge

import "slices"

// Change is why a lock that still has a plan's token may no longer be the hold that was shown. Up to
// ChangeReacquired, a greater value says more about what happened. The rest apply only if there is no other.
type Change uint8

const (
	ChangeNone       Change = iota
	ChangeUnknown           // the key was not watched all the time
	ChangeWritten           // the server has seen a write to the key
	ChangeRenewed           // the expiry, acquisition time or fencing token differs, or another node has a copy
	ChangeStatement         // the holder's session has run a statement
	ChangeGainedTTL         // contrary to [Plan.IfNoExpiry]
	ChangeReacquired        // a Watch has seen the hold end
	ChangeInBatch           // the server has seen a write to one of several keys that it watches together with this one
	ChangeHeldBack          // the list was stopped, since a key in another batch was written
)

var changeClauses = [...]string{
	ChangeUnknown:    "the key could not be watched until the release",
	ChangeWritten:    "it was written after it was shown",
	ChangeRenewed:    "it was acquired or renewed after it was read",
	ChangeStatement:  "the session has run a statement since it was read",
	ChangeGainedTTL:  "it has a TTL now",
	ChangeReacquired: "it was released and reacquired after it was shown",
	ChangeInBatch:    "it or another key of the list was written after it was shown",
	ChangeHeldBack:   "not sent, since another key of the list was written",
}

// ChangeIn checks a plan against a later read of its lock. A token that is gone is no change, since the
// plan compares it. Call it on the plan that was shown: one made from a later read is about that read's hold.
func (p Plan) ChangeIn(l *Lock) Change {
	if p.from == nil {
		if p.sessionActive(l) {
			return ChangeStatement
		}
		return ChangeNone
	}
	read := lastRead(p.from)
	hasToken := func(c Copy) bool { return c.Stores(p.Token) }
	hasTTL := func(c Copy) bool { return hasToken(c) && c.Expiry.IsKnown() && !c.Expiry.Never }
	switch {
	case !slices.ContainsFunc(l.Copies, hasToken):
		return ChangeNone
	case slices.ContainsFunc(l.History, func(e Event) bool { return e.At.After(read) && p.endedBy(e) }):
		return ChangeReacquired
	case !p.ComparesHold() || !p.renewed(l):
		return ChangeNone
	case p.NoExpiry && slices.ContainsFunc(l.Copies, hasTTL):
		return ChangeGainedTTL
	}
	return ChangeRenewed
}

// ComparesHold reports whether the plan is for the hold that was read, rather than for any with its token.
func (p Plan) ComparesHold() bool { return (p.Weak || p.Confirmed) && !p.ValueOnly }

// reconfirmable reports whether the user may overrule a change with a second confirmation. That needs a
// first one, and cannot overrule a condition, or apply to a hold that is known to have ended.
func (p Plan) reconfirmable(c Change) bool {
	mayBeOverruled := c != ChangeNone && c != ChangeGainedTTL && c != ChangeReacquired
	return p.Confirmed && mayBeOverruled
}

// Overruling returns the plan for a user who was shown this change and has confirmed again. It still
// compares what the change says nothing about.
func (p Plan) Overruling(c Change) Plan {
	switch {
	case c == ChangeInBatch:
		p.Guard = nil
	case c == ChangeHeldBack && p.Guard != nil:
		p.Guard = p.Guard.resumed()
	default:
		return p.Reconfirmed()
	}
	return p
}

// OfList reports whether the change may be that of another key of the plan's list.
func (c Change) OfList() bool { return c == ChangeInBatch || c == ChangeHeldBack }

// Changed is called instead of [Execution.Sent] for a step that a change has stopped.
func (e *Execution) Changed(step int, c Change) {
	o := &e.Nodes[step]
	o.Outcome = OutChanged
	o.Detail = changeClauses[c]
	o.tokenRemains = true
	o.change = c
}

// Change says why a result is [Result.Superseded].
func (r *Result) Change() (c Change) {
	for _, o := range r.Nodes {
		if o.tokenRemains {
			c = max(c, o.change)
		}
	}
	return c
}

// scriptChange is what a release has found that replied [dialect.Anew].
func (p Plan) scriptChange() Change {
	switch {
	case p.Does != "":
		return ChangeStatement
	case p.NoExpiry:
		return ChangeGainedTTL
	}
	return ChangeRenewed
}
