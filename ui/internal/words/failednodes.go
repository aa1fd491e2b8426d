package words

import (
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
func LostQuorumWith(t inspect.Target) (n inspect.NodeStatus) {
	nodes := Failed(t)
	spare := len(t.Nodes) - t.Quorum
	if spare >= 0 && spare < len(nodes) {
		return nodes[spare]
	}
	return n
}

// ClientsMayWaitForAll is why a quorum does not show that locking works while a node is down.
const ClientsMayWaitForAll text.Safe = "clients that wait for every node may fail"
