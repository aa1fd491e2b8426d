package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/text"
)

// A lock seems healthy if the holds of its group are released. This file has the answer for one whose own hold was not.

// lastHoldExpired reports whether the latest hold that was seen to end has run to the end of its TTL.
func (c Case) lastHoldExpired() bool {
	const pollDelay = 2 * time.Second // within this time both may have seen the same end, and the trace is more exact
	traced := c.lastTracedEnd()
	polled := c.lastPolledEnd()
	if polled.At.Sub(traced.End) < pollDelay {
		return traced.Ending == trace.Expired
	}
	why := polled.Why()
	hasExpired := polled.Kind == inspect.Ended || why.Has(inspect.CauseAfterExpiry)
	// A hot lock has no event for each hold.
	return hasExpired && !why.Has(inspect.CauseMaybeRenewed) && !c.Lock.Hot()
}

// anyHoldExpired reports whether a trace or a poll has seen a hold run to the end of its TTL.
func (c Case) anyHoldExpired() bool {
	isExpired := func(h inspect.TracedHold) bool { return h.Ending == trace.Expired }
	showsExpiry := func(e inspect.Event) bool { return e.Kind == inspect.Ended || e.Why().Has(inspect.CauseAfterExpiry) }
	traced := cmp.Or(c.Lock.Traced, new(inspect.Traced)).Holds
	return slices.ContainsFunc(traced, isExpired) || slices.ContainsFunc(c.Lock.History, showsExpiry)
}

func (c Case) lastTracedEnd() (last inspect.TracedHold) {
	for _, h := range cmp.Or(c.Lock.Traced, new(inspect.Traced)).Holds {
		if h.Ending != trace.StillHeld && h.End.After(last.End) {
			last = h
		}
	}
	return last
}

func (c Case) lastPolledEnd() inspect.Event {
	for _, e := range slices.Backward(c.Lock.History) {
		isEnd := e.Kind == inspect.Released || e.Kind == inspect.Ended || e.Kind == inspect.HandedOver
		if isEnd && !e.EndsSplit() {
			return e
		}
	}
	return inspect.Event{}
}

// expiredUnlikeItsGroup reports whether the lock seems healthy only because other holds were released.
func (c Case) expiredUnlikeItsGroup() bool {
	return c.Conclusion == inspect.SeemsHealthy && !c.Lock.Habits.Lingers && c.lastHoldExpired()
}

// expiredVerdict follows the key.
func (c Case) expiredVerdict() text.Safe {
	if c.Lock.State == inspect.Expired {
		return "is free now: its last hold expired without a release"
	}
	return "has a new holder, after a hold expired without a release"
}
