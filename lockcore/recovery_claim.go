package lockcore

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dlock/lockcore/node"
)

// A recovery scans whole nodes, so a claim on the node lets only one client run it at a time.
// Programs that take one lock and exit may be the only clients, or outnumber the others. If each
// gave up its recovery on exit, the next would start from the beginning, and none would finish.
// So Close waits for a recovery. One that takes too long for that is left to a client that keeps
// running. Only progress depends on this, and model/progress.pml checks it.

const (
	// leaseRecoveryPause is how long a claim outlasts its recovery: the delay after one that has
	// failed, and how long other clients leave the node to a client that has crashed.
	leaseRecoveryPause = 2 * time.Second
	// unfinishedClaim is the claim of a recovery that Close has stopped, see claim.lua.
	unfinishedClaim = "1 0"
)

// withClaim runs the recovery of node i for at most limit, unless another client has the claim.
// following is how long this client has known of the quarantine.
func (l *Locker) withClaim(i int, limit, following time.Duration, run func(context.Context) error) error {
	client := l.voters[i].Client()
	claim := CompanionKey(l.cfg.prefix, FenceCompanion, l.marker)
	longLived := following > l.cfg.brief
	reply, err := l.voters[i].eval(claimScript, claim, leaseRecoveryPause.Milliseconds(), longLived)
	if reply != "1" {
		return cmp.Or(err, errLeaseRecovery)
	}

	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	result := make(chan error)
	l.background.Go(func() { result <- run(ctx) })

	renew := time.NewTicker(leaseRecoveryPause / 2)
	defer renew.Stop()
	closing := l.closing
	var stop <-chan time.Time
	for { // errors of the claim are ignored: a second recovery only costs time
		select {
		case <-renew.C:
			client.PExpire(ctx, claim, leaseRecoveryPause)
		case <-closing:
			closing = nil
			stop = time.After(l.cfg.brief)
			if l.leavesLocks {
				stop = time.After(l.slowest()) // the wait uses up the TTL of a lock that is handed on
			}
		case <-stop:
			client.Set(ctx, claim, unfinishedClaim, leaseRecoveryPause)
			cancel()
			return <-result
		case err := <-result:
			if mayRepeatAtOnce(err) {
				client.Del(ctx, claim)
			}
			return err
		}
	}
}

// mayRepeatAtOnce reports whether a recovery has failed for a reason that the next need not meet:
// a witness has restarted, or SCAN was rejected, which another client's user may be permitted.
func mayRepeatAtOnce(failure error) bool {
	if o, ok := errors.AsType[*Obstacle](failure); ok {
		return len(o.Keys) == 0
	}
	return !errors.Is(failure, errLeaseRecovery) && node.Classify(failure) == node.Unreachable
}
