package inspect

import (
	"context"
	"math/rand/v2"
	"time"
)

// member is one server in an inspection.
type member struct {
	at     int // its number in the roster
	server Server
	status NodeStatus
	facts  facts
	// master is the name of the member that this one is a replica of, "" if it is
	// none or votes beside nobody.
	master string

	busy     bool
	launched time.Time // the last job
	room     []asked   // of the last job, for the next one
	scanned  scanned
	pace     pace
	inbox    map[*knownKey]sample // what a Get has read beside this inspection
	fresh    bool                 // a person wants the next look to read values in any case
	notices  Notices              // nil while nobody listens
	unlisten context.CancelFunc
	backlog  backlog // only turns read it

	failures    int    // in a row
	interrupted bool   // it has failed since it last searched
	refusal     string // the word of a server that is there and does not serve at present
	// eager is set when a refresh was wanted while the node was busy: if
	// that question fails, the next one does not wait.
	eager bool
	// back is when a node that has to catch up was first asked after it was away: what
	// it told before does not count any longer. Zero if all does.
	back time.Time

	run string // the run of the server that last told of itself
	// lost is how long the locks had left that the run before had; not known before
	// there was another one.
	lost    Maybe[time.Duration]
	earlier earlierLocks
	// moved tells of the server whose place this one took, and was what that
	// was at the end; "" if it took none.
	moved string
	was   NodeState
}

// succeeded records that a member has answered.
func (in *inspection) succeeded(m *member, r *reply, now time.Time) {
	st, f := &m.status, &m.facts
	m.failures, m.eager, m.refusal = 0, false, ""
	st.Role, st.Version, st.Eviction, st.Replicas, st.ReplicaLag = f.role, f.version, f.eviction, f.replicas, f.lag
	st.Partial = f.partial(in.layout.Topology)
	if in.purpose == forGet {
		st.Partial = f.partial(Cluster) // a shard says of each key whether it is its own
	}
	st.ClockOffset = Maybe[time.Duration]{}
	if f.clock.known {
		st.ClockOffset = Known(f.clock.offset())
	}
	if !r.extra {
		m.pace.learn(r.keys, r.rest)
		st.Commands, st.LookTime = r.Commands, r.Wire
	}
	st.RTT, st.SampledAt, st.NextTry, st.Denied = r.RTT, now, time.Time{}, r.Denied
	switch {
	case r.Unlisted != "" && in.purpose != forGet:
		in.become(m, NodeDenied, r.Unlisted, now)
	case f.role == "replica":
		in.become(m, NodeReplica, "", now)
	default:
		in.become(m, NodeUp, "", now)
	}
}

// failed records that a job came to nothing.
func (in *inspection) failed(m *member, f *Failure, now time.Time) {
	m.failures++
	m.status.NextTry, m.status.RTT = now.Add(backoff(m.failures, rand.Float64())), Maybe[time.Duration]{}
	if m.eager {
		m.status.NextTry = now
	}
	m.interrupted, m.eager, m.refusal = true, false, ""
	state := NodeDown
	switch f.Cause {
	case NotServing:
		m.refusal = f.Text
	case Denied:
		state = NodeDenied
	}
	in.become(m, state, f.Text, now)
}

const (
	firstBackoff = time.Second
	// maxBackoff is short: somebody waits for the node to be back, and one question
	// is nothing to a server.
	maxBackoff = 5 * time.Second
)
