package judge

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// Quorum says whether a deployment has enough nodes. That is two questions: whether clients can acquire locks
// ([Quorum.Lost]), and whether dlock can see them ([Quorum.CanRead]). No other package compares such counts.
type Quorum struct {
	// Nodes counts the configured nodes. Needed is a majority of them, or all in a cluster, where each has other keys.
	Nodes, Needed int
	// Readable counts the nodes that replied to the last poll, and Granting those of them that may grant a lock.
	Readable, Granting int
	// Replicas counts the readable nodes of a Redlock that only repeat another node.
	Replicas int
	// Unreadable counts the nodes that are reachable but reject dlock, and Pending those that were not queried yet.
	// Other clients may be locking on both as usual.
	Unreadable, Pending int
	// LostSince is when the quorum was first seen to be lost, and zero unless it is.
	LostSince time.Time

	// hasVotes is false for a cluster and for sentinels, which have no vote to lose.
	hasVotes bool
	// perLock is how many nodes one lock needs, which differs from Needed in a cluster.
	perLock int
}

// Quorum follows from the nodes and their findings, so recordings and saved documents have it too.
func (s *Snapshot) Quorum() Quorum {
	t := &s.Target
	q := Quorum{
		Nodes:    len(t.Nodes),
		Needed:   t.Needed(),
		hasVotes: t.Topology != evidence.Cluster && t.Topology != evidence.Sentinel,
		perLock:  t.Quorum,
	}
	for i := range t.Nodes {
		n := &t.Nodes[i]
		switch {
		case n.State == NodeDenied:
			q.Unreadable++
		case n.State == NodePending:
			q.Pending++
		case n.Up():
			q.Readable++
		}
		if t.onlyRepeats(n) {
			q.Replicas++
		}
		if s.grants(n) {
			q.Granting++
		}
	}
	if q.Lost() {
		q.LostSince = s.lostSince(q)
	}
	return q
}

// lostSince falls back on the failure of the node that was one too many, and then on the time of the snapshot.
func (s *Snapshot) lostSince(q Quorum) time.Time {
	if !s.QuorumLostAt.IsZero() {
		return s.QuorumLostAt
	}
	var failures []time.Time
	for i := range s.Target.Nodes {
		n := &s.Target.Nodes[i]
		if n.State == NodeDown && !n.Since.IsZero() {
			failures = append(failures, n.Since)
		}
	}
	if q.Tolerated() < 0 || len(failures) <= q.Tolerated() {
		return s.At
	}
	slices.SortFunc(failures, time.Time.Compare)
	return failures[q.Tolerated()]
}

// Lost reports whether too few nodes can grant a lock, even if all those do that dlock has not read. In a cluster,
// that concerns the locks of some shards.
func (q Quorum) Lost() bool { return q.Granting+q.Unreadable+q.Pending < q.Needed }

// Confirmed reports whether enough nodes were seen to be able to grant a lock. While dlock cannot read some, a quorum
// may be neither confirmed nor lost.
func (q Quorum) Confirmed() bool { return q.Spare() >= 0 }

// Spare is how many granting nodes may fail before the quorum does. It is negative by the number that is missing.
func (q Quorum) Spare() int { return q.Granting - q.Needed }

// Tolerated is how many failures the deployment survives when all its nodes work.
func (q Quorum) Tolerated() int { return q.Nodes - q.Needed }

// Suffice reports whether so many nodes are a quorum for one lock.
func (q Quorum) Suffice(nodes int) bool { return nodes >= max(1, q.perLock) }

// CanRead reports whether enough nodes have replied to show every held lock.
func (q Quorum) CanRead() bool { return q.Readable >= q.Needed }

// CanReadSome reports whether enough nodes have replied to show a held lock. In a cluster, one shard is enough.
func (q Quorum) CanReadSome() bool { return q.Suffice(q.Readable) }

// MayRead is [Quorum.CanRead] if all pending nodes reply.
func (q Quorum) MayRead() bool { return q.Readable+q.Pending >= q.Needed }

// SpareReadable is [Quorum.Spare] for locks that are held already, which a node keeps even if it grants no others.
func (q Quorum) SpareReadable() int { return q.Readable - q.Replicas - q.Needed }

// SpareReachable is how many more nodes may go down before too few are reachable, readable or not.
func (q Quorum) SpareReachable() int { return q.Readable + q.Unreadable - q.Needed }

// OnlyUnreadable reports whether too few nodes can be read, although enough are reachable.
func (q Quorum) OnlyUnreadable() bool { return !q.CanRead() && q.SpareReachable() >= 0 }

// HidesAllLocks reports whether all nodes were queried, and too few have replied to prove that any lock is held.
func (q Quorum) HidesAllLocks() bool {
	return q.hasVotes && q.Nodes > 0 && q.Pending == 0 && !q.CanRead()
}

// onlyRepeats reports whether a node is a replica without a vote. Outside a Redlock, a replica stands for its primary:
// the user has pointed dlock at it, or a failover is not looked up yet.
func (t *Target) onlyRepeats(n *NodeStatus) bool {
	return n.State == NodeReplica && t.Topology == evidence.Redlock
}

func (s *Snapshot) grants(n *NodeStatus) bool {
	if !n.Up() || s.Target.onlyRepeats(n) {
		return false
	}
	r, _ := s.rejection(n)
	return r < RejectsDlock
}

// FollowQuorum takes each snapshot once it has its findings, and sets its QuorumLostAt.
func (t *History) FollowQuorum(s *Snapshot) {
	if !s.Quorum().Lost() {
		t.quorumLostAt = time.Time{}
	} else if t.quorumLostAt.IsZero() {
		t.quorumLostAt = s.At
	}
	s.QuorumLostAt = t.quorumLostAt

	scope, _, _ := s.Rejects()
	t.quarantined = t.Quorum > 1 && scope == RejectsDlock
}
