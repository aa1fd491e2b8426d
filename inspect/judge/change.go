package judge

import "slices"

// Change is why a lock that still has a plan's token may no longer be the hold that was shown. A
// greater value says more about what happened.
type Change uint8

const (
	ChangeNone       Change = iota
	ChangeUnknown           // the key was not watched all the time
	ChangeWritten           // the server has seen a write to the key
	ChangeRenewed           // the expiry, acquisition time or fencing token differs, or another node has a copy
	ChangeStatement         // the holder's session has run a statement
	ChangeGainedTTL         // contrary to [Plan.IfNoExpiry]
	ChangeReacquired        // a Watch has seen the hold end
)

var changeClauses = [...]string{
	ChangeUnknown:    "the key could not be watched until the release",
	ChangeWritten:    "it was written after it was shown",
	ChangeRenewed:    "it was acquired or renewed after it was read",
	ChangeStatement:  "the session has run a statement since it was read",
	ChangeGainedTTL:  "it has a TTL now",
	ChangeReacquired: "it was released and reacquired after it was shown",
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
	return p.Confirmed && c != ChangeNone && c != ChangeGainedTTL && c != ChangeReacquired
}

// Changed is called instead of [Execution.Sent] for a step that a change has stopped.
func (e *Execution) Changed(step int, c Change) {
	e.Withheld(step, changeClauses[c])
	e.Nodes[step].change = c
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
