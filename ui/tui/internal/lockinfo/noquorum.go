package lockinfo

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/words"
)

// Without a quorum, the remaining nodes store attempts beside the holds that may still be running.

// HasTooFewNodes reports whether too few nodes are readable now to show that a lock is free. The lock may have been
// read earlier. In a cluster, only its own shard counts.
func HasTooFewNodes(s *inspect.Snapshot, l *inspect.Lock) bool {
	failed := words.Failed(s.Target)
	if s.Target.Topology != inspect.Cluster {
		return len(failed) > 0 && !s.Quorum().MayRead()
	}
	return slices.ContainsFunc(l.Copies, func(c inspect.Copy) bool {
		return slices.ContainsFunc(failed, func(n inspect.NodeStatus) bool { return n.Name == c.Node })
	})
}

// IsFailedAttempt reports whether an owner's token was written after the quorum was lost.
func IsFailedAttempt(s *inspect.Snapshot, l *inspect.Lock, o *inspect.Owner) bool {
	if !l.MayBeAttempt(o) {
		return false
	}
	// A poll finds a token some time after it was written.
	lost := words.LostQuorumWith(s).Since.Add(2 * s.Interval)
	return slices.ContainsFunc(l.Copies, func(c inspect.Copy) bool {
		acquired := c.Change == inspect.Taken || c.Change == inspect.HandedOver
		return c.Stores(o.Token) && acquired && c.ChangedAt.After(lost)
	})
}
