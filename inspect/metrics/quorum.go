package metrics

import (
	"time"

	"dlock/inspect"
)

// QuorumLost reports whether too few nodes vote, even if those that dlock cannot read all do.
func QuorumLost(s *inspect.Snapshot) bool {
	possible := s.Voting() + s.Target.Unreadable()
	for i := range s.Target.Nodes {
		if s.Target.Nodes[i].State == inspect.NodePending {
			possible++
		}
	}
	return possible < s.Target.Needed()
}

// timeWithoutQuorum returns how much of the time between two snapshots had no quorum. If the exporter was
// paused, only the beginning counts, since the rest was not observed.
func timeWithoutQuorum(before, now *inspect.Snapshot) time.Duration {
	if before == nil || !QuorumLost(before) {
		return 0
	}
	return max(0, min(now.At.Sub(before.At), 2*before.Interval+2*time.Second))
}
