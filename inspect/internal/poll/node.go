package poll

import (
	"context"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// member is one server in an inspection.
type member struct {
	at     int // its index in inspection.members
	server store.Server
	status judge.NodeStatus
	facts  evidence.Facts
	// firstLaunched is when the member's first job began.
	firstLaunched time.Time
	// failedOver is when the member's address last moved to a new primary without an outage, or zero.
	failedOver time.Time
	// master is the name of the member whose replica this member is. It is "" for a primary, and outside Redlock.
	master string

	busy           bool
	launched       time.Time        // when the last job started
	questionBuffer []store.Question // the last job's buffer, for reuse
	scanned        store.Progress
	pace           pace
	inbox          map[*knownKey]evidence.Sample // samples from a concurrent Get, not yet in the table
	fresh          bool                          // the user has requested a refresh, so the next poll reads all values
	notices        store.Notices                 // its keyspace notifications; nil without a subscription
	unlisten       context.CancelFunc
	backlog        backlog // keys that it has missed while busy or down; only for [watchScheduler]
	checkedPasses  int     // scanned.Passes when wakeRecords last looked for keys that a pass has not found

	late    bool          // a Watch has stopped waiting for its job
	jobTime time.Duration // how long the slowest of its recent jobs took
	// knownUnreachable is set in a Get if a running Watch or an earlier request got no reply from the server.
	knownUnreachable bool

	// These fields are for a cluster shard. After some scans the shard is asked which of its hash slots have moved away
	// (a slot check). checked is when the last such scan began, and previous is when the last but one began. feedBegan
	// is when a Stream began to scan the shard.
	checked, previous, feedBegan time.Time
	unchecked                    bool // the last slot check failed
	rescanning                   bool // it is being scanned again, because slots have moved to it

	failures    int    // consecutive failed requests
	rematch     bool   // the globs have changed, so its scan must start again
	interrupted bool   // its scan may have to start again, as after a failed request
	refusal     string // the error of a server that is reachable but not serving
	// eager is set if the user requests a Refresh while a request to the node is in flight. If that request fails, the
	// node is retried at once, without the usual pause.
	eager bool
	// back is when the first successful request after an outage was sent. Samples from before that time do not count as
	// votes. back is zero again once all keys have been reread from the node.
	back time.Time

	run      evidence.Facts // the last facts that had a run ID
	restart  restart
	survival survival
	// lost is set when the server restarts: it is the longest TTL that was left on any of the server's locks at that
	// time. If the restart has wiped the locks, their holders may go on working for that long.
	lost    evidence.Maybe[time.Duration]
	earlier judge.EarlierLocks
	// moved is the address of the old server that this member has replaced in a failover, or "". was is the last state
	// of the old server.
	moved string
	was   judge.NodeState
}

// answers reports whether the node is serving reads: it is up, is a replica, or has denied some command although its
// last request succeeded.
func (m *member) answers() bool {
	switch m.status.State {
	case judge.NodeUp, judge.NodeReplica:
		return true
	case judge.NodeDenied:
		// A server that denies SCAN may still allow reads of known keys.
		return m.failures == 0
	default:
		return false
	}
}

// waits reports whether a node cannot take a job now: it is busy, or it has failed and its time for a retry has not
// come.
func (m *member) waits(now time.Time) bool {
	return m.busy || m.failures > 0 && now.Before(m.status.NextTry)
}

// succeeded updates a member's status from its reply.
func (in *inspection) succeeded(m *member, r *reply, now time.Time) {
	st := &m.status
	f := &m.facts
	m.failures = 0
	m.eager = false
	m.refusal = ""
	st.Role = f.Role
	st.Version = f.Version
	st.ReusesArguments = judge.ReusesScriptArguments(f)
	st.Eviction = f.Eviction
	st.EvictedAt = f.EvictedAt
	st.Errors = f.Errors
	st.Replicas = f.Replicas
	st.ReplicaLag = f.Lag
	st.Primary = f.Master
	st.Peers = nil
	if f.Peers != nil {
		st.Peers = *f.Peers
	}
	st.Partial = f.Partial(in.layout.Topology)
	st.NoMonitor = f.NoMonitor
	if m.notices != nil {
		in.history.Notified(st.Name, m.notices.Endings())
	}
	if in.purpose == forGet {
		// Partial says why the node may lack keys. For a Get, being only one shard of a cluster is no such reason, even
		// if the other shards are not configured: a Get does not scan, and the shard redirects each read to the key's
		// owner.
		st.Partial = f.Partial(evidence.Cluster)
	}
	st.ClockOffset = evidence.Maybe[time.Duration]{}
	if f.Clock.Known {
		st.ClockOffset = evidence.Known(f.Clock.Offset())
	}

	if !r.betweenPolls {
		m.pace.learn(r.Spent, r.SpentInTurn)
		st.Commands = r.Commands
		st.LookTime = r.Wire
	}
	st.RTT = r.RTT
	st.SampledAt = now
	st.NextTry = time.Time{}
	st.Denied = r.Denied
	st.Removed = r.Removed
	switch {
	case r.Unlisted != "" && in.purpose != forGet:
		in.setState(m, judge.NodeDenied, r.Unlisted, now)
	case f.Role == "replica":
		in.setState(m, judge.NodeReplica, "", now)
	default:
		in.setState(m, judge.NodeUp, "", now)
	}
}

// setState sets a node's state, and records the change as an event for the next snapshot. A node's first state causes
// no event.
func (in *inspection) setState(m *member, state judge.NodeState, why string, now time.Time) {
	old := m.status.State
	since := m.status.Since
	m.status.Error = why
	m.status.RepliesLate = false
	m.status.RejectsLogin = false
	m.status.Connect = evidence.ConnectOther
	if state == old {
		return
	}
	m.status.State = state
	m.status.Since = now
	if old == judge.NodePending {
		if m.moved == "" {
			return
		}
		old = m.was // the member is new after a failover, so compare with the old server's state
	}

	up := func(x judge.NodeState) bool { return judge.NodeStatus{State: x}.Up() }
	downOrDenied := func(x judge.NodeState) bool { return x == judge.NodeDown || x == judge.NodeDenied }
	switch {
	case up(state) && m.moved != "":
		in.history.Add(judge.NodeReplaced(m.status.Name, judge.Failover{From: m.moved, To: m.status.Addr}, now))
		m.moved = ""
	case up(state) && !up(old):
		in.history.Add(judge.NodeBack(m.status.Name, "reachable again", !m.facts.Restarted.Before(since), now))
	case !up(state) && up(old), state != old && downOrDenied(state) && downOrDenied(old):
		// A change between down and denied is reported too: clients may still acquire locks on a node that only rejects
		// dlock, but not on a node that is down.
		in.history.Add(judge.NodeLost(m.status, now))
	}
}
