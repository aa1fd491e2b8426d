package lockinfo

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/words"
)

// Without a quorum, the remaining nodes store attempts beside the holds that may still be running.

// IsFailedAttempt reports whether an owner's token was written after the quorum was lost.
func IsFailedAttempt(s *inspect.Snapshot, l *inspect.Lock, o *inspect.Owner) bool {
	if !l.MayBeAttempt(o) {
		return false
	}
	// A poll finds a token some time after it was written.
	lost := words.LostQuorumWith(s.Target).Since.Add(2 * s.Interval)
	return slices.ContainsFunc(l.Copies, func(c inspect.Copy) bool {
		acquired := c.Change == inspect.Taken || c.Change == inspect.HandedOver
		return c.Stores(o.Token) && acquired && c.ChangedAt.After(lost)
	})
}
