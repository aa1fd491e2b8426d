package judge

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// renewed reports whether a later read shows that the token was written again.
func (p Plan) renewed(l *Lock) bool {
	return lastRead(l).After(lastRead(p.from)) && (p.rewritten(l) || p.regranted(l))
}

// HolderActive reports whether a later read of a lock shows the plan's hold, but also activity of
// its holder that may have been a new acquisition. The plan then releases nothing. In Redis that
// is a renewal, and counts only for a plan of [Plan.AsConfirmed].
func (p Plan) HolderActive(l *Lock) bool {
	c := p.ChangeIn(l)
	return c == ChangeStatement || p.reconfirmable(c)
}

func (p Plan) sessionActive(l *Lock) bool {
	if p.ifHeld == nil || len(p.Steps) != 1 {
		return false
	}
	later, err := planEnding(*l, p.Token)
	was := p.ifActive
	is := later.ifActive
	if p.Confirmed {
		was = p.ifHeld
		is = later.ifHeld
	}
	if err != nil || was == nil || is == nil {
		return false
	}
	return is.Command == was.Command && later.Steps[0].Command != p.Steps[0].Command
}

// EvenIfActive returns a plan that ignores such activity, for a user who was warned of it.
func (p Plan) EvenIfActive() Plan {
	return p.sending(p.ifActive)
}

// IfQuiet returns a plan that releases nothing once the holder's session has run a statement, even if
// the hold is known to be the same.
func (p Plan) IfQuiet() Plan { return p.sending(p.ifQuiet) }

// sending returns a plan for a store other than Redis with another action, if there is one.
func (p Plan) sending(other *evidence.Action) Plan {
	if other == nil || len(p.Steps) != 1 {
		return p
	}
	step := p.Steps[0]
	action := *other
	action.Key = step.Key
	action.Token = p.Token
	step.Command = action.Command
	step.action = &action
	p.Steps = []Step{step}
	p.ifActive = nil
	return p
}

// lastRead is when the newest of a lock's copies was read.
func lastRead(l *Lock) (at time.Time) {
	for i := range l.Copies {
		if c := &l.Copies[i]; c.SampledAt.After(at) {
			at = c.SampledAt
		}
	}
	return at
}

// ownerWith returns the owner with this token, or the zero Owner.
func ownerWith(l *Lock, token string) Owner {
	if i := slices.IndexFunc(l.Owners, func(o Owner) bool { return o.Token == token }); i >= 0 {
		return l.Owners[i]
	}
	return Owner{}
}

// endedBy reports whether an event says that the plan's holder lost the lock.
func (p Plan) endedBy(e Event) bool {
	switch e.Kind {
	case Released, Ended:
		return e.Token == p.Token
	case HandedOver:
		return e.Token != p.Token && !p.from.Shared && ownerWith(p.from, p.Token).Holds
	}
	return false
}

// regranted reports whether a timestamp or fencing token that the library writes at each acquisition has
// advanced.
func (p Plan) regranted(l *Lock) bool {
	was := ownerWith(p.from, p.Token)
	is := ownerWith(l, p.Token)
	// Such times may be estimates.
	later := func(was, is time.Time) bool { return !was.IsZero() && is.Sub(was) > evidence.SlowReplySlack }
	fence := fenceOf(*p.from, p.Token)
	fenceAdvanced := fence > 0 && fenceOf(*l, p.Token) > fence
	return later(was.Since, is.Since) || later(was.Until, is.Until) || fenceAdvanced
}

// rewritten reports whether a node has gained the token, or has it with another expiry.
func (p Plan) rewritten(l *Lock) bool {
	// Any holder of a shared lock sets the key's TTL.
	alone := len(p.from.Holders()) <= 1 && len(l.Holders()) <= 1
	for _, is := range l.Copies {
		// In a cluster, the only copy may have moved to another node.
		i := slices.IndexFunc(p.from.Copies, func(c Copy) bool { return c.Node == is.Node || len(p.from.Copies) == 1 })
		if i < 0 || !is.replied() || !is.Stores(p.Token) {
			continue
		}
		was := p.from.Copies[i]
		comparesExpiry := func(s Step) bool { return s.Node == was.Node && s.seen != nil }
		switch {
		case !was.replied() || was.cut() || !is.SampledAt.After(was.SampledAt):
		case !was.Stores(p.Token):
			return true
		case alone && slices.ContainsFunc(p.Steps, comparesExpiry) && expiryMoved(was, is):
			return true
		}
	}
	return false
}

func (c Copy) replied() bool {
	return c.Answer == AnswerHeld || c.Answer == AnswerOther || c.Answer == AnswerFree
}

// expiryMoved reports whether two reads of a copy differ in its expiry, in either direction,
// by more than round trips and clock drift explain.
func expiryMoved(was, is Copy) bool {
	if !was.Expiry.IsKnown() || !is.Expiry.IsKnown() {
		return false
	}
	if was.Expiry.Never || is.Expiry.Never {
		return was.Expiry.Never != is.Expiry.Never
	}
	by := is.Expiry.At.Sub(was.Expiry.At)
	slack := evidence.OtherClockSlack + evidence.ClockDrift(is.SampledAt.Sub(was.SampledAt))
	return by > slack+was.RTT || -by > slack+is.RTT
}
