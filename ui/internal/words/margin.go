package words

import (
	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
)

// AddVotes counts n locks like l towards the margin of the deployment.
func (c *Census) AddVotes(l *inspect.Lock, n int) {
	if l.Votes.Agree == l.Votes.Of {
		return
	}
	if mayBeHeldWithoutQuorum(l) {
		c.withoutQuorum += n
	}
	if c.weakest == nil {
		c.weakest = new(inspect.Margin)
	}
	c.weakest.AddAlike(l, n)
}

// mayBeHeldWithoutQuorum reports whether a client may be working under a lock that has no known quorum. The attempts
// of healthy contention have none either, but their lock is split, hot or no problem.
func mayBeHeldWithoutQuorum(l *inspect.Lock) bool {
	lacksQuorum := l.State == inspect.Unknown || l.State == inspect.Partial
	return lacksQuorum && !l.Hot() && l.Status().Problem()
}

// Margin says how many nodes answer, and how many failures locking survives.
func (c Census) Margin(s *inspect.Snapshot) text.Safe { return c.margin(s, "") }

// margin has a noun for the nodes unless a label says what is counted.
func (c Census) margin(s *inspect.Snapshot, noun text.Safe) text.Safe {
	t := s.Target
	if members, _, _ := Members(t); members != "" {
		return members
	}

	n := len(t.Nodes)
	up := t.Up()
	q := s.Quorum()
	votes := q.Granting
	state := text.Safe(" up")
	if t.Unreadable() > 0 {
		state = " readable"
	}
	message := Number(up) + " of " + Number(n) + noun + state
	isPrimaryUp := t.Topology == inspect.Sentinel && n == 1 && up == 1
	if isPrimaryUp && t.Nodes[0].Replicas.Known {
		return "primary up, " + Plural(t.Nodes[0].Replicas.Value, "replica", "replicas")
	}
	if n == 1 || t.Topology == inspect.Cluster {
		return message
	}

	message += onlyIf(votes < up, ", "+Number(votes)+" can vote") + ", quorum " + Number(t.Quorum)
	spare := q.Spare()
	switch exception := c.exception(s); {
	case Pending(t), NoNewLocks(s) != "": // the latter has its own banner
		return message
	case exception != "":
		return message + ": " + exception
	case spare < 0:
		return message + ": " + Outage(s)
	case spare == 0:
		return message + ": no redundancy" + onlyIf(votes < n, " left") + forDlockClients(s)
	default:
		failures := Number(spare) + onlyIf(votes < n, " more") + Verb(spare, " failure", " failures")
		except := onlyIf(c.withoutQuorum > 0, ", except for "+Plural(c.withoutQuorum, "lock", "locks"))
		return message + ": tolerates " + failures + forDlockClients(s) + except
	}
}

// hasFullMargin reports whether all Redis nodes are up and vote, and nothing reduces the failures that they tolerate.
func (c Census) hasFullMargin(s *inspect.Snapshot) bool {
	t := s.Target
	n := len(t.Nodes)
	if !t.OnRedis() || t.Up() < n {
		return false
	}
	if n == 1 || t.Topology == inspect.Cluster {
		return true
	}
	return s.Voting() == n && s.Quorum().Tolerated() > 0 && c.exception(s) == "" && c.withoutQuorum == 0
}

// forDlockClients qualifies a margin that leaves out quarantined nodes, which other clients still use.
func forDlockClients(s *inspect.Snapshot) text.Safe {
	quarantined := nodeFinding(s, evidence.FindingQuarantine) != nil || nodeFinding(s, evidence.FindingForgot) != nil
	return onlyIf(quarantined, " for dlock clients")
}

// exception is what to say in place of a margin that counts nodes, where the evidence
// contradicts that margin or does not support it; else "".
func (c Census) exception(s *inspect.Snapshot) text.Safe {
	t := s.Target
	q := s.Quorum()
	spare := q.Spare()
	hasWeakLocks := c.weakest != nil && c.weakest.Locks > 0
	switch {
	case spare <= 0 && q.Unreadable > 0 && spare+q.Unreadable >= 0:
		return cannotRead(t)
	case spare < 0:
		return ""
	case nodeFinding(s, evidence.FindingSameServer) != nil:
		return "some nodes are the same server"
	case hasWeakLocks && c.weakest.Spare < q.SpareReadable() && c.weakest.Spare <= spare:
		worse := onlyIf(c.withoutQuorum > 0, Plural(c.withoutQuorum, "lock has", "locks have")+" no known quorum")
		return Join("; ", worse, Prose(c.weakest.String()))
	case spare > 0 && s.Blind():
		return "fault tolerance not yet known"
	}
	return ""
}

// Quorum says how far the deployment is from losing its quorum, in a sentence of its own.
func (c Census) Quorum(s *inspect.Snapshot) text.Safe {
	t := s.Target
	n := len(t.Nodes)
	up := t.Up()
	q := s.Quorum()
	replicas := Voiceless(t)
	switch blocked := NoNewLocks(s); {
	case n == 0:
		return "no node is configured"
	case blocked != "":
		return blocked
	case t.Topology == inspect.Cluster:
		return Number(up) + " of " + Plural(n, "shard up", "shards up") +
			"; a shard failure loses the locks on that shard"
	case !t.OnRedis() && up > 0:
		members, _, _ := Members(t)
		return Join("; ", members, Prose(t.Store.Name())+" is up and manages its own locks")
	case n == 1 && up == 1 && t.Nodes[0].Replicas == inspect.Known(0):
		return "single point of failure: one server, no replica"
	case n == 1 && up == 1:
		return "single primary: if it fails, locks not yet replicated are lost"
	case q.OnlyUnreadable():
		return refusalText(t)
	case n == 1:
		return "UNREACHABLE: the server is not responding, so locks cannot be read"
	case Pending(t) && !q.CanRead():
		return Number(up) + " of " + Number(n) + " nodes have replied, quorum " + Number(t.Quorum)
	case !q.CanRead():
		return "NO QUORUM: " + Number(up) + " of " + Number(n) + " nodes up, quorum " +
			Number(t.Quorum) + "; no lock can be " + onlyIf(up > 0, "acquired or ") + "verified"
	}
	margin := c.margin(s, " nodes")
	if len(replicas) > 0 {
		margin += "; " + Listed(replicas) + " " + Verb(len(replicas), "is a replica", "are replicas")
	}
	return margin
}

// NewLocksBlocked is the word for a deployment on which, by [NoNewLocks], no client can acquire a lock.
const NewLocksBlocked text.Safe = "NO NEW LOCKS"

// NoNewLocks says that readable nodes reject new locks, and why; "" unless that is certain.
func NoNewLocks(s *inspect.Snapshot) text.Safe {
	clause, certain := s.NoNewLocks()
	return onlyIf(certain, Prose(clause))
}

// NoNewLocksWord sums up [NoNewLocks].
func NoNewLocksWord(s *inspect.Snapshot) text.Safe {
	if scope, _, _ := s.Rejects(); scope == inspect.RejectsDlock {
		return Quarantine
	}
	return NewLocksBlocked
}

// Outage says what follows from too few nodes, as far as dlock can tell. Where it reaches
// no node at all, the fault may be on its own side.
func Outage(s *inspect.Snapshot) text.Safe {
	q := s.Quorum()
	switch {
	case q.OnlyUnreadable():
		return cannotRead(s.Target)
	case q.Readable+q.Unreadable == 0 && q.Nodes == 1:
		return "locks cannot be read"
	case q.Readable+q.Unreadable == 0:
		return "no node is reachable"
	}
	return "no lock can be acquired or renewed"
}
