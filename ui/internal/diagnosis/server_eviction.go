package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// An evicted lock looks released, while its holder keeps working. Evictions raise no alarm, since a full cache evicts
// all the time, mostly without harm. This file only keeps an answer from calling the locks on such a server healthy.

// evictingNodes names the nodes that have evicted keys during the run. It is nil on a Redlock if the nodes without
// evictions are a quorum.
func (s *Survey) evictingNodes() (names []string) {
	var ofLock []string // the named lock's nodes; evictions on a Cluster's other shards do not affect it
	if s.Asked != nil {
		for _, c := range s.Asked.Lock.Copies {
			ofLock = append(ofLock, c.Node)
		}
	}
	for _, n := range s.Target.Nodes {
		isRelevant := len(ofLock) == 0 || slices.Contains(ofLock, n.Name)
		if isRelevant && n.EvictedAt.After(s.Began) {
			names = append(names, n.Name)
		}
	}
	if s.Target.Quorum > 1 && len(names) <= s.Quorum().Tolerated() {
		return nil
	}
	return names
}

// evictionNote is the headline's warning that the server is evicting keys. It is "" if no node was seen to evict any.
func (s *Survey) evictionNote() text.Safe {
	nodes := s.evictingNodes()
	if len(nodes) == 0 {
		return ""
	}
	return s.evictingSubject(nodes) + " evicting keys, and an evicted lock looks released while its holder keeps working."
}

func (s *Survey) evictingSubject(nodes []string) text.Safe {
	if len(s.Target.Nodes) == 1 {
		return "The server is"
	}
	return words.Plural(len(nodes), "node is", "nodes are")
}

// evictions is the gap about locks that may have been evicted. It sets no Cause; otherwise dlock why would exit with 8
// on a healthy cache that evicts keys.
func (s *Survey) evictions() Gap {
	nodes := s.evictingNodes()
	if len(nodes) == 0 || s.Count() > 0 {
		return Gap{}
	}
	gap := Gap{What: "whether any lock was among the keys that " + words.Listed(nodes) + " evicted during this run"}
	i := slices.IndexFunc(s.Findings, func(f inspect.NodeFinding) bool { return f.ID == evidence.FindingEviction })
	if i >= 0 {
		gap.Step = Step{Kind: StepFix, Advice: words.Prose(s.Findings[i].Advice)}
	}
	return gap
}

// mayLoseHoldsToEviction reports whether a lock seems healthy, and the end of a recent hold may have been an eviction.
func (c Case) mayLoseHoldsToEviction() bool {
	if c.Conclusion != inspect.SeemsHealthy || c.Lock.Traced == nil {
		return false
	}
	return slices.ContainsFunc(c.Lock.Traced.Holds, func(h inspect.TracedHold) bool { return h.MayBeEvicted })
}

// evictionVerdict is the verdict on a lock whose holds may be evicted. In the sentence it follows the lock's key.
const evictionVerdict text.Safe = "changes holders, but dlock cannot tell whether they release it: the server is evicting keys. " +
	"The holder of an evicted lock keeps working beside the next one"

const checkForEviction text.Safe = "Check whether its jobs last longer than these holds, and whether work was done twice."
