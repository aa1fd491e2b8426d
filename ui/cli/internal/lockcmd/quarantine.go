package lockcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dlock/lockcore"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// acquire is Acquire, but outlasts a single server's quarantine even if --wait is shorter, as it does without --wait.
// A lock that has kept its holder through the restart is reported as held, so that -E applies.
func (l *Locker) acquire(ctx context.Context, resource string, wait time.Duration, opts ...lockcore.Option) (*lockcore.Lock, error) {
	k, err := l.Acquire(ctx, resource, opts...)
	if wait > 0 && singleQuarantine(err) != nil && ctx.Err() == nil {
		k, err = l.Acquire(ctx, resource, append(opts, lockcore.WithoutWait())...)
	}
	q := singleQuarantine(err)
	if q == nil {
		return k, err
	}

	h := confirmHolder(ctx, q.Left, func() (lockcore.Holding, error) { return l.Holder(ctx, resource) })
	if !h.Held {
		return nil, err
	}
	return nil, &lockcore.NotAcquiredError{
		Resource: resource, Holder: h.Value, Owner: h.Owner, Remaining: h.Remaining, Type: h.Type, Need: 1, Of: 1,
	}
}

// singleQuarantine returns the quarantine of the only server if that is the cause of err, and otherwise nil.
func singleQuarantine(err error) *lockcore.QuarantineError {
	few, ok := errors.AsType[*lockcore.NoQuorumError](err)
	if !ok || few.Of != 1 || len(few.Nodes) != 1 {
		return nil
	}
	q, _ := errors.AsType[*lockcore.QuarantineError](few.Nodes[0].Err)
	return q
}

// holderPoll is how often confirmHolder reads the lock.
const holderPoll = 250 * time.Millisecond

// confirmHolder follows the key that a quarantined server shows, since a snapshot may have brought back a released
// lock. The key has a holder if it is renewed or released, or if it outlasts what is left of the quarantine.
// The result is not held if the key only expires, or cannot be read.
func confirmHolder(ctx context.Context, left time.Duration, read func() (lockcore.Holding, error)) lockcore.Holding {
	began := time.Now()
	var last lockcore.Holding
	var lastAsked time.Time
	for {
		asked := time.Now()
		h, err := read()
		if !h.Held {
			isGone := err == nil || singleQuarantine(err) != nil
			hadTimeLeft := last.Remaining > time.Since(lastAsked)+holderPoll
			if isGone && hadTimeLeft {
				return last
			}
			return lockcore.Holding{}
		}

		isRenewed := last.Held && h.Remaining > last.Remaining
		if isRenewed || asked.Sub(began) >= left {
			return h
		}

		last = h
		lastAsked = asked
		select {
		case <-time.After(holderPoll):
		case <-ctx.Done():
			return lockcore.Holding{}
		}
	}
}

// onlyQuarantine reports whether every node that did not vote is in quarantine.
func onlyQuarantine(few *lockcore.NoQuorumError) bool {
	return len(few.Nodes) > 0 && few.Answered()-few.Reached == len(few.Nodes)
}

// quarantine describes all quarantined nodes in one sentence. It adds what the user can do to end the quarantine.
func (l *Locker) quarantine(few *lockcore.NoQuorumError) string {
	var quarantined, failed []string
	var longest time.Duration
	var obstacle *lockcore.Obstacle
	isTimed := true
	for _, n := range few.Nodes {
		q, ok := errors.AsType[*lockcore.QuarantineError](n.Err)
		if !ok {
			failed = append(failed, n.Node)
			continue
		}
		quarantined = append(quarantined, n.Node)
		longest = max(longest, q.Left)
		isTimed = isTimed && q.Left > 0
		if obstacle == nil {
			obstacle = q.Obstacle
		}
	}

	var end text.Safe
	switch {
	case few.LacksWitnesses(): // a countdown would suggest that waiting is enough
		end = " until more nodes reply; restore " + words.Listed(failed)
	case isTimed:
		end = " for up to " + text.Clean(max(time.Second, longest.Round(time.Second)).String())
		if obstacle == nil && longest > time.Minute { // a client's recovery of long leases takes seconds
			end += ", usually much less"
		}
	}
	if obstacle != nil {
		end += "; that cannot be shortened: " + text.CleanMax(l.secrets.Redact(obstacle.Error()), 500)
	}
	cause := words.Verb(len(quarantined), "restarted or was found empty, and is", "restarted or were found empty, and are")
	if few.Of == 1 {
		cause = "restarted or failed over, may have lost locks, and is"
	}
	q := singleQuarantine(few)
	if q != nil && q.JustStarted {
		cause = "has a primary that has just started, may have lost locks, and is"
	}
	return fmt.Sprintf("%s %s in quarantine%s", words.Listed(quarantined), cause, end)
}
