package diagnosis

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// A verdict takes seconds, since dlock must watch for renewals and waiters. Some facts about a named lock, such as a
// missing TTL, are known after one read. This file words the facts that dlock why prints early, before its verdict.

// firstReads is how long after the start of a run [Survey.FirstFact] may still be printed. Later the verdict itself is
// about to follow.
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

// isSettledByLimit reports whether a hold is past its stated limit, and observing it for longer would add nothing. Two
// things must be known: that the holder does not renew the lock, and whether clients want it. A long idle time shows
// that no client wants it, since each attempt resets the idle time.
func (c Case) isSettledByLimit() bool {
	isUntouched := c.Lock.Idle.Value >= inspect.LongWait
	isUnrenewed := c.Holder.Renewal == inspect.RenewalAbsent || c.Holder.Renewal == inspect.RenewalStopped
	return c.Standing == inspect.PastLimit && isUnrenewed && (isUntouched || c.Demand.Any())
}
