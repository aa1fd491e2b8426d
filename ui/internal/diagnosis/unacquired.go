package diagnosis

import (
	"dlock/inspect"
	"dlock/ui/internal/text"
)

// A free lock seems to change hands if others of its group do, or if clients queue for it. This file has the verdict on
// one that no client was seen to hold, such as a semaphore that has lost its last permit.

// lacksKnownHold also looks at the lock's past, since a lock that has been free for a while has no last owner.
func (c explainedLock) lacksKnownHold() bool {
	l := c.Lock
	hasTracedHold := l.Traced != nil && len(l.Traced.Holds) > 0 || len(c.Run.Samples[l.ID.Key].Holds) > 0
	hasPolledHold := c.valueChanged() || c.wasFree() || c.hasEvent(inspect.Released)
	return !c.Run.wasHeld(l) && !c.wasAcquired() && !hasTracedHold && !hasPolledHold
}

// unacquiredVerdict follows the key.
const unacquiredVerdict text.Safe = "is free now, and no client was seen to acquire it"
