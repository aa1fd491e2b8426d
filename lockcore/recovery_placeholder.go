package lockcore

import "time"

// A recovery may find two possible leases of one lock, and a node can store only one. It then
// stores a placeholder: a token that no client has, which keeps the lock from being granted on
// that node until both leases are over. The node votes on all other locks.
// model/rolling.pml checks these rules.

// DoubtOwner is the owner in the token of a placeholder, which blocks one lock after a restart
// because the nodes cannot tell which of several earlier holders may still have it. The
// placeholder expires with their leases, or when a running holder renews or releases the lock.
const DoubtOwner = "dlock:in-doubt"

// errInDoubt is the reply of a node with a placeholder, which neither confirms nor denies a token.
const errInDoubt = callError("the lock is in doubt since a restart")

var reclaimScript = luaFile("reclaim")

// newPlaceholder is never the same twice, so that a late reclaim cannot replace a newer one.
func newPlaceholder(now time.Time) Token { return newToken(now.UnixMicro(), DoubtOwner) }

func (t Token) isPlaceholder() bool { return t.Owner == DoubtOwner }

func (t Token) mayBeSameLease(other Token) bool {
	bothExist := t != Token{} && other != Token{}
	return t == other || bothExist && (t.isPlaceholder() || other.isPlaceholder())
}

// inDoubt reports whether the node has a placeholder under the lock's key.
func (a answer) inDoubt() bool {
	if a.standing != isOthers {
		return false
	}
	t, _ := ParseToken(a.found)
	return t.isPlaceholder()
}

// renewOn renews the lock on node i. A holder that is still valid after the node has reported a
// placeholder is the only lease that the placeholder can stand for, and takes its place.
// attaching says that no valid lease vouches for the token.
func (k *Lock) renewOn(i int, e *entry, attaching bool, done func(answer)) {
	if k.locker.single != nil {
		k.locker.single.renew(k, e, attaching, done)
		return
	}

	v := k.locker.voters[i]
	v.extend(e, k.Fence(), false, func(a answer) {
		if !a.inDoubt() {
			done(a)
			return
		}
		isValid := !attaching && k.Valid()
		if !isValid {
			done(a)
			return
		}
		k.reclaim(i, a.found, func() { v.extend(e, k.Fence(), false, done) })
	})
}

// mayClear reports whether the reply to a release shows a placeholder that the holder may
// reclaim. Another client may have been granted the lock since the release began. But a node that
// has lost that client's vote is recovered roundLimit later at the earliest.
// ReleaseToken does not know whether its token is valid, so it clears no placeholder.
func (k *Lock) mayClear(a answer) bool {
	if !a.inDoubt() || k.lastValid.IsZero() {
		return false
	}
	return elapsed(k.lastValid, k.cfg.now()) < k.cfg.roundLimit
}

// reclaim replaces a placeholder on node i with the lock's token, and calls then. It ignores the
// reply: the caller's next request shows the result.
func (k *Lock) reclaim(i int, placeholder string, then func()) {
	e := k.attempt.entry
	k.locker.voters[i].pipeliner.send(&call{
		script: reclaimScript, args: []any{2, e.keys[0], e.keys[1], placeholder, e.token, k.Fence()},
		done: func(string, bool, error) { then() },
	})
}
