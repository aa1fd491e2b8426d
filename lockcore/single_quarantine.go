package lockcore

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"dlock/lockcore/internal/rig"
	"dlock/lockcore/node"
)

// A review reads a single node's INFO and marker, and replaces the marker if it is outdated. It thereby
// begins a quarantine, waives it, lengthens it or ends it. Any client may review at any time, since the
// marker is replaced only if neither it nor the server has changed.

var (
	infoScript = luaFile("info")
	swapScript = luaFile("swap")
)

var errNoMarkerKey = errors.New("the marker's key cannot be used")

// reviewAgain stands for the rest of a quarantine if the marker or the server has changed during a review.
const reviewAgain = -time.Millisecond

// sighting is what a review has read.
type sighting struct {
	info   string
	run    string // "" without INFO
	marker storedMarker
	route  string // the key by which a proxy selects the server
}

// now is the server's clock, in ms.
func (s sighting) now() int64 { return s.marker.clock }

// uptime is a lower bound: INFO counts the starts of seconds.
func (s sighting) uptime() time.Duration {
	seconds, _ := strconv.ParseInt(infoField(s.info, "uptime_in_seconds"), 10, 32)
	return time.Duration(max(0, seconds-1)) * time.Second
}

func (s sighting) hasUptime() bool { return infoField(s.info, "uptime_in_seconds") != "" }

// isFirstAtItsAddress reports whether this program has started the server on a new port, as the demo does.
func (s sighting) isFirstAtItsAddress() bool {
	return rig.IsFirstServer(infoField(s.info, "tcp_port"), infoField(s.info, "process_id"))
}

// wasPromoted reports whether the server has continued another history. It does not tell when.
func (s sighting) wasPromoted() bool {
	offset := infoField(s.info, "second_repl_offset")
	return offset != "" && offset != "-1"
}

// mayBePromoted is true unless INFO shows that the server has never been. Some managed services omit the field.
func (s sighting) mayBePromoted() bool { return infoField(s.info, "second_repl_offset") != "-1" }

// isMock reports whether INFO has neither a run ID nor a version, as with miniredis in a user's test.
// A real server that denies INFO gives no reply.
func (s sighting) isMock() bool {
	return s.info != "" && s.run == "" && infoField(s.info, "redis_version") == ""
}

// evictsMarkers reports whether the server has evicted keys, and does not spare those without a TTL.
func (s sighting) evictsMarkers() bool {
	hasEvicted := cmp.Or(infoField(s.info, "evicted_keys"), "0") != "0"
	return hasEvicted && strings.HasPrefix(infoField(s.info, "maxmemory_policy"), "allkeys")
}

// follow is followQuarantine for a single node.
func (s *singleServer) follow(began time.Time) (again bool) {
	left, err := s.review()
	pause := min(max(left, shortestPause), admissionPause)
	if err != nil {
		pause = min(shortestPause+time.Since(began)/2, admissionPause)
	} else if left == 0 {
		return false
	}
	return s.locker.sleep(context.Background(), pause) == nil && (err == nil || mayPass(err))
}

// review returns how long the quarantine still lasts. It leaves a new server without a marker.
func (s *singleServer) review() (left time.Duration, err error) {
	seen, err := s.sight(s.locker.marker)
	if errors.Is(err, errNoMarkerKey) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}

	switch {
	case seen.marker.valid:
		s.locker.sawMarker(seen.marker.Longest)
		next := s.stateAfter(seen)
		next.since = min(next.since, seen.now()) // a start in the future shows that the server's clock has been set back
		left, err = s.replaceMarker(seen, next)
	case s.wasEmptied(seen):
		left, err = s.replaceMarker(seen, quarantinedSince(seen.now()))
	}
	if err == nil && left != reviewAgain {
		s.known.seen.Store(seen.run)
		s.watch.signalReviewed()
	}
	return left, err
}

// stateAfter decides whether a node with a marker votes, or since when it is in quarantine.
func (s *singleServer) stateAfter(seen sighting) markerState {
	state := seen.marker.state
	isSuspended := state.phase == phaseSuspended
	isSameRun := seen.run == seen.marker.Run || seen.run == "" || seen.marker.Run == ""
	// A suspended marker shows that the first client after the restart did not trust it.
	if !isSuspended && (isSameRun || s.locker.cfg.trustRestarts) {
		return state
	}

	if seen.wasPromoted() && s.provesLossless(seen) {
		if isSuspended {
			return markerState{phase: phaseVoting}
		}
		return state
	}

	// The uptime counts, unless another server may have granted locks until now.
	if seen.mayBePromoted() || s.knewAnotherRun(seen) {
		return quarantinedSince(seen.now())
	}
	return quarantinedSince(seen.now() - s.creditFor(seen.uptime()))
}

// creditFor returns how many ms of the quarantine a server's uptime replaces. model/loading.pml checks it.
func (s *singleServer) creditFor(uptime time.Duration) int64 {
	length := quarantineEnd(0, s.longestLease().Milliseconds())
	if uptime < s.longestKnownTTL() {
		length = max(0, length-holderReturn.Milliseconds())
	}
	return min(uptime.Milliseconds(), length)
}

func (s *singleServer) knewAnotherRun(seen sighting) bool {
	known := s.known.load()
	return known != "" && seen.run != "" && known != seen.run
}

// knewThisRun reports whether this run of the server has had a marker. If that is gone, it was flushed or evicted.
func (s *singleServer) knewThisRun(seen sighting) bool {
	return seen.run != "" && seen.run == s.known.load() && s.hasSeenMarker()
}

// wasEmptied reports whether there is evidence that a server without a marker has lost locks.
func (s *singleServer) wasEmptied(seen sighting) bool {
	// Without INFO, a broken connection is the only sign of a restart.
	hasRestarted := s.knewAnotherRun(seen) || seen.run == "" && s.watch.interrupted.Load()
	if hasRestarted && s.hasSeenMarker() {
		return true
	}

	// The replica may not have received the marker. But a cache would pay that after each eviction of it.
	isExplained := s.knewThisRun(seen) || seen.evictsMarkers()
	return seen.wasPromoted() && !isExplained && !s.locker.cfg.trustRestarts
}

// markAsNew gives the node a voting marker, unless a review or a holder finds that it was emptied.
func (s *singleServer) markAsNew(lock string, ttl time.Duration) error {
	seen, err := s.sight(lock)
	if errors.Is(err, errNoMarkerKey) {
		return nil // the next round goes without it
	}
	if err != nil || seen.marker.valid {
		return err
	}

	mayHaveHolders := !seen.isMock() && !s.knewThisRun(seen)
	if mayHaveHolders && !s.wasEmptied(seen) {
		pause := s.pauseFor(seen)
		s.pause.Store(&markingPause{until: time.Now().Add(pause), justStarted: pause > holderGrace})
		if err := s.locker.sleep(context.Background(), pause); err != nil {
			return err
		}
	}
	if s.wasEmptied(seen) {
		// A review that begins a quarantine leaves a marker, so that the swap below fails.
		left, err := s.review()
		if err != nil || left != 0 {
			return err
		}
	}

	_, err = s.swapMarker(seen, formatMarker(markerState{phase: phaseVoting}, ttl.Milliseconds(), seen.run))
	return err
}

// awaitMarker is awaitMarkers for a single node without a marker. It reports whether to repeat the round.
func (r *rounds) awaitMarker(ctx context.Context) bool {
	if r.markerWaits >= maxMarkerWaits {
		return false
	}
	r.markerWaits++
	a := r.attempt
	if a.locker.single.awaitMarking(ctx, a.entry.keys[0], a.cfg.ttl) != nil {
		r.markerWaits = maxMarkerWaits // the last round reports the cause
	}
	// An earlier refusal says nothing about this server, and would let the wait limit end the next round.
	a.lastError = nil
	if ctx.Err() != nil {
		a.lastError = a.locker.single.pauseError(a.resource)
	}
	return true
}

// awaitMarking runs markAsNew, which goes on after ctx: each caller's deadline may be shorter than the pause.
func (s *singleServer) awaitMarking(ctx context.Context, lock string, ttl time.Duration) error {
	done := make(chan error, 1)
	s.locker.background.Go(func() {
		err := s.markAsNew(lock, ttl)
		s.voter().markerRefusal.Store(nil)
		if err != nil {
			s.voter().markerRefusal.Store(&err)
		}
		done <- err
	})

	select {
	case err := <-done:
		if node.Classify(err) == node.Unreachable {
			return nil // the next round finds out whether that lasts
		}
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// sight reads INFO first: if the swap finds the same run, then the marker and the time are that server's.
// It fails with errNoMarkerKey if that key cannot be used.
func (s *singleServer) sight(route string) (sighting, error) {
	if s.omitsMarker() {
		return sighting{}, errNoMarkerKey
	}

	v := s.voter()
	keys := []string{route, s.locker.marker}
	seen := sighting{route: route}
	var err error
	seen.info, err = v.readInfo(keys)
	if err == nil {
		seen.marker, err = parseMarkerReply(v.evalOn(markerScript, keys))
	}
	seen.run = infoField(seen.info, "run_id")

	isForeign := !seen.marker.valid && seen.marker.text != ""
	switch {
	case rejectsMarker(err) || isForeign:
		s.rejectMarker()
		return seen, errNoMarkerKey
	case err == nil && isReplica(seen.info):
		return seen, errReplica
	}
	return seen, err
}

// readInfo prefers the INFO of scripts, as the check-in does. It is "" if the server rejects both.
func (v voter) readInfo(keys []string) (string, error) {
	info, err := v.evalOn(infoScript, keys)
	if err != nil || infoField(info, "run_id") != "" {
		return info, err
	}
	return v.readDirectInfo()
}

// replaceMarker records a state and the present run, and ends a quarantine that is over.
func (s *singleServer) replaceMarker(seen sighting, next markerState) (left time.Duration, err error) {
	longest := seen.marker.Longest.Milliseconds()
	if next.phase == phaseQuarantined {
		longest = s.longestLease().Milliseconds() // the marker may be older than the TTLs that this Locker knows
		left = time.Duration(max(0, quarantineEnd(next.since, longest)-seen.now())) * time.Millisecond
	}
	if left == 0 {
		next = markerState{phase: phaseVoting}
		// A quarantine limits the marker's TTL, and most renewals record none. creditFor needs it after the next restart.
		longest = max(longest, time.Duration(s.locker.longest.Load()).Milliseconds())
	}

	run := seen.run
	if run == "" && seen.marker.state.phase != phaseSuspended {
		run = seen.marker.Run // for the clients that may run INFO
	}
	written, err := s.swapMarker(seen, formatMarker(next, longest, run))
	if !written {
		return reviewAgain, err
	}
	return left, nil
}

func (s *singleServer) swapMarker(seen sighting, marker string) (written bool, err error) {
	if marker == seen.marker.text {
		return true, nil
	}
	reply, err := s.voter().evalOn(swapScript, []string{seen.route, s.locker.marker}, seen.marker.text, marker, seen.run)
	return reply == "1", err
}

// Only the old primary can prove that a failover has lost nothing: it is a replica of the new one, and
// their histories part at the same offset. With more writes, it would have needed a full resynchronization,
// which clears that offset.
//
// The new primary names its replicas, but any client that may replicate can announce an address there. So the
// login goes to no such address. The proof comes from the connection of the serverWatch, which a failover
// leaves on the old primary, or from the server that the sentinels know by the old primary's run ID.

// provesLossless reports whether the server has all writes of the run that its marker names.
func (s *singleServer) provesLossless(seen sighting) bool {
	if infoField(seen.info, "connected_slaves") == "0" {
		return false
	}

	isProof := func(info string) bool {
		same := func(field string) bool { return infoField(info, field) == infoField(seen.info, field) }
		isOldPrimary := isReplica(info) && infoField(info, "run_id") == seen.marker.Run
		return isOldPrimary && same("master_replid") && same("master_replid2") && same("second_repl_offset")
	}
	watch := &s.watch
	return isProof(watch.lastReplicaInfo()) ||
		isProof(watch.presentInfo()) ||
		isProof(s.voter().FormerPrimaryInfo(context.Background(), seen.marker.Run))
}
