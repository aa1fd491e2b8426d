package lockcore

import (
	"errors"
	"time"
)

// ErrDetached is the cause of a lock's context after [Lock.Detach].
var ErrDetached = errors.New("lock detached")

// Detach ends this handle without a release or a loss, so that another process can go on with [Locker.Attach].
// The renewals stop, the lock's context ends with [ErrDetached], and a later Release does nothing.
// Stop the work first, and then pass on Token and Fence. The receiver must attach within [Lock.Remaining];
// call Extend before Detach to give it a whole TTL. If none does, the lock expires, whatever WithMinHold says.
//
// Detach sends nothing, but waits for a renewal that is in progress. If the lock has already been lost or
// released, it returns that *LostError or ErrReleased, and changes nothing.
func (k *Lock) Detach() error {
	k.endIfExpired(k.cfg.now())
	k.ending.end(ErrDetached)
	if err := k.Err(); err != ErrDetached {
		return err
	}
	k.uncountLease()
	k.locker.schedule.clear(&k.alarm)
	resume := k.excludeRenewals()
	resume()

	// A late handover to a token without a handler is answered with a release.
	time.AfterFunc(k.attempt.tombstone(), func() { k.locker.handovers.unregisterOwn(k.attempt) })
	return nil
}
