package words

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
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

// Pending reports whether a node has not been asked yet.
func Pending(t inspect.Target) bool {
	return slices.ContainsFunc(t.Nodes, func(n inspect.NodeStatus) bool { return n.State == inspect.NodePending })
}

// Members counts the members of etcd or ZooKeeper by state, and lists those that are down.
// The count is "" for other stores. While the store does not serve, no member's state is known.
func Members(t inspect.Target) (count text.Safe, down []string, unchecked int) {
	if t.OnRedis() || len(t.Nodes) != 1 || len(t.Nodes[0].Peers) == 0 {
		return "", nil, 0
	}
	peers := t.Nodes[0].Peers
	for _, p := range peers {
		if !p.Up.Known || t.Up() == 0 {
			unchecked++
		} else if !p.Up.Value {
			down = append(down, p.Addr)
		}
	}
	all := Plural(len(peers), "member", "members")
	if unchecked > 0 { // "1 of 3 up" would read as an outage
		states := onlyIf(len(down) > 0, Number(len(down))+" down, ") + Number(unchecked) + " not checked"
		return all + ": " + states, down, unchecked
	}
	return Number(len(peers)-len(down)) + " of " + all + " up", down, 0
}

// NodeState is a node's state in capitals.
func NodeState(s inspect.NodeState) text.Safe {
	return text.Capitals(cmp.Or(s, inspect.NodePending))
}

// RTT is a round trip, "-" when it is not known.
func RTT(m inspect.Maybe[time.Duration]) text.Safe {
	if !m.Known {
		return "-"
	}
	return text.Latency(m.Value)
}

// Offset is a clock difference with its sign.
func Offset(m inspect.Maybe[time.Duration]) text.Safe {
	switch d := m.Value.Round(time.Millisecond); {
	case !m.Known:
		return "?"
	case d == 0:
		return "+0ms"
	default:
		return onlyIf(d > 0, "+") + text.Clean(d.String())
	}
}
