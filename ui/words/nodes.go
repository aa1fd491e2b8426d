package words

import (
	"dlock/inspect"
)

// Voiceless are the nodes that answer and cannot be a vote: what a replica
// stores is its master's, and it takes no lock of its own.
func Voiceless(t inspect.Target) []string {
	if t.Topology != inspect.Redlock {
		return nil
	}
	var out []string
	for i := range t.Nodes {
		if t.Nodes[i].State == inspect.NodeReplica {
			out = append(out, t.Nodes[i].Name)
		}
	}
	return out
}
