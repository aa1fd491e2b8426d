package diagnosis

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A holder that was not seen to be alive may still be running. This file decides when it is too early to advise a
// release, and words the warning that comes with one.

// expiresOrRenewsSoon reports whether a minute will either free the lock or show that its holder is running.
// A healthy leader is in this state until dlock has seen its first renewal.
func (c Case) expiresOrRenewsSoon() bool {
	return c.Lock.OnRedis() && c.FreesItself && !c.Holder.RenewedByWaiters
}

// storedExpiresSoon reports whether the user should wait for a key in an unknown format to expire, instead of removing
// it. It is false once clients reset the key's TTL, since the key may then never expire.
func (c explainedLock) storedExpiresSoon() bool {
	stored := c.Run.Stored
	// Polling does not notice when clients reset a collection's TTL, so the key may always seem about to expire. If
	// this run has already lasted a minute, do not advise waiting for another minute.
	const almostAMinute = 50 * time.Second
	hasWaited := c.now.Sub(c.Run.Began) >= almostAMinute
	mayStay := c.isTTLBeingReset() || hasWaited
	if mayStay || stored.picked != "" || c.Class() == Problem {
		return false
	}
	left, expires := stored.expiry.Remaining(c.now)
	return expires && left < time.Minute
}

// mayRenewRarely reports whether the holder may be a leader whose first renewal is still to come. Many leaders renew
// only after half of the TTL.
func (c Case) mayRenewRarely() bool {
	left, expires := c.Lock.Expiry.Remaining(c.at)
	wasNeverRenewed := c.Holder.Renewal == inspect.RenewalUnknown || c.Holder.Renewal == inspect.RenewalAbsent
	mayBeLeader := c.Standing == inspect.Leading || !c.Usual.Known && c.Lock.Stated == nil
	return expires && wasNeverRenewed && mayBeLeader && c.Holder.Quiet < left
}

// waitForEvidence is for a held lock that raises no alarm. If it is too early to offer a release, it returns a step
// that advises watching the lock for a minute instead.
func (c explainedLock) waitForEvidence() (step Step, isTooEarly bool) {
	// Waiting would not help if waiters renew the lock: it never expires, and its measured age may restart with each
	// attempt.
	if !c.Lock.OnRedis() || c.Holder.Alive() || c.Holder.RenewedByWaiters {
		return Step{}, false
	}
	switch {
	case c.expiresOrRenewsSoon():
		step = c.waitAMinute("Within a minute it expires, or a renewal shows that its holder is running.")
	case !c.isOld(c.now) && c.Standing != inspect.Lapsed:
		step = c.waitAMinute("It is too early to tell whether this hold ends or stays.")
	default:
		return Step{}, false
	}
	return step, true
}

// mayBeLeftToExpire reports whether waiting for the TTL is an alternative to a release.
func (c explainedLock) mayBeLeftToExpire() bool { return c.FreesItself && !c.isKeptByWaiters() }

// doubt returns the warnings that precede a release command, such as that the holder may still be working. all is the
// whole text. own omits the general warning about keys that are meant to stay; the live view uses own, since its
// release dialog has that warning.
func (c explainedLock) doubt() (all, own text.Safe) {
	switch {
	case c.hasNormalAge():
		own = words.Join(" ", c.dataWarning(), "Release it only if its holder is known to be dead.")
	case c.mayBeData():
		own = words.Join(" ", c.dataWarning(), onlyIf(c.mayRenewRarely(), "Its holder may be a leader that renews rarely."))
	case c.mayBeLeftToExpire():
		own = "It expires soon unless it is renewed, so release it only if work cannot wait."
	case c.Conclusion == inspect.SeemsAbandoned:
	case c.Usual.Known || c.Lock.Expiry.Never || c.Lock.Stated != nil:
		own = c.doubtAboutHolder()
	default:
		own = c.doubtAboutHolder()
		return own + " Some keys, such as a daily key, are meant to stay, so look at the code.", own
	}
	return own, own
}

func (c Case) doubtAboutHolder() text.Safe {
	if c.mayRenewRarely() {
		return "Its holder may be dead, still working, or a leader that renews rarely."
	}
	return "Its holder may be dead or still working."
}
