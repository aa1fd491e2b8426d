package judge

import "time"

// NodeLost returns the event for a node that has become down or denied.
func NodeLost(n NodeStatus, now time.Time) Event {
	e := Event{At: now, Kind: NodeFell, Node: n.Name}
	r := Reason{Note: n.Error}
	if n.State == NodeDenied {
		r.Cause = CauseUnreadable
	}
	return *e.withReason(r)
}

// Unreadable reports whether the event is about a node that is up but that dlock cannot read.
func (e *Event) Unreadable() bool { return e.Why().Has(CauseUnreadable) }

// Unreadable counts the nodes that are reachable and that dlock cannot read. Other
// clients may be locking on them as usual.
func (t Target) Unreadable() (nodes int) {
	return countFunc(t.Nodes, func(n NodeStatus) bool { return n.State == NodeDenied })
}
