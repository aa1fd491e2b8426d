package words

import (
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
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

// QuorumLost reports whether too few nodes answer for any lock to be taken.
// Behind one URL of a cluster or of sentinels there is no vote to lose.
func QuorumLost(t inspect.Target) bool {
	if len(t.Nodes) == 0 || Pending(t) {
		return false
	}
	switch t.Topology {
	case inspect.Cluster, inspect.Sentinel:
		return false
	}
	return t.Up() < t.Quorum
}

// Pending reports whether a node has not been asked yet.
func Pending(t inspect.Target) bool {
	return slices.ContainsFunc(t.Nodes, func(n inspect.NodeStatus) bool { return n.State == inspect.NodePending })
}

// Quorum says how far the deployment is from losing its quorum.
func Quorum(t inspect.Target) text.Safe {
	n, up := len(t.Nodes), t.Up()
	replicas := Voiceless(t)
	votes := up - len(replicas)
	switch {
	case n == 0:
		return "no node is configured"
	case t.Topology == inspect.Cluster:
		return Number(up) + " of " + Plural(n, "shard answers", "shards answer") + "; a lock lives on one of them and is lost with it"
	case !t.OnRedis() && up > 0:
		return Prose(t.Store.Name()) + " answers, and decides by itself who holds a lock"
	case n == 1 && up == 1:
		return "one server: a lock is lost if it fails before its replica has it"
	case up < t.Quorum && refusalText(t) != "":
		return refusalText(t)
	case n == 1:
		return "NO ANSWER: the only node is silent; no lock can be taken or proven held"
	case Pending(t) && up < t.Quorum:
		return Number(up) + " of " + Number(n) + " nodes have answered so far, " + Number(t.Quorum) + " needed"
	case up < t.Quorum:
		return "NO QUORUM: " + Number(up) + " of " + Number(n) + " nodes " + Verb(up, "answers", "answer") + ", " + Number(t.Quorum) + " needed; no lock can be taken or proven held"
	case len(replicas) > 0:
		s := Number(votes) + " of " + Number(n) + " nodes can vote, " + Number(t.Quorum) + " needed: "
		switch {
		case votes < t.Quorum:
			s += "no lock can be taken"
		case votes == t.Quorum:
			s += "one more lost and no lock can be taken"
		default:
			s += "can lose " + Number(votes-t.Quorum) + " more"
		}
		return s + "; " + Listed(replicas) + " " + Verb(len(replicas), "is a replica", "are replicas")
	case up == t.Quorum:
		return Number(up) + " of " + Number(n) + " nodes answer, " + Number(t.Quorum) + " needed: one more lost and no lock can be taken"
	default:
		return Number(up) + " of " + Number(n) + " nodes answer, " + Number(t.Quorum) + " needed: can lose " + Number(up-t.Quorum) + " more"
	}
}

// refusalText says which nodes are there and do not let us look, and what to
// do about it; "" if none is like that.
func refusalText(t inspect.Target) text.Safe {
	var who []string
	var why text.Safe
	for i := range t.Nodes {
		if n := &t.Nodes[i]; n.State == inspect.NodeDenied {
			who = append(who, n.Name)
			if why == "" {
				why = Prose(strings.TrimRight(n.Error, ". "))
			}
		}
	}
	if len(who) == 0 {
		return ""
	}
	s := Listed(who) + " " + Verb(len(who), "refuses", "refuse") + " us"
	if why != "" {
		s += ": " + why
	}
	return s + "; " + RefusalAdvice
}

// RefusalAdvice is what to do about a node that does not let us look.
const RefusalAdvice text.Safe = "set DLOCK_PASSWORD, and --user where the server has users"

// NodeState is a node's state in capitals.
func NodeState(s inspect.NodeState) text.Safe {
	switch s {
	case inspect.NodeUp:
		return "UP"
	case inspect.NodeDown:
		return "DOWN"
	case inspect.NodeDenied:
		return "DENIED"
	case inspect.NodeReplica:
		return "REPLICA"
	default:
		return "ASKING"
	}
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
	if !m.Known {
		return "?"
	}
	d := m.Value.Round(time.Millisecond)
	if d == 0 {
		return "+0ms"
	}
	if d >= 0 {
		return "+" + text.Clean(d.String())
	}
	return text.Clean(d.String())
}
