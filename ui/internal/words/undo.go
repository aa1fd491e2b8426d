package words

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// UndoTime is for how long a release can be undone.
const UndoTime = time.Minute

// Successor says who gets a lock when an owner's token is released. It follows the label
// "waiters", or "others" where [OthersStay].
func (v Voice) Successor(l *inspect.Lock, o inspect.Owner, now time.Time) text.Safe {
	at := slices.IndexFunc(l.WaiterList, func(w dialect.Waiter) bool { return w.Until.IsZero() || w.Until.After(now) })
	waiters := lockdesc.WaitersOf(l)
	switch {
	case l.Disputed():
		return "the other client keeps its keys and may acquire the lock"
	case OthersStay(l, o):
		return "the other holders keep the lock"
	case at >= 0:
		return v.Who(l.WaiterList[at].Owner, l.WaiterList[at].Token) + " acquires the lock next"
	case waiters.Count > 0 && waiters.TracedAt.IsZero():
		return waiters.Counted()
	}
	f := Briefing{Voice: v, Now: now}.waiting(l)
	return cmp.Or(f.Short, f.Text)
}

// OthersStay reports that other holders or claimants keep waiters out when o is released.
func OthersStay(l *inspect.Lock, o inspect.Owner) bool {
	if l.Disputed() {
		return true
	}
	return len(l.Holders()) > 1 && o.Holds && l.Kind != dialect.Semaphore
}

// UndoChance says before a release whether it can be undone.
func UndoChance(p *inspect.Plan, l *inspect.Lock, now time.Time) text.Safe {
	switch left, ends := p.Lease.Remaining(now); {
	case p.NoUndo != "":
		return "not possible: " + Prose(p.NoUndo)
	case l.Assess(nil, now).Demand.Any():
		return "unlikely to succeed: a waiter will acquire the lock"
	case ends && left < UndoTime:
		return "press u before the TTL expires, unless the lock is reacquired"
	}
	return "press u within 1m, unless the lock is reacquired"
}

// UndoCaveat says what an undo cannot do for these plans.
func UndoCaveat(plans ...inspect.Plan) text.Safe {
	message := text.Safe("The holder is not notified. If it has already stopped, ")
	if slices.ContainsFunc(plans, func(p inspect.Plan) bool { return p.Lease.Never }) {
		message += "a restored lock with no TTL blocks other clients until it is released again."
	} else {
		message += "the restored lock blocks other clients until it expires or is released again."
	}
	if slices.ContainsFunc(plans, func(p inspect.Plan) bool { return p.Library != dialect.Dlock }) {
		message += " Another client may have held it in the meantime."
	}
	return message
}

// LeaseLeft says for how long an undo puts a lock back.
func LeaseLeft(p *inspect.Plan, now time.Time) text.Safe {
	if left, ends := p.Lease.Remaining(now); ends {
		return text.Duration(left) + " left"
	}
	return "no TTL"
}

// Undone says what became of an undo, and what it has left on nodes if it failed.
func (v Voice) Undone(r *inspect.Result, now time.Time) text.Safe {
	if r.Outcome == inspect.OutPutBack {
		return "restored (" + LeaseLeft(&r.Plan, now) + ")"
	}
	if r.Taker.Token != "" {
		// The result stays on the screen while the lock changes hands, hence the past tense.
		// Taker has no votes, so a live view's [Voice] would name it as a former holder.
		return "not restored: another client (" + Voice{ASCII: v.ASCII}.Owner(r.Taker) + ") had acquired the lock"
	}
	var takenBack []string
	var failed []StepGroup
	for _, n := range r.Nodes {
		switch n.Outcome {
		case inspect.OutTakenBack:
			takenBack = append(takenBack, n.Node)
		case inspect.OutPutBack, inspect.OutRefused, inspect.OutNotReached:
			failed = grouped(failed, StepGroup{LeftAlone: Prose(n.Detail) + copyLeft(n.Expiry, now)}, n.Node)
		}
	}
	message := Join(": ", "not restored", Prose(r.Why))
	if len(takenBack) > 0 {
		message += ". Writes to " + Listed(takenBack) + " were rolled back"
	}
	for _, g := range failed {
		message += ". " + Listed(g.Nodes) + ": " + g.LeftAlone
	}
	return message
}
