package period

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// Kind says what an outage is of. Outages of different kinds may overlap.
type Kind uint8

// The kinds.
const (
	NodeOut          Kind = iota // a node is down, or rejects dlock
	NodeForgot                   // a node has restarted, and clients may still hold locks that it has lost
	QuorumLost                   // see [inspect.Quorum.Lost]
	QuorumUnreadable             // see [inspect.Quorum.CanRead]
)

// Ending says why an outage has ended.
type Ending uint8

// The endings.
const (
	Recovered Ending = iota
	Replaced         // another outage of its kind follows, as when a node that was down rejects dlock
	Removed          // the node has left the deployment
	Unseen           // the snapshots have ended, or have a gap
)

// sameStart is by how much two readings of a server's start may differ, since an uptime has whole seconds.
const sameStart = 3 * time.Second

// Outage is one outage of a node or of the quorum. The tracker updates it until it ends.
type Outage struct {
	Period
	Kind   Kind
	Ending Ending
	// FirstFrom is From, or that of the first of the outages that have [Replaced] each other.
	FirstFrom time.Time

	// Node is the node at the start, and Restart the finding of [NodeForgot].
	Node    inspect.NodeStatus
	Restart inspect.Finding

	// Worst is the quorum at its worst: with the fewest granting nodes if it is lost, and else the fewest readable ones.
	Worst inspect.Quorum
	// WasOnlyUnreadable says that enough nodes were reachable all along.
	WasOnlyUnreadable bool
	// WasReachable says that, for some of the time, enough nodes were reachable. They then rejected locks, or had no vote.
	WasReachable bool
}

type outageID struct {
	kind Kind
	node string // "" for the quorum
}

// Outage returns the one of a kind that lasts, or nil. node is "" for the quorum.
func (t *Tracker) Outage(kind Kind, node string) *Outage { return t.outages[outageID{kind, node}] }

// FollowNodes takes the next snapshot, of which it needs no locks. It returns the outages that have ended, by kind
// and node. A node that was not queried yet neither begins nor ends one.
func (t *Tracker) FollowNodes(s *inspect.Snapshot) (ended []*Outage) {
	if t.outages == nil {
		t.outages = make(map[outageID]*Outage)
	}
	step := outageStep{Tracker: t, Snapshot: s}
	for i := range s.Target.Nodes {
		n := &s.Target.Nodes[i]
		if n.State != inspect.NodePending {
			step.followNode(n)
			step.followRestart(n)
		}
	}
	step.endRemovedNodes()
	step.followQuorum()
	t.nodesSeenAt = s.At
	return sorted(step.ended)
}

// EndOutages ends all of them at the last snapshot before a gap.
func (t *Tracker) EndOutages(last time.Time) (ended []*Outage) {
	for _, o := range t.outages {
		o.To = last
		o.Ending = Unseen
		ended = append(ended, o)
	}
	clear(t.outages)
	return sorted(ended)
}

func sorted(all []*Outage) []*Outage {
	slices.SortFunc(all, func(a, b *Outage) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Node.Name, b.Node.Name))
	})
	return all
}

// outageStep is one call of [Tracker.FollowNodes].
type outageStep struct {
	*Tracker
	*inspect.Snapshot
	ended []*Outage
}

// begin replaces the outage that has this ID, if there is one.
func (s *outageStep) begin(id outageID, from time.Time) *Outage {
	o := &Outage{Kind: id.kind, From: from, FirstFrom: from}
	earlier := s.outages[id]
	if earlier != nil {
		o.FirstFrom = earlier.FirstFrom
		s.end(id, Replaced)
	}
	s.outages[id] = o
	return o
}

func (s *outageStep) end(id outageID, why Ending) {
	o := s.outages[id]
	if o == nil {
		return
	}
	delete(s.outages, id)
	o.To = s.At
	o.Ending = why
	s.ended = append(s.ended, o)
}

// startOf takes the start that a snapshot gives, unless an earlier snapshot has covered that time.
func (s *outageStep) startOf(since time.Time) time.Time {
	if since.IsZero() || since.Before(s.nodesSeenAt) {
		return s.At
	}
	return since
}

// followNode keeps being down and rejecting dlock apart, since clients may still lock on a node that does the latter.
func (s *outageStep) followNode(n *inspect.NodeStatus) {
	id := outageID{NodeOut, n.Name}
	o := s.outages[id]
	switch {
	case n.Up():
		s.end(id, Recovered)
	case o == nil:
		s.begin(id, s.startOf(n.Since)).Node = *n
	case o.Node.State != n.State:
		s.begin(id, s.At).Node = *n
	}
}

// followRestart goes by the finding, since a node can restart between two polls.
func (s *outageStep) followRestart(n *inspect.NodeStatus) {
	id := outageID{NodeForgot, n.Name}
	at := slices.IndexFunc(s.Findings, func(f inspect.NodeFinding) bool {
		return f.ID == evidence.FindingRestarted && f.Severity == inspect.High && slices.Contains(f.Nodes, n.Name)
	})
	if at < 0 {
		if n.Up() { // a node that cannot be read has no such finding
			s.end(id, Recovered)
		}
		return
	}

	restart := s.Findings[at].Finding
	o := s.outages[id]
	if o == nil || restart.At.Time().Sub(o.From) > sameStart {
		o = s.begin(id, restart.At.Time())
		o.Node = *n
		o.Restart = restart
	}
}

func (s *outageStep) endRemovedNodes() {
	for id := range s.outages {
		isIt := func(n inspect.NodeStatus) bool { return n.Name == id.node }
		if id.node != "" && !slices.ContainsFunc(s.Target.Nodes, isIt) {
			s.end(id, Removed)
		}
	}
}

func (s *outageStep) followQuorum() {
	q := s.Quorum()
	switch {
	case q.Lost():
		s.continueWithout(QuorumLost, q)
	case q.Pending == 0:
		s.end(outageID{kind: QuorumLost}, Recovered)
	}
	switch {
	case q.Pending > 0:
	case q.CanRead():
		s.end(outageID{kind: QuorumUnreadable}, Recovered)
	default:
		s.continueWithout(QuorumUnreadable, q)
	}
}

func (s *outageStep) continueWithout(kind Kind, q inspect.Quorum) {
	id := outageID{kind: kind}
	o := s.outages[id]
	if o == nil {
		o = s.begin(id, s.At)
		o.Worst = q
		o.WasOnlyUnreadable = true
	}
	isWorse := q.Readable < o.Worst.Readable
	if kind == QuorumLost {
		isWorse = q.Granting < o.Worst.Granting
	}
	if isWorse {
		o.Worst = q
	}
	o.WasOnlyUnreadable = o.WasOnlyUnreadable && q.OnlyUnreadable()
	o.WasReachable = o.WasReachable || q.CanRead() || q.OnlyUnreadable()
}
