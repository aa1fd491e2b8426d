package judge

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// Rejection says which clients cannot acquire new locks on a readable node, and how certain that is.
type Rejection int

// The rejections, from least to most severe.
const (
	RejectsNone     Rejection = iota
	RejectsPossibly           // it is full but may evict keys to make room, or a snapshot failed and the effect is unknown
	RejectsDlock              // it is in quarantine, which only dlock's clients observe
	RejectsAll
)

// rejection is derived from the findings, so that it works for recordings and saved documents too.
func (s *Snapshot) rejection(n *NodeStatus) (r Rejection, cause string) {
	for i := range s.Findings {
		f := &s.Findings[i]
		switch {
		case !slices.Contains(f.Nodes, n.Name):
		case f.ID == evidence.FindingMisconf && f.Severity == High:
			return RejectsAll, "disk write failed"
		case f.ID == evidence.FindingPaused:
			return RejectsAll, "writes paused"
		case f.ID == evidence.FindingNoReplicas:
			return RejectsAll, "too few replicas"
		case f.ID == evidence.FindingOutOfMemory && n.Eviction == "noeviction":
			return RejectsAll, "maxmemory reached"
		case f.ID == evidence.FindingOutOfMemory && r == RejectsNone:
			r = RejectsPossibly
			cause = "maxmemory reached"
		case f.ID == evidence.FindingMisconf && r == RejectsNone:
			r = RejectsPossibly
			cause = "disk write failed"
		case f.ID == evidence.FindingQuarantine && s.Target.Topology == evidence.Cluster: // see quarantineOfCluster
		case f.ID == evidence.FindingQuarantine, f.ID == evidence.FindingForgot:
			r = RejectsDlock
			cause = "quarantine"
		}
	}
	return r, cause
}

// Votes reports whether a node is up and may grant a lock. A replica among several voters, a node in
// quarantine and a node that is known to reject writes may not.
func (s *Snapshot) Votes(n NodeStatus) bool { return s.grants(&n) }

// Voting counts the nodes of which [Snapshot.Votes] is true.
func (s *Snapshot) Voting() (voting int) { return s.Quorum().Granting }

// NoNewLocks returns a clause such as "no new lock can be acquired: maxmemory reached on n1" if readable
// nodes prevent new locks, else "". certain is false for [RejectsPossibly]. Nodes that dlock
// cannot read are assumed to grant locks.
func (s *Snapshot) NoNewLocks() (clause string, certain bool) {
	scope, effect, cause := s.Rejects()
	if scope == RejectsNone {
		return "", false
	}
	return effect + ": " + cause, scope != RejectsPossibly
}

// Rejects is [Snapshot.NoNewLocks] in parts: its scope, and the two halves of its clause.
func (s *Snapshot) Rejects() (scope Rejection, effect, cause string) {
	t := s.Target
	for _, least := range []Rejection{RejectsAll, RejectsDlock, RejectsPossibly} {
		var names, causes []string
		granting := 0
		for i := range t.Nodes {
			n := &t.Nodes[i]
			switch r, cause := s.rejection(n); {
			case n.State == NodeDown, t.onlyRepeats(n):
			case r < least:
				granting++
			default:
				names = append(names, n.Name)
				if !slices.Contains(causes, cause) {
					causes = append(causes, cause)
				}
			}
		}
		// In a cluster one shard is enough. Elsewhere these nodes must be what prevents a quorum.
		shards := t.Topology == evidence.Cluster && len(t.Nodes) > 1
		preventQuorum := granting < t.Quorum && granting+len(names) >= t.Quorum
		if len(names) == 0 || !shards && !preventQuorum {
			continue
		}

		effect = "no new lock can be acquired"
		switch least {
		case RejectsDlock:
			effect = "dlock clients cannot acquire locks"
		case RejectsPossibly:
			effect = "new locks may be rejected"
		}
		if shards {
			return least, effect + " on " + list(names), list(causes)
		}
		return least, effect, list(causes) + " on " + list(names)
	}
	return RejectsNone, "", ""
}

// rejected is [Snapshot.NoNewLocks] of the nodes on which the lock is free.
func (e *Execution) rejected(now time.Time) string {
	d := DeploymentFacts{Topology: evidence.Single, Quorum: e.quorum, Servers: make([]ServerFacts, 0, len(e.Nodes))}
	if e.quorum > 1 {
		d.Topology = evidence.Redlock
	}
	s := Snapshot{Target: Target{Topology: d.Topology, Quorum: d.Quorum}}
	for n, o := range e.Nodes {
		if e.empty[n] && !slices.ContainsFunc(d.Servers, func(s ServerFacts) bool { return s.Name == o.Node }) {
			d.Servers = append(d.Servers, ServerFacts{Name: o.Node, Answers: true, Facts: e.facts[n]})
			s.Target.Nodes = append(s.Target.Nodes, NodeStatus{
				Name:     o.Node,
				State:    NodeUp,
				Eviction: e.facts[n].Eviction,
			})
		}
	}
	// Compute only the findings that [Snapshot.rejection] reads: a bulk release gets here for each lock.
	d.quarantine(s.addWithoutText, now)
	for _, server := range d.Servers {
		d.writeFindings(server, s.addWithoutText)
	}
	s.Findings = worstFirst(s.Findings)
	clause, _ := s.NoNewLocks()
	return clause
}

// rejectsWrites reports whether a server is known to reject the locks of all clients.
func (d DeploymentFacts) rejectsWrites(server ServerFacts) bool {
	return d.rejectionBy(server) == RejectsAll
}

// rejectionBy goes by a server's own facts, and so ignores a quarantine.
func (d DeploymentFacts) rejectionBy(server ServerFacts) Rejection {
	var s Snapshot
	d.writeFindings(server, s.addWithoutText)
	r, _ := s.rejection(&NodeStatus{Name: server.Name, Eviction: server.Facts.Eviction})
	return r
}

// writeFindings adds the findings that show whether a server accepts writes.
func (d DeploymentFacts) writeFindings(server ServerFacts, add addFinding) {
	one := func(id string, severity Severity, text, advice string) *Finding {
		return add(id, severity, []string{server.Name}, text, advice)
	}
	d.writes(server, one)
	d.memory(server, one)
}

func (s *Snapshot) addWithoutText(id string, severity Severity, nodes []string, _, _ string) *Finding {
	s.Findings = append(s.Findings, NodeFinding{Finding{ID: id, Severity: severity}, nodes})
	return &s.Findings[len(s.Findings)-1].Finding
}
