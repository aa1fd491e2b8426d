package words

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Failed are the nodes that are down or refuse us, the first to fail first.
func Failed(t inspect.Target) []inspect.NodeStatus {
	nodes := slices.DeleteFunc(slices.Clone(t.Nodes), func(n inspect.NodeStatus) bool {
		return n.Up() || n.State == inspect.NodePending
	})
	slices.SortStableFunc(nodes, func(a, b inspect.NodeStatus) int { return a.Since.Compare(b.Since) })
	return nodes
}

// LostQuorumWith is the node with which the quorum was lost.
func LostQuorumWith(s *inspect.Snapshot) (n inspect.NodeStatus) {
	nodes := Failed(s.Target)
	spare := s.Quorum().Tolerated()
	if spare >= 0 && spare < len(nodes) {
		return nodes[spare]
	}
	return n
}

// outageOf is [LostQuorumWith], dated by the loss of the quorum, which may have begun with other nodes.
func outageOf(s *inspect.Snapshot) inspect.NodeStatus {
	n := LostQuorumWith(s)
	n.Since = cmp.Or(s.Quorum().LostSince, n.Since)
	return n
}

// ClientsMayWaitForAll is why a quorum does not show that locking works while a node is down.
const ClientsMayWaitForAll text.Safe = "clients that wait for every node may fail"
