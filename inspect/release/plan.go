package release

import "dlock/inspect"

// Plan is [inspect.PlanRelease] with the conditions that the server checks at the deletion, even after
// a second confirmation.
func (c Conditions) Plan(l inspect.Lock, token string) (inspect.Plan, error) {
	p, err := inspect.PlanRelease(l, token)
	if err != nil {
		return p, err
	}
	holdHasNoTTL := l.OnRedis() && c.Hold != nil && c.Hold.OnlyNoTTL()
	if c.NoExpiry || holdHasNoTTL {
		p = p.IfNoExpiry()
	}
	if c.comparesHold() {
		p = p.IfQuiet()
	}
	return p, nil
}

// Shown returns the plan for exactly the hold that was read. The guard may be nil.
func Shown(p inspect.Plan, g *inspect.Guard) inspect.Plan { return p.AsConfirmed().Guarded(g) }

// Unprompted returns the plan for a user who is not asked. A condition on the hold must still be true at the deletion.
// Without one, activity is ignored: a session that is always busy could not be released otherwise, nor a lock whose TTL
// is reset all the time. For the latter the user must have named the value and waived the prompt, which byValue says.
func (c Conditions) Unprompted(p inspect.Plan, byValue, dryRun bool) inspect.Plan {
	if c.NeedsSameHold() {
		return p.AsConfirmed()
	}
	if byValue {
		p = p.ByValue()
	}
	if dryRun {
		return p
	}
	return p.EvenIfActive()
}

// WithSteps restores the steps of a plan for Redis. Their commands take kilobytes, so a long list
// sets Plan.Steps to nil until it sends or prints them.
func WithSteps(p inspect.Plan, l inspect.Lock, token string) inspect.Plan {
	if p.Steps != nil {
		return p
	}
	full, err := inspect.PlanUnread(l, token)
	if err != nil {
		return p
	}
	if p.NoExpiry {
		full = full.IfNoExpiry()
	}
	if p.Confirmed {
		full = full.AsConfirmed()
	}
	if p.ValueOnly {
		full = full.ByValue()
	}
	return full.Guarded(p.Guard)
}
