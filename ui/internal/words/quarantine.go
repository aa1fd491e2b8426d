package words

import (
	"slices"
	"time"

	"dlock/inspect"
)

// QuarantineEnd is when enough nodes will have left their quarantine for a quorum. It is zero if no quarantine prevents
// one, and if the end depends on a client or on a node that is down. A client's recovery may bring it forward.
func QuarantineEnd(s *inspect.Snapshot) time.Time {
	scope, _, _ := s.Rejects()
	if scope != inspect.RejectsDlock || s.Target.Up() < len(s.Target.Nodes) {
		return time.Time{}
	}
	var ends []time.Time
	for _, n := range s.Target.Nodes {
		if !n.QuarantineEnds.IsZero() {
			ends = append(ends, n.QuarantineEnds)
		}
	}
	missing := -s.Quorum().Spare()
	if missing < 1 || missing > len(ends) {
		return time.Time{}
	}
	slices.SortFunc(ends, time.Time.Compare)
	return ends[missing-1]
}

// IsQuarantinedInOutage reports whether a quarantine prevents a quorum while a node is down. Its time may then elapse
// without ending it, since clients have to read the other nodes first.
func IsQuarantinedInOutage(s *inspect.Snapshot) bool {
	scope, _, _ := s.Rejects()
	isDown := func(n inspect.NodeStatus) bool { return n.State == inspect.NodeDown }
	return scope == inspect.RejectsDlock && slices.ContainsFunc(s.Target.Nodes, isDown)
}
