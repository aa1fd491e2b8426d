package lockcore

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// A single server, or the primary behind sentinels, is quarantined like a Redlock node if it may have
// lost locks. It has no witnesses, so nothing is recovered, and its quarantine has a limit. This file has
// the check-in, which only stops the grants. singlereview.go decides what follows, serverwatch.go lets
// holders notice a restart, and model/single.pml checks the rules.

const (
	// singleLimit is the longest TTL that a single node's quarantine outlasts. One twelve-hour
	// lock must not stop all others for that long.
	singleLimit = 30 * time.Second
	// singleQuarantineWait lengthens the default wait by a whole quarantine and its admission.
	singleQuarantineWait = singleLimit + time.Second
)

// suspendSource is sent whole, like checkInSource.
var suspendSource = sync.OnceValue(func() string { return withoutComments(body("suspend")) })

// singleNode is what a Locker knows of its only server.
type singleNode struct {
	// known is the run for which the marker was last reviewed, or else the first that checked in.
	known runID
	// unprotected is set while the marker's key cannot be used. Locks are then granted without it.
	unprotected atomic.Bool
	// hasSlots is like unprotected, but no check-in clears it: that names no lock's key, so it cannot tell.
	hasSlots atomic.Bool
	// deniesCheckIn is set while an ACL denies the check-in itself, which then shows nothing about INFO.
	deniesCheckIn atomic.Bool
	watch         serverWatch
}

// hasSingleMarker reports whether the nodes are one server that can be quarantined. A cluster is not:
// its marker would have to move with each slot, and a resharding would look like a failover.
func hasSingleMarker(nodes []*node.Node, cfg *config) bool {
	return len(nodes) == 1 && nodes[0].Topology() != node.Cluster && !cfg.durable
}

// omitsMarker reports whether scripts are to be sent without the marker. s may be nil.
func (s *singleNode) omitsMarker() bool {
	return s != nil && (s.unprotected.Load() || s.hasSlots.Load())
}

// checkInAlone is checkIn for a single node. It takes one round trip where scripts may run INFO.
func (l *Locker) checkInAlone(ctx context.Context, server redis.Cmdable) error {
	if l.isClosed() {
		return nil // the node may outlive the Locker
	}

	keys := []string{l.marker}
	run, err := server.Eval(ctx, suspendSource(), keys, l.cfg.trustRestarts).Text()
	if rejectsMarker(err) {
		keys = nil
		run, err = server.Eval(ctx, suspendSource(), keys, l.cfg.trustRestarts).Text()
	}
	l.single.deniesCheckIn.Store(err != nil && node.Classify(err) == node.Forbidden)
	if err != nil {
		return passRefusal(err) // also that of a sentinel, which runs no scripts
	}
	l.single.unprotected.Store(keys == nil)

	if run == "" {
		info, err := server.Info(ctx).Result()
		run = infoField(info, "run_id")
		if run == "" {
			return passRefusal(err)
		}
		if isReplica(info) {
			return errReplica
		}
		if err := server.Eval(ctx, suspendSource(), keys, l.cfg.trustRestarts, run).Err(); err != nil {
			return passRefusal(err)
		}
	}
	l.noteOnlyRun(run)
	return nil
}

// noteOnlyRun takes the result of a check-in. Another run is reviewed at once, since this Locker may be
// the only client that can tell an emptied server from a new one.
func (l *Locker) noteOnlyRun(run string) {
	known := l.single.known.load()
	switch {
	case run == "" || run == known:
	case known == "":
		l.single.known.seen.Store(run)
	case l.single.omitsMarker(): // there is nothing to review
		l.single.known.seen.Store(run)
		l.single.watch.noteReview()
	default:
		l.sawQuarantine(0)
	}
}

// rejectsMarker reports whether a check-in has failed because of the marker's key: an ACL denies it,
// it has another value, or another shard has it.
func rejectsMarker(err error) bool {
	switch node.Classify(err) {
	case node.Forbidden:
		return isKeyDenial(err.Error())
	case node.WrongType, node.Moved:
		return true
	}
	return false
}

// hasFailedForMarker reports whether a batch is to be sent again without the marker.
func (s *singleNode) hasFailedForMarker(b *scriptBatch) bool {
	if s == nil || b.cmd.Err() == nil || !b.hasMarker() {
		return false
	}
	rejection, isReply := errors.AsType[redis.Error](b.cmd.Err())
	if !isReply {
		return false
	}

	// A cluster behind one address accepts the marker's key alone, but not beside a lock's.
	isInOtherSlot := strings.HasPrefix(rejection.Error(), "CROSSSLOT") || strings.Contains(rejection.Error(), "same slot")
	if isInOtherSlot && len(b.calls) == 1 {
		s.hasSlots.Store(true)
	}
	return s.omitsMarker()
}

// Unprotected says in one sentence for each cause what the quarantine of a single server does not cover for
// this user. Call it after a first acquisition, which finds that out even if an ACL denies the lock.
// It returns nothing for several nodes, for a cluster, and with [WithDurable].
func (l *Locker) Unprotected() []string {
	if l.single == nil || l.single.deniesCheckIn.Load() {
		return nil
	}
	if l.single.omitsMarker() {
		return []string{"the key " + l.marker + " is denied, in another slot, or has another value, " +
			"so a held lock can be granted again after any restart or failover"}
	}
	if l.single.known.load() == "" {
		return []string{"INFO is denied or has no run ID, " +
			"so a held lock can be granted again after a failover or a restart from a snapshot"}
	}
	return nil
}
