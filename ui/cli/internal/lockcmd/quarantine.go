package lockcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dlock/lockcore"
	"dlock/ui/text"
	"dlock/ui/words"
)

// acquire is Acquire, but outlasts a single server's quarantine even if --wait is shorter, as it does without --wait.
func (l *Locker) acquire(ctx context.Context, resource string, wait time.Duration, opts ...lockcore.Option) (*lockcore.Lock, error) {
	k, err := l.Acquire(ctx, resource, opts...)
	few, ok := errors.AsType[*lockcore.NoQuorumError](err)
	isQuarantined := ok && few.Of == 1 && onlyQuarantine(few)
	if wait == 0 || !isQuarantined || ctx.Err() != nil {
		return k, err
	}
	return l.Acquire(ctx, resource, append(opts, lockcore.WithoutWait())...)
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
	return fmt.Sprintf("%s %s in quarantine%s", words.Listed(quarantined), cause, end)
}
