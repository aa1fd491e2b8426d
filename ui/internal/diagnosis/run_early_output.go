package diagnosis

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// A verdict has to wait for renewals and waiters, but some facts about a named lock need only one read. This file has
// those that dlock why prints before its verdict.

// firstReads is the time at the start of a run in which such a fact is printed. After it the verdict is near anyway.
const firstReads = 2 * time.Second

// FirstFact says what is already certain about the named lock's problem, at the start of a run. It is "" otherwise.
func (s *Survey) FirstFact(w Writer) text.Safe {
	c := s.Asked
	if c == nil || s.IsAmbiguous() || s.Elapsed() > firstReads {
		return ""
	}
	if c.Class() != Problem || c.Lock.State != inspect.Held || !c.Lock.OnRedis() {
		return ""
	}
	var fact text.Safe
	switch {
	case c.Standing == inspect.PastLimit:
		limit, _ := c.Lock.Stated.Limit()
		fact = " is held past its stated limit of " + text.Exact(limit) + "."
	case c.Lock.Expiry.Never && c.isOld(s.At):
		fact = " has no TTL."
	default:
		return ""
	}
	return w.withDatabase(w.Voice.Key(c.Lock.ID.Key)+fact) + " Checking its clients."
}

// isSettledByLimit reports whether a hold is past its stated limit, and observing it for longer would add nothing. It
// must be known that the holder does not renew it, and whether clients want it. A long idle time shows that none does.
func (c Case) isSettledByLimit() bool {
	isUntouched := c.Lock.Idle.Value >= inspect.LongWait
	isUnrenewed := c.Holder.Renewal == inspect.RenewalAbsent || c.Holder.Renewal == inspect.RenewalStopped
	return c.Standing == inspect.PastLimit && isUnrenewed && (isUntouched || c.Demand.Any())
}
