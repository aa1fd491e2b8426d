package release

import (
	"cmp"
	"errors"
	"slices"

	"dlock/inspect"
)

// The reasons why no confirmation can release a hold any more.
var (
	ErrReacquired = errors.New("it was released and reacquired after it was shown")
	ErrOtherLocks = errors.New("the affected locks have changed since they were shown")
	ErrChanged    = errors.New("it was renewed or acquired again, so it no longer meets the conditions")
)

// Hold is one hold that the user is asked about.
type Hold struct {
	Conditions Conditions
	Guard      *inspect.Guard // began before the first read; may be nil

	Plan   inspect.Plan   // what the next confirmation sends
	Shown  *inspect.Plan  // the first plan; a confirmation belongs to the hold that it was made from
	Change inspect.Change // what the user was shown has happened since; Plan ignores it
}

// Read updates the hold from a read of its lock. The user has to confirm again if that sets Change.
// After an error the hold must not be released.
func (h *Hold) Read(l *inspect.Lock, token string) error {
	plan, err := h.Conditions.Plan(*l, token)
	if err != nil {
		return err
	}
	plan = Shown(plan, h.Guard)
	h.Shown = cmp.Or(h.Shown, &plan)

	if h.Shown.HolderActive(l) && !h.hasOwnChange() {
		change := h.Shown.ChangeIn(l)
		if h.Conditions.Forbids(h.Shown, change) {
			return ErrChanged
		}
		h.Change = change
	}
	if err := h.checkShown(l, &plan); err != nil {
		return err
	}

	h.Plan = *h.Shown
	switch {
	case h.Change.OfList(): // overrule has changed the plan that was shown
	case h.Changed():
		h.Plan = plan.Reconfirmed()
	case l.OnRedis() && !plan.Weak: // else a later plan might compare with a later hold
		h.Plan = plan
	}
	return nil
}

// checkShown fails if the plan from a later read may end something that was not shown.
func (h *Hold) checkShown(l *inspect.Lock, plan *inspect.Plan) error {
	switch {
	case h.Shown.ChangeIn(l) == inspect.ChangeReacquired:
		return ErrReacquired
	case l.OnRedis(), h.Changed(): // the user was warned that all the session's locks end
		return nil
	}
	sameCommand := func(a, b inspect.Step) bool { return a.Command == b.Command }
	endsSame := slices.EqualFunc(plan.EvenIfActive().Steps, h.Shown.EvenIfActive().Steps, sameCommand)
	endsMore := slices.ContainsFunc(plan.Also, func(also string) bool { return !slices.Contains(h.Shown.Also, also) })
	if !endsSame || endsMore {
		return ErrOtherLocks
	}
	return nil
}

// Polled is like [Hold.Read] for the lock as a running watch knows it, which may show a new hold between two reads.
// It sets Change only if canAsk.
func (h *Hold) Polled(l *inspect.Lock, canAsk bool) error {
	change := h.Shown.ChangeIn(l)
	mayBeNewHold := change == inspect.ChangeRenewed && h.Shown.Weak && !h.hasOwnChange()
	switch {
	case change == inspect.ChangeReacquired:
		return ErrReacquired
	case !mayBeNewHold:
	case h.Conditions.Forbids(h.Shown, change):
		return ErrChanged
	case canAsk:
		h.overrule(change) // the next read may not show it any more
	}
	return nil
}

// Reopen takes the result of Plan, and reports whether it can be sent again; see [Conditions.MayResend].
func (h *Hold) Reopen(r *inspect.Result, canAsk bool) bool {
	if !h.Conditions.MayResend(r, canAsk) {
		return false
	}
	h.overrule(r.Change())
	return true
}

func (h *Hold) overrule(c inspect.Change) {
	h.Change = c
	h.Plan = h.Plan.Overruling(c)
	if c.OfList() { // the plan is still about the hold that was shown
		h.Shown = new(h.Plan)
	}
}

// Changed reports whether the user was shown a change.
func (h *Hold) Changed() bool { return h.Change != inspect.ChangeNone }

// hasOwnChange reports whether the change is known to be that of this lock, and not of another in its list.
func (h *Hold) hasOwnChange() bool { return h.Changed() && !h.Change.OfList() }

// MayBeInUse reports whether Plan may release a hold that is running, or is not the one that was shown.
func (h *Hold) MayBeInUse() bool { return mayBeInUse(&h.Plan, h.Change) }

// Unguarded reports whether the hold is one of a list, only a guard could tell it from the next, and a server has none.
func (h *Hold) Unguarded() bool { return h.Conditions.List && h.Guard.RejectedOn(h.Plan) != nil }

// NeedsOwnQuestion reports whether a confirmation of the unchanged holds of a list must not cover this one.
func (h *Hold) NeedsOwnQuestion() bool { return h.Conditions.List && h.MayBeInUse() || h.Unguarded() }

// StoppedInUse reports whether a release was stopped because its hold is running, or may not be the one that was shown.
func StoppedInUse(r *inspect.Result) bool {
	return r.NeedsReconfirmation() && mayBeInUse(&r.Plan, r.Change())
}

func mayBeInUse(p *inspect.Plan, c inspect.Change) bool {
	if c == inspect.ChangeInBatch { // any other lock is still compared by its value and expiry
		return p.NeedsGuard()
	}
	return c != inspect.ChangeNone && c != inspect.ChangeHeldBack
}
