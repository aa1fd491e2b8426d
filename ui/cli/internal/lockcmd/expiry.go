package lockcmd

import (
	"errors"
	"fmt"
	"time"

	"dlock/lockcore"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/procgroup"
	"dlock/ui/internal/text"
)

// A command must be gone before another client can be granted its lock. So when renewals keep
// failing, its grace period lies before the end of the lock's validity.

// killMargin is how long before the end of the validity SIGKILL is sent: on a busy machine,
// timers fire late and listing the command's descendants takes long.
func killMargin(ttl time.Duration) time.Duration { return min(ttl/20, time.Second) }

// graceBeforeExpiry is how long before that SIGKILL the command gets SIGTERM. It is less than
// grace if that would stop the command in the first two thirds of the TTL, or before a renewal
// that has timed out could be repeated.
func graceBeforeExpiry(grace, ttl, timeout time.Duration) time.Duration {
	const repeat = 250 * time.Millisecond // the watchdog's pause, a new connection and a reply
	if !procgroup.Supported {
		return 0
	}
	validity := ttl - time.Duration(float64(ttl)*lockcore.DefaultDrift) - lockcore.DriftFloor
	earliest := max(ttl/3*2, ttl/3+min(timeout, ttl/2)+repeat)
	return max(0, min(grace, validity-killMargin(ttl)-earliest))
}

// observer records why renewals fail.
func (r *run) observer() lockcore.Observer {
	return lockcore.Observer{Renewed: func(_ string, _ time.Duration, err error) {
		few, _ := errors.AsType[*lockcore.NoQuorumError](err)
		r.unrenewed.Store(few)
	}}
}

// expiring is the failure of a lock whose validity is about to end.
func (r *run) expiring() failure {
	sentence := fmt.Sprintf("the lock on %s is about to be lost: it could not be renewed",
		text.Argument(r.options.resource))
	if few := r.unrenewed.Load(); few != nil && len(few.Nodes) > 0 {
		sentence += ": " + r.locker.reasons(few.Nodes) + r.locker.aclHint(few)
	}
	return failure{code: exit.NotThere, outcome: outcomeLost, sentence: sentence}
}
