package judge

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// failover adds the findings that a server can lose locks in a failover, and that it was promoted in one.
// Both have low severity: every healthy Sentinel or Cluster has replicas, and a server reports its
// promotion for months, without a date.
func (d DeploymentFacts) failover(s ServerFacts, one addOne) {
	f := s.Facts
	if f.Role != "master" {
		return
	}
	if f.Promoted {
		one(evidence.FindingPromoted, Low, "was a replica and was promoted to primary at an unknown time. "+
			"A lock that the old primary granted just before may have been granted again, so that two clients think they hold it.",
			"Find the time in the server's log, and check the work done under locks at that time. If all of it has finished, no action is needed.")
	}
	if f.Replicas.Value > 0 {
		one(evidence.FindingHasReplicas, Low,
			"is a primary with asynchronous replicas: a failover before a lock is replicated loses it, and a second client can acquire it.",
			"If two holders would cause harm, check fencing tokens in your storage. WAIT after acquiring a lock reduces the risk but does not remove it.")
	}
}

// FindingFailover is the node finding that reports a change of primary, and what happened to the holds.
const FindingFailover = "failover"

// WithFailovers adds a finding for each recent failover to the findings about nodes. It replaces
// the finding "promoted", which says the same without a time.
func (t *History) WithFailovers(found []NodeFinding) []NodeFinding {
	for node, past := range t.nodes {
		in := past.report
		if in == nil || t.now.Sub(in.at) >= lossShown {
			past.report = nil
			continue
		}
		found = slices.DeleteFunc(found, func(f NodeFinding) bool {
			return f.ID == evidence.FindingPromoted && slices.Contains(f.Nodes, node)
		})
		found = append(found, NodeFinding{Nodes: []string{node}, Finding: Finding{
			ID: evidence.FindingFailover, Severity: Medium, At: happenedAt(in.at),
			Text:   fmt.Sprintf("%s failed over %s by %s: %s.", node, in.route(), in.at.Format(time.TimeOnly), in.holds()),
			Advice: "Check the work done under locks shortly before that time: both primaries may have granted a lock, also one that dlock did not see.",
		}})
		slices.SortStableFunc(found, func(a, b NodeFinding) int { return slices.Compare(a.Nodes, b.Nodes) })
		found = worstFirst(found)
	}
	return found
}
