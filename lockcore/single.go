package lockcore

import (
	"sync/atomic"
	"time"

	"dlock/lockcore/node"
)

// A single server, or the primary behind sentinels, is quarantined like a Redlock node if it may have
// lost locks. It has no witnesses, so only the holders can bring their locks back, and its quarantine has a limit.
//
// A safeguard here may delay a grant or a handover. Its own failure never fails a renewal or a release.
// The rest of the lock calls a singleServer at these points:
//
//   - checkIn for a new connection, and exec for a pipeline, stop the grants of a restarted server (single_checkin.go).
//   - follow and awaitMarking begin, waive and end its quarantine (single_quarantine.go, single_margins.go).
//   - renew and reinstateForRelease put a holder's entry back (single_reinstate.go).
//   - watchForHolder and watchForWaiter start the watch, by which a Locker notices a restart at once (single_restartwatch.go).
//
// The models single, starting, loading, reinstate and replaced check the rules.

const (
	// singleLimit is the longest TTL that a single node's quarantine outlasts. One twelve-hour
	// lock must not stop all others for that long.
	singleLimit = 30 * time.Second
	// singleQuarantineWait lengthens the default wait by a whole quarantine and its admission.
	singleQuarantineWait = singleLimit + time.Second
)

// serverState is what the last check-in has shown. It decides how scripts are sent; see protection for what that achieves.
type serverState int32

const (
	// stateMarkerInUse: no check-in has shown a reason to doubt the marker, so it decides whether the server grants locks.
	stateMarkerInUse serverState = iota
	// stateUnchecked: the check-in has failed for a reason that may pass, so the marker may be outdated.
	// Each pipeline repeats it, and no grant counts until it succeeds.
	stateUnchecked
	// stateCheckInDenied: an ACL denies the check-in itself, which then shows nothing about INFO.
	stateCheckInDenied
	// stateMarkerUnusable: the marker's key is denied or has another value. Locks are granted without it,
	// until a later check-in finds that corrected.
	stateMarkerUnusable
	// stateMarkerInOtherSlot is like stateMarkerUnusable, but final: a check-in names no lock's key, so it cannot tell.
	stateMarkerInOtherSlot
)

func (s serverState) omitsMarker() bool {
	return s == stateMarkerUnusable || s == stateMarkerInOtherSlot
}

// mayBecome reports whether there is a transition to next.
func (s serverState) mayBecome(next serverState) bool {
	switch s {
	case next, stateMarkerInOtherSlot:
		return false
	case stateMarkerUnusable:
		return next != stateUnchecked // without a marker, a grant has nothing to wait for
	}
	return true
}

// singleServer is what a Locker knows of its only server.
type singleServer struct {
	locker *Locker

	current atomic.Int32            // a serverState
	refusal atomic.Pointer[refusal] // the last one; nil if no check-in was ever refused
	// markerTried is when a check-in last named the marker in stateMarkerUnusable.
	markerTried atomic.Pointer[time.Time]

	// pause is the latest one, or nil.
	pause atomic.Pointer[markingPause]

	// known is the run for which the marker was last reviewed, or else the first that checked in.
	known runID
	// latest is the run that has last checked in.
	latest runID
	// isForTestLock is set for the Locker of dlock doctor --probe, whose TTL says nothing about the locks in use.
	isForTestLock atomic.Bool

	watch      serverWatch
	need       subscriptionNeed
	renewals   earlyRenewals
	directInfo sharedInfo
}

// hasSingleMarker reports whether the nodes are one server that has a marker. A cluster has none: it
// would have to move with each slot, and a resharding would look like a failover. See youngPrimaries.
func hasSingleMarker(nodes []*node.Node, cfg *config) bool {
	return len(nodes) == 1 && nodes[0].Topology() != node.Cluster && !cfg.durable
}

func newSingleServer(l *Locker) *singleServer {
	s := &singleServer{locker: l}
	s.renewals.locker = l
	s.directInfo.turn = make(chan struct{}, 1)
	s.need.changed = make(chan struct{}, 1)
	s.watch.server = s
	s.watch.reviewed = make(chan struct{}, 1)
	s.watch.keys.added = make(chan struct{}, 1)
	return s
}

func (s *singleServer) voter() *voter { return &s.locker.voters[0] }

func (s *singleServer) state() serverState { return serverState(s.current.Load()) }

// become makes a transition, if there is one. It writes nothing otherwise, or all pipelines would contend.
func (s *singleServer) become(next serverState) {
	for {
		state := s.state()
		if !state.mayBecome(next) || s.current.CompareAndSwap(int32(state), int32(next)) {
			return
		}
	}
}

// omitsMarker reports whether scripts are to be sent without the marker. s may be nil.
func (s *singleServer) omitsMarker() bool { return s != nil && s.state().omitsMarker() }

// watchForHolder is for a lock that has just been granted or attached. s may be nil.
func (s *singleServer) watchForHolder(k *Lock) {
	if s == nil {
		return
	}
	if k.attempt.adopted {
		s.locker.sawMarker(k.cfg.ttl) // as the reply to an acquire would have shown
	} else {
		k.recordConfirmation(s.votingRun())
	}
	if k.attempt.shared && k.cfg.wait > 0 {
		s.requestSubscription() // only a request that queues leaves the gaps to other libraries
	}
	k.untracked.Store(k.cfg.watchdog)
	s.watch.start(k.cfg)
}

// watchForWaiter is for an acquisition that has been refused, and waits. s may be nil.
func (s *singleServer) watchForWaiter(cfg *config) {
	if s != nil {
		s.requestSubscription()
		s.watch.start(cfg)
	}
}

// handleQuarantine is for an acquisition that has met a quarantine. s may be nil.
func (s *singleServer) handleQuarantine(a *attempt) {
	switch {
	case s == nil:
	case a.resource == ProbeResource:
		s.isForTestLock.Store(true)
	default:
		s.locker.sawMarker(a.cfg.ttl) // a lost lease may have had this TTL, which no witness can report
	}
}

// hasSeenMarker reports whether this Locker knows that the server has been used for locks.
func (s *singleServer) hasSeenMarker() bool { return s.locker.longest.Load() > 0 }

// longestLease is the TTL that a quarantine must outlast, as far as this Locker knows.
func (s *singleServer) longestLease() time.Duration { return min(s.longestKnownTTL(), singleLimit) }

// longestKnownTTL is that of this Locker and of the markers that it has seen.
func (s *singleServer) longestKnownTTL() time.Duration {
	longest := time.Duration(s.locker.longest.Load())
	if longest == 0 || !s.isForTestLock.Load() {
		longest = max(longest, s.locker.cfg.ttl)
	}
	return longest
}

// protection is which losses of data start a single server's quarantine.
type protection int

const (
	// protectionUnknown: an ACL denies the check-in, so it has shown nothing.
	protectionUnknown protection = iota
	// protectionNone: the marker's key cannot be used.
	protectionNone
	// protectionEmptyRestart: without a run ID, only a missing marker shows a loss.
	protectionEmptyRestart
	// protectionFull: the run ID shows each restart and failover.
	protectionFull
)

func (s *singleServer) protection() protection {
	switch state := s.state(); {
	case state == stateCheckInDenied:
		return protectionUnknown
	case state.omitsMarker():
		return protectionNone
	case s.known.load() == "":
		return protectionEmptyRestart
	}
	return protectionFull
}

// Unprotected says in one sentence for each cause what the quarantine of a single server does not cover for
// this user. Call it after a first acquisition, which finds that out even if an ACL denies the lock.
// It returns nothing for several nodes, for a cluster, and with [WithDurable].
func (l *Locker) Unprotected() []string {
	if l.single == nil {
		return nil
	}
	switch l.single.protection() {
	case protectionNone:
		return []string{"the key " + l.marker + " is denied, in another slot, or has another value, " +
			"so a held lock can be granted again after any restart or failover"}
	case protectionEmptyRestart:
		return []string{"INFO is denied or has no run ID, " +
			"so a held lock can be granted again after a failover or a restart from a snapshot"}
	}
	return nil
}
