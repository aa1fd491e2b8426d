package words

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

// Release is a plan that was carried out or rehearsed, with the lock around it.
type Release struct {
	inspect.Result
	// Before is the lock that the plan was made from. After is the lock as it was
	// seen since, the zero Lock if it was not.
	Before, After inspect.Lock
}

// Planned reports whether the plan had something to send for a node's outcome.
func (r *Release) Planned(n inspect.NodeOutcome) bool {
	return slices.ContainsFunc(r.Plan.Steps, func(s inspect.Step) bool {
		isForKey := n.Key == "" || s.Key == n.Key
		return s.Send && s.Node == n.Node && isForKey
	})
}

// OnNode says what happened on one node, or would happen there.
func (r *Release) OnNode(n inspect.NodeOutcome, now time.Time) text.Safe {
	what := Prose(n.Outcome.Text())
	left := text.Safe("")
	if n.Outcome == inspect.OutChanged && r.Superseded() {
		what = "unchanged"
	}
	if r.Plan.Does != "" && !r.DryRun {
		return Join(": ", what, Prose(n.Detail))
	}
	switch n.Outcome {
	case inspect.OutReleased:
		what = "deleted"
		if dialect.KeepsKey(r.Plan.Library) {
			what = "released, key kept"
		}
	case inspect.OutAlreadyGone:
		what = "already gone"
	case inspect.OutChanged:
		if !r.Planned(n) { // the copy was another's from the beginning
			what = "unchanged"
		}
	case inspect.OutCameBack:
		left = copyLeft(n.Expiry, now)
	case inspect.OutNotReached, inspect.OutRefused:
		if !dialect.KeepsKey(r.Plan.Library) {
			left = copyLeft(n.Expiry, now)
		}
	case inspect.OutNotSent:
		if r.DryRun && r.Planned(n) {
			return "would receive the command"
		} else if r.DryRun {
			what = "would be skipped"
		}
	}
	return Join(": ", what, Prose(n.Detail)) + left
}

// copyLeft says for how long a copy stays that a release has not deleted.
func copyLeft(e inspect.Expiry, now time.Time) text.Safe {
	switch left, known := e.Remaining(now); {
	case e.Never:
		return "; the key there has no TTL and stays until deleted"
	case !known:
		return ""
	case left > 0:
		return "; the key there expires within " + text.Bound(left)
	}
	return "; the key there has now expired"
}

// Outcome says the result of a release, and whether the lock is free now. Printed, it begins with the outcome.
func (v Voice) Outcome(r *Release) text.Safe {
	where := text.Safe("")
	if r.Outcome == inspect.OutAlreadyGone && r.Count(inspect.OutNotReached) > 0 {
		where = " from the reachable nodes"
	}
	switch {
	case r.DryRun:
		return "dry run, nothing was sent"
	case r.Superseded() && v.Live:
		return "Nothing was released. " + WhatChanged(&r.Plan, r.Change())
	case r.Superseded():
		return "not released. " + WhatChanged(&r.Plan, r.Change())
	case r.Outcome == inspect.OutNotReached && r.RunIDChanged():
		return onlyIf(!v.Live, "not confirmed. ") +
			"A failover or restart may have undone the release; check the lock and try again."
	case r.Outcome == inspect.OutNotReached && r.FailedOver():
		return onlyIf(!v.Live, "not confirmed. ") +
			"A failover interrupted the release; check the lock and try again after the failover."
	case v.Live:
		return Join(" ", r.done(where), v.stateAfter(r))
	}

	deleted := r.Count(inspect.OutReleased)
	mostlyFailed := r.Outcome == inspect.OutNotReached || r.Outcome == inspect.OutRefused
	if deleted > 0 && r.Plan.Does == "" && mostlyFailed {
		// The outcome is that of most nodes, and would read as if nothing had changed.
		return Join(". ", "released on only "+Number(deleted)+" of "+Number(len(r.Nodes))+" nodes", v.stateAfter(r))
	}
	return Join(". ", Prose(r.Outcome.Text())+where, v.stateAfter(r))
}

// WhatChanged explains a plan that no longer applies although its token is still there.
func WhatChanged(p *inspect.Plan, c inspect.Change) text.Safe {
	switch c {
	case inspect.ChangeUnknown:
		return "dlock could not keep watching the key, so it may have a new holder with the same value."
	case inspect.ChangeWritten:
		return "The key was written since it was shown, so it may have a new holder with the same value."
	case inspect.ChangeInBatch:
		return "This key or another one of the list was written since it was shown; the server does not say which." +
			onlyIf(p.NeedsGuard(), " It may have a new holder with the same value.")
	case inspect.ChangeHeldBack:
		return "The release was stopped, since another key of the list was written."
	case inspect.ChangeReacquired:
		return "The lock was released and reacquired since it was shown."
	case inspect.ChangeGainedTTL:
		return "The lock has a TTL now."
	case inspect.ChangeStatement:
		return "The session has run a statement since it was read, so it is working or may have reacquired the lock." +
			onlyIf(p.Confirmed, " A release rolls back whatever it is running then, and ends all its locks.")
	}
	if p.Weak {
		return "The lock was renewed or reacquired since it was read. Its value is not unique, so that may have been " +
			"its holder, a new holder, or a waiter that resets the TTL."
	}
	return "The lock was renewed or reacquired since it was shown, so its holder may be running."
}

// done spells the outcome out. where limits the claim that the lock was gone.
func (r *Release) done(where text.Safe) text.Safe {
	deleted := r.Count(inspect.OutReleased)
	inStore := r.Plan.Does != ""
	some := Number(deleted) + " of " + Plural(len(r.Nodes), "node", "nodes") + "."
	switch o := r.Outcome; {
	case o == inspect.OutReleased && inStore:
		return Join(" ", "Released.", Prose(r.Plan.Note))
	case o == inspect.OutReleased && dialect.KeepsKey(r.Plan.Library):
		return "Released; the key is kept."
	case o == inspect.OutReleased && len(r.Nodes) == 1:
		return "Key deleted."
	case o == inspect.OutReleased:
		return "Deleted on " + some
	case o == inspect.OutAlreadyGone:
		return "It was already gone" + where + "; nothing changed."
	case o == inspect.OutChanged:
		return "The lock now has a different token; nothing changed."
	case o == inspect.OutCameBack:
		return "The same token is back."
	case o != inspect.OutRefused && o != inspect.OutNotReached:
		return Prose(string(o)) + "."
	case deleted > 0: // the outcome is that on most nodes, not on all
		return "Deleted on only " + some
	case o == inspect.OutRefused:
		return "The release was rejected."
	case len(r.Nodes) == 1:
		return "The server did not confirm the release."
	case r.Count(inspect.OutNotReached) < len(r.Nodes):
		return "Too few nodes were reachable."
	}
	return "No node was reachable."
}

// stateAfter says whether the lock is free now, or who holds it.
func (v Voice) stateAfter(r *Release) text.Safe {
	deleted := r.Count(inspect.OutReleased)
	silent := r.Count(inspect.OutNotReached)
	others := v.Others(r)
	next, _ := r.After.Holder()
	old := next.Token == r.Plan.Token || slices.ContainsFunc(r.Before.Owners, func(o inspect.Owner) bool {
		return o.Token == next.Token
	})
	isUnchecked := func(n inspect.NodeOutcome) bool { return n.Unchecked }

	switch {
	case next.Holds && !old && r.Outcome != inspect.OutCameBack:
		if n := r.After.Waiters.Value; n > 0 && !r.After.OnRedis() { // the lock may be blocking still
			return v.Owner(next) + " is the new holder, with " + ClientsWait(n, "") + "."
		}
		return v.Owner(next) + " is the new holder; do not release it."
	case r.Reacquired:
		return "It was acquired again; do not repeat the release."
	case r.Outcome == inspect.OutCameBack && !r.Freed:
		// A failover does not show if INFO is denied, or if a proxy keeps the connection open.
		return "Its holder has written it again, unless a failover undid the release. " +
			"If the holder is running, stop it before you try again."
	case r.keptRestOfKey():
		return "The rest of the key was kept."
	case r.Plan.Raw() != nil && r.Freed && deleted+r.Count(inspect.OutAlreadyGone) < len(r.Nodes):
		return "The key is gone from a quorum of the nodes."
	case r.Freed && (r.Before.Has(inspect.Data) || r.Plan.Raw() != nil):
		return "The key is gone."
	case r.Freed && dialect.ListedWhileAwaited(r.Before.Kind):
		return "No client is waiting for the " + text.Clean(r.Before.Kind) + " now."
	case r.Freed && r.Rejected != "":
		return "The lock is free, but " + Prose(r.Rejected) + "." + r.leftBehind()
	case r.Freed:
		return "The lock is free." + r.leftBehind()
	case r.Reserved != "":
		return "It is not free for all clients: " + Prose(r.Reserved) + "."
	case r.Outcome == inspect.OutReleased && len(r.Before.Holders()) > 1:
		return Join(": ", "Other holders remain", others) + "."
	case others != "" && r.After.State == inspect.Held:
		return "It is not free: it is held by " + others + "."
	case others != "":
		return "It is not free yet: keys from " + others + " still block it."
	case r.Outcome == inspect.OutChanged, r.Outcome == inspect.OutNotSent:
		return ""
	case r.Outcome == inspect.OutReleased && slices.ContainsFunc(r.Nodes, isUnchecked):
		return "The follow-up check failed, so it is unknown whether it is free."
	case deleted > 0 && deleted == len(r.Nodes):
		return "Another client has acquired it, or is about to."
	case len(r.Before.Copies) == 1 && silent > 0:
		return "It is unknown whether it is free."
	case r.Plan.Does != "":
		return "The lock is still held."
	case len(r.Before.Copies) == 1:
		return "It is not free: the key still exists."
	case silent > 0:
		return "It is not free yet: too many nodes may still have the key."
	}
	return "It is not free yet: too many nodes still have the key."
}

// keptRestOfKey reports whether a quorum removed one entry of an unrecognised key that outlasts that entry.
func (r *Release) keptRestOfKey() bool {
	raw := r.Plan.Raw()
	outlastsEntry := raw != nil && (raw.Length > 1 || r.Plan.Type == "stream")
	return outlastsEntry && !r.Freed && r.Count(inspect.OutReleased) > len(r.Nodes)/2
}

// mayHold reports whether a token had a quorum when the lock was read, or may have had one with the
// nodes that did not reply.
func mayHold(l *inspect.Lock, token string) bool {
	return slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool {
		return o.Token == token && (o.Holds || l.Votes.Suffice(len(o.Votes)+l.Votes.Unreachable))
	})
}

// leftBehind tells of the other tokens of a split, which may be free before all are released. It leaves out
// those of the next holder and of waiters.
func (r *Release) leftBehind() text.Safe {
	var nodes []string
	for _, n := range r.Nodes {
		hadLeftover := slices.ContainsFunc(r.Before.Copies, func(c inspect.Copy) bool {
			if c.Node != n.Node || !c.HasToken {
				return false
			}
			return !mayHold(&r.Before, c.Token) && !mayHold(&r.After, c.Token) && !r.Before.IsWaiterToken(c.Token)
		})
		remains := n.Outcome == inspect.OutChanged && !r.Planned(n) && !n.OtherTokenEnded()
		if hadLeftover && remains && !slices.Contains(nodes, n.Node) {
			nodes = append(nodes, n.Node)
		}
	}
	if len(nodes) == 0 {
		return ""
	}
	return " Another token remains on " + Listed(nodes) + ": release it too, or the next holder cannot lock " +
		Verb(len(nodes), "that node", "those nodes") + "."
}

// Blocked reports whether the token is gone and another client seems to hold the lock. Only then
// does After show that client.
func (r *Release) Blocked() bool {
	return r.Outcome == inspect.OutReleased && !r.Freed || r.Outcome == inspect.OutChanged
}

// Others names who has the lock, or copies of it, in place of the released token.
// Printed, that is held_by of release -o json.
func (v Voice) Others(r *Release) text.Safe {
	const mostNamed = 3
	var names []text.Safe
	for _, o := range r.After.Owners {
		switch {
		case !r.Blocked(), o.Token == r.Plan.Token, len(o.Votes) == 0, !o.Holds && len(r.After.Holders()) > 0:
		case len(names) == mostNamed:
			return Join(", ", names...) + ", others"
		case o.Name == "" && !v.Live:
			names = append(names, text.Truncate(text.Argument(o.Token), longName))
		default:
			names = append(names, v.Who(o.Called(), o.Token))
		}
	}
	return Join(", ", names...)
}
