package poll

import (
	"context"
	"math/rand/v2"
	"strings"
	"time"

	"dlock/inspect/dialect"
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
	// firstLaunched is when its first job began.
	firstLaunched time.Time
	// failedOver is when its address last moved to a new primary without an outage, or zero.
	failedOver time.Time
	// master names the member that this one replicates, "" if there is none or no quorum is involved.
	master string

	busy           bool
	launched       time.Time        // when the last job started
	questionBuffer []store.Question // the last job's buffer, for reuse
	scanned        store.Progress
	pace           pace
	inbox          map[*knownKey]evidence.Sample // what a concurrent Get has read
	fresh          bool                          // a user's refresh: the next poll reads all values
	notices        store.Notices                 // nil without a subscription
	unlisten       context.CancelFunc
	backlog        backlog // only [watchScheduler] reads it
	checkedPasses  int     // see [watchScheduler.wakeRecords]

	late    bool          // a Watch has stopped waiting for its job
	jobTime time.Duration // how long its slowest recent job took
	// knownUnreachable is set in a Get if a running Watch or an earlier request got no reply from the server.
	knownUnreachable bool

	// For a shard, checked and previous are when its last two scans began that were followed by a slot check.
	// feedBegan is when its feed began.
	checked, previous, feedBegan time.Time
	unchecked                    bool // the last slot check failed
	rescanning                   bool // the scan under way is for slots that it has received

	failures    int    // in a row
	rematch     bool   // its scan still uses earlier globs
	interrupted bool   // it has failed since it last searched
	refusal     string // the error of a server that is reachable but not serving
	// eager is set by a refresh while the node is busy: if that request fails, the next has no backoff.
	eager bool
	// back is when a node that must catch up was first queried after an outage. Older samples do not
	// count. It is zero if all do.
	back time.Time

	run      evidence.Facts // the last that had a run ID
	restart  restart
	survival survival
	// lost is the longest remaining TTL of its locks at its last restart, unknown before a restart.
	lost    evidence.Maybe[time.Duration]
	earlier judge.EarlierLocks
	// moved is the address of the server that this one replaced, or "", and was is that server's last
	// state.
	moved string
	was   judge.NodeState
}

// answers reports whether the node's last replies are current.
func (m *member) answers() bool {
	switch m.status.State {
	case judge.NodeUp, judge.NodeReplica:
		return true
	case judge.NodeDenied:
		// It may reject SCAN and still reply about keys.
		return m.failures == 0
	default:
		return false
	}
}

// waits reports whether a node is busy or backing off.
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
		st.Partial = f.Partial(evidence.Cluster) // a shard redirects the keys of other shards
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
		in.become(m, judge.NodeDenied, r.Unlisted, now)
	case f.Role == "replica":
		in.become(m, judge.NodeReplica, "", now)
	default:
		in.become(m, judge.NodeUp, "", now)
	}
}

// failed updates a member's status after a failed request, and schedules the retry.
func (in *inspection) failed(m *member, f *evidence.Failure, now time.Time) {
	m.failures++
	m.status.NextTry = now.Add(in.retryPause(m, f))
	// Earlier measurements would be taken for current ones.
	m.status.RTT = evidence.Maybe[time.Duration]{}
	m.status.ReplicaLag = evidence.Maybe[time.Duration]{}
	m.status.Commands = 0
	m.status.LookTime = 0
	if m.eager {
		m.status.NextTry = now
	}
	m.interrupted = true
	m.eager = false
	m.refusal = ""
	state := judge.NodeDown
	switch f.Cause {
	case evidence.NotServing:
		m.refusal = f.Text
		if busy(f.Text) {
			state = judge.NodeDenied
		}
	case evidence.Denied:
		state = judge.NodeDenied
	}
	in.become(m, state, f.Text, now)
	m.status.RepliesLate = f.Cause == evidence.TimedOut && !f.Unconnected
	m.status.RejectsLogin = f.RejectsLogin
}

const (
	// reconnectPause is shorter than the default interval, so that a node which is back is found by the next poll.
	reconnectPause = 500 * time.Millisecond
	// With overloadPause and its timeout, a server that replies late gets less than a third of the usual polls.
	overloadPause = 1500 * time.Millisecond
)

// retryPause backs off where attempts do harm: rejected logins fill a log, a tunnel logs in again each time, and
// MySQL blocks a host after many broken connections. Connecting to a Redis that is down costs it nothing.
func (in *inspection) retryPause(m *member, f *evidence.Failure) time.Duration {
	backoff := store.Backoff(m.failures, rand.Float64())
	isLoading := f.Cause == evidence.NotServing && !busy(f.Text)
	switch {
	case in.layout.Store != dialect.Redis || f.InTunnel:
		return backoff
	case f.Cause == evidence.TimedOut && !f.Unconnected:
		return min(backoff, overloadPause)
	case f.Cause == evidence.TimedOut, f.Cause == evidence.Unreachable, isLoading:
		return reconnectPause
	}
	return backoff
}

// busy reports whether a server that rejects dlock is running with its data: it is in a
// long script, or has no connection left. One that is loading is still down.
func busy(reply string) bool {
	return strings.Contains(reply, "BUSY ") || strings.Contains(reply, "max number of clients")
}

// become sets a node's state, and records the event for the next snapshot. The first state is no
// event.
func (in *inspection) become(m *member, state judge.NodeState, why string, now time.Time) {
	old := m.status.State
	since := m.status.Since
	m.status.Error = why
	m.status.RepliesLate = false
	m.status.RejectsLogin = false
	if state == old {
		return
	}
	m.status.State = state
	m.status.Since = now
	if old == judge.NodePending {
		if m.moved == "" {
			return
		}
		old = m.was // it has replaced another server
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
		// Clients may be locking on a node that rejects dlock, but not on one that is down.
		in.history.Add(judge.NodeLost(m.status, now))
	}
}

// noteSurvivors passes to package judge what a reply shows of the writes that a member kept through its last outage.
func (in *inspection) noteSurvivors(m *member, answers []store.Question) {
	if m.survival.resumed.IsZero() {
		return
	}
	for n := range answers {
		m.survival.compare(&answers[n].Before, &answers[n].Sample)
	}
	in.history.Kept(m.status.Name, m.survival.keptThrough(&m.facts))
}

// longestOn is the longest remaining TTL of a member's locks, by its last samples.
func (t *table) longestOn(m *member, now time.Time) time.Duration {
	var longest time.Duration
	for _, k := range t.known {
		at := t.place(m, k.key)
		if at < 0 || k.lock == nil || k.lock.Companion != nil {
			continue
		}
		one, ok := k.sample(at)
		switch {
		case !ok || one.Presence != evidence.Present:
		case one.Never, k.lock.SeemsRecord():
			longest = max(longest, judge.RestartShown)
		default:
			longest = max(longest, one.Expiry().At.Sub(now))
		}
	}
	return longest
}

// keyFloor is the least server time charged for a key, since round trip minus latency is an estimate.
const keyFloor = time.Microsecond

// pace is the measured cost of reading one key on a server.
type pace struct {
	wall    time.Duration // elapsed time for a key that is read in turns
	rotated time.Duration // server time for such a key
	visible time.Duration // server time for a key that every poll reads
	keys    int           // how many of those there were
}

// learn updates the pace from a poll. A slow machine or network can only inflate the measured server
// time, so the estimate falls at once and rises gradually.
func (p *pace) learn(keys, rotated store.Spending) {
	least := func(old *time.Duration, s store.Spending) {
		if s.Keys == 0 {
			return
		}
		one := max(keyFloor, s.Server/time.Duration(s.Keys))
		if *old > 0 {
			one = min(one, *old+*old/32+1)
		}
		*old = one
	}
	least(&p.visible, keys)
	least(&p.rotated, rotated)
	p.keys = keys.Keys
	if rotated.Keys > 0 {
		p.wall = max(1, (p.wall+rotated.Wall/time.Duration(rotated.Keys))/2)
	}
}
