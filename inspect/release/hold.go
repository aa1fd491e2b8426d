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

	// expectsRenewal says that the user was shown renewals, so that one more needs no second confirmation.
	expectsRenewal bool
}

// holdState is what the user has been told about a hold. In every state, Shown is about the hold of the first read.
// A hold never returns to holdAsShown.
type holdState uint8

const (
	// holdAsShown means that no change was seen. Plan overrules nothing. A later read replaces it only for a unique
	// token on Redis, since any other plan might then compare with a later hold.
	holdAsShown holdState = iota
	// holdListChanged means that a write to some key of its list has stopped the release. Plan equals Shown, and
	// overrules only that write. A read can still find a change of the lock itself.
	holdListChanged
	// holdChanged means that the lock itself has changed, or could not be watched, and that the conditions allow
	// that. Plan overrules the change and follows the latest read. Reads no longer replace Change.
	holdChanged
)

func (h *Hold) state() holdState {
	switch {
	case h.Change == inspect.ChangeNone:
		return holdAsShown
	case h.Change.OfList():
		return holdListChanged
	}
	return holdChanged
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

	if h.Shown.HolderActive(l) && h.state() != holdChanged {
		change := h.Shown.ChangeIn(l)
		if h.Conditions.Forbids(h.Shown, change) {
			return ErrChanged
		}
		h.Change = change
	}
	if err := h.checkShown(l, &plan); err != nil {
		return err
	}

	hasUniqueToken := l.OnRedis() && !plan.Weak
	switch {
	case h.state() == holdChanged:
		h.Plan = plan.Reconfirmed()
	case h.state() == holdAsShown && hasUniqueToken:
		h.Plan = plan
	default:
		h.Plan = *h.Shown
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
	mayBeNewHold := change == inspect.ChangeRenewed && h.Shown.Weak && h.state() != holdChanged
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
	if h.state() == holdListChanged {
		h.Shown = new(h.Plan)
	}
}

// Changed reports whether the user was shown a change.
func (h *Hold) Changed() bool { return h.state() != holdAsShown }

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
