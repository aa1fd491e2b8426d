package judge

import (
	"cmp"
	"fmt"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

// This file has the conditions and texts of the findings about a lock's TTL, age, renewals and waiters.

const (
	// manyWaiters is the number of waiters above which they are always reported.
	manyWaiters = 10
	// minWaiterIncreases is how often a smaller number of waiters must have increased to be reported.
	minWaiterIncreases = 3
	// growingFor is how long after the last increase the number of waiters counts as growing.
	growingFor = 10 * time.Second
	// minHoldsToCompare is how many earlier holds are needed to call the current one unusually long.
	minHoldsToCompare = 3
	// minTTLDifferSamples is how many consecutive samples must show that TTLs differ between nodes.
	minTTLDifferSamples = 2
	// minRenewalsForever is how many renewals must have been seen for the finding renewed-forever.
	minRenewalsForever = 10
	// longTTL is the TTL above which milliseconds were probably passed as seconds.
	longTTL = 24 * time.Hour
	// neverExpiresTTL is the TTL above which a library that needs none means "never", as malkusch/lock does.
	// A TTL is read as 100 years at most.
	neverExpiresTTL = 90 * 365 * 24 * time.Hour
	// longIdle is the shortest idle time worth reporting. A shorter one is mostly the time since a waiter
	// or another dlock read the key.
	longIdle = time.Minute
)

// usualHold is the age above which a hold is unusually long for this lock, if enough holds were seen.
func usualHold(l *Lock) (time.Duration, bool) {
	mean, ok := l.Stats.MeanHold()
	if !ok || l.Stats.Holds < minHoldsToCompare {
		return 0, false
	}
	return max(2*l.Stats.Longest, mean+time.Second), true
}

func (c *Case) noTTLByDesign() bool {
	return c.lock.Habits.Endless && c.lock.Has(NoExpiry) && len(c.lock.Owners) > 0
}

func (c *Case) noTTLByDesignAdvice() string {
	return cmp.Or(dialect.LostExpiry(c.lock.Library),
		c.lock.libraryPhrase()+" sets no TTL by design. Check whether the holder is alive; if not, release the lock manually.")
}

const (
	neverExpires          = "The lock has no TTL and never expires."
	youngWithoutTTLAdvice = "That is harmless so far. If the library can set a TTL, set one that is longer than the work."
)

func (c *Case) noExpiryText() string {
	if dialect.KeepsKey(c.lock.Library) {
		return "It has no TTL, so it is held until it is released."
	}
	if idle := c.lock.Idle; idle.Known && idle.Value >= longIdle {
		return fmt.Sprintf("It has no TTL and has been idle for %s: it stays until it is deleted.",
			timetext.Rounded(idle.Value))
	}
	return neverExpires
}

func (c *Case) noExpiryAdvice() string {
	switch {
	case len(c.verdict.Tallies) == 0 && c.anyWrongType():
		return "Find the program that created it, and use that program to remove it."
	case len(c.lock.Owners) == 0:
		return "Find its holder: without the value, dlock cannot identify the holder or release it safely."
	case c.lock.Library == dialect.Dlock:
		return "dlock always sets a TTL, so something removed it: release the lock if its holder is gone."
	default:
		return cmp.Or(dialect.LostExpiry(c.lock.Library),
			"Some libraries set no TTL by design. Check whether the holder is alive; if not, release the lock manually.")
	}
}

func (c *Case) copiesWithoutTTLText() string {
	names := c.copiesWithoutTTL()
	return fmt.Sprintf("The %s on %s %s no TTL, unlike the quorum.",
		plural(len(names), "copy", "copies"), list(names), plural(len(names), "has", "have"))
}

// age is how long the lock has been held, or 0 if that is unknown or it is not held.
func (c *Case) age() time.Duration {
	if !c.held() || c.lock.HeldSince.IsZero() {
		return 0
	}
	return c.untilExpiry(c.lock.Expiry).Sub(c.lock.HeldSince)
}

func (c *Case) heldFor() string {
	// Rounded down, as the age in a lock's row is.
	age := c.age()
	switch {
	case age >= time.Hour:
		age = age.Truncate(time.Minute)
	case age >= time.Second:
		age = age.Truncate(time.Second)
	}
	if c.lock.ageAssumed() {
		return "about " + timetext.Rounded(age) + " (if it has the default TTL)"
	}
	if c.lock.HeldIsMinimum {
		return "at least " + timetext.Rounded(age)
	}
	return timetext.Rounded(age)
}

// left is the remaining TTL, or 0 if there is none or it is unknown.
func (c *Case) left() time.Duration {
	left, _ := c.lock.Expiry.Remaining(c.now)
	return left
}

func (c *Case) heldLong() bool {
	usual, ok := usualHold(c.lock)
	isGuessed := c.lock.Stated == nil && !c.stuck.Overdue && !c.stuck.MayBeTerm
	return ok && c.age() > usual && isGuessed
}

func (c *Case) heldLongText() string {
	s := c.lock.Stats
	mean, _ := s.MeanHold()
	return fmt.Sprintf("Held for %s; the previous %d acquisitions lasted %s on average and %s at most.",
		c.heldFor(), s.Holds, timetext.Rounded(mean), timetext.Bound(s.Longest))
}

func (c *Case) renewedForever() bool {
	l := c.lock
	if l.Renewals < minRenewalsForever || l.FullTTL <= 0 || l.Stated != nil {
		return false
	}
	return c.age() >= time.Minute && c.age() > 10*l.FullTTL
}

func (c *Case) renewedForeverText() string {
	every := ""
	if p := c.lock.RenewalPeriod; p > 0 {
		every = ", about every " + timetext.Rounded(p)
	}
	return fmt.Sprintf("Renewed %d times while dlock was watching%s, and held for %s. "+
		"The renewals may come from its holder, from a watchdog that outlived the work, or from a waiter that resets the TTL.",
		c.lock.Renewals, every, c.heldFor())
}

// renews is the observed renewal period, or else the library's.
func (l *Lock) renews() time.Duration { return cmp.Or(l.RenewalPeriod, l.Habits.Renews) }

// renewalStopped reports whether the holder has missed a renewal whose period was measured, or is its library's.
func (c *Case) renewalStopped() bool { return c.lock.renews() > 0 && c.stuck.Holder.Missed() }

// renewedRegularly excludes a value such as 1, for which each new TTL may have been a new hold.
func (c *Case) renewedRegularly() bool {
	token := c.track.tracked.token
	return c.lock.RenewalPeriod != 0 && c.track.lastRead.ValueKind(token) != dialect.ConstantValue
}

func (c *Case) renewalStoppedText() string {
	l := c.lock
	h := c.stuck.Holder
	if l.lapsed {
		return c.lapsedText()
	}
	if h.Assumed {
		return c.defaultRenewalText()
	}
	how := fmt.Sprintf("%s renews a lock every %s while its holder is alive",
		l.libraryPhrase(), timetext.Rounded(h.Period))
	if l.RenewalPeriod != 0 {
		how = "it used to be renewed every " + timetext.Rounded(h.Period)
	}
	fixed := "acquired it with a fixed TTL, or "
	if c.stuck.Stalled {
		fixed = ""
	}
	return fmt.Sprintf("Not renewed for %s, though %s: its holder %sis dead or stalled.",
		timetext.Rounded(h.Quiet), how, fixed)
}

func (c *Case) expiresAtAdvice() string {
	return "Unless renewed, it expires at " + clock(c.now.Add(c.left()), c.now) + "."
}

func (c *Case) ttlsDifferText() string {
	earliest, latest := expiryRange(c.lock)
	return fmt.Sprintf("Its TTLs differ by up to %s between nodes, more than clock drift explains: it was acquired or renewed later on some nodes.",
		timetext.Bound(latest.Sub(earliest)))
}

func (c *Case) wrongUnit() bool {
	h := &c.lock.Habits
	meansNever := h.Endless && c.left() > neverExpiresTTL
	longByDesign := h.Lingers || h.Enqueued || meansNever
	isLong := c.left() > longTTL && c.lock.State != Unknown
	return isLong && !longByDesign && !c.usuallyExpires()
}

func (c *Case) wrongUnitText() string {
	return fmt.Sprintf("Its TTL is %s, which is long for a lock: a value in milliseconds may have been passed as seconds.",
		timetext.Rounded(c.left()))
}

func (c *Case) hasManyWaiters() bool {
	n := c.lock.Waiters.Value
	return n > manyWaiters || n >= minWaiterIncreases && c.track.contention().increases >= minWaiterIncreases
}

func (c *Case) growing() bool {
	cont := c.track.contention()
	return cont.increases >= minWaiterIncreases && !cont.stable
}

func (c *Case) waitersText() string {
	who := "clients"
	if c.lock.WaitersAreProcesses {
		who = "processes"
	}
	return fmt.Sprintf("%d %s are waiting for it.", c.lock.Waiters.Value, who)
}

func (c *Case) waitingText() string {
	l := c.lock
	n := l.Waiters.Value
	who := plural(n, "client is waiting", "clients are waiting")
	if l.WaitersAreProcesses {
		who = plural(n, "process is waiting", "processes are waiting")
	}
	text := fmt.Sprintf("%d %s for %s", n, who, clip(l.Resource))
	if since := l.WaitingSince(); !since.IsZero() && since.Before(c.now) {
		text += plural(n, ", wait time ", ", longest wait ") + timetext.Rounded(c.now.Sub(since))
	}
	return text + "."
}

// copiesWithoutTTL lists the nodes whose copy has no TTL although the holder's quorum has one.
func (c *Case) copiesWithoutTTL() []string {
	var names []string
	if c.lock.State != Held || c.lock.Has(NoExpiry) || c.lock.Expiry.Never {
		return nil
	}
	for n, one := range c.lock.Copies {
		if one.Answer != AnswerHeld || !one.Expiry.Never {
			continue
		}
		if end, ok := c.ballots[n].expiryOf(one.Token); !ok || end.Never {
			names = append(names, one.Node)
		}
	}
	return names
}

func (c *Case) stuckText() string {
	l := c.lock
	text := fmt.Sprintf("Held for %s, longer than %s", c.heldFor(), timetext.Rounded(c.StuckAfter))
	switch {
	case l.Habits.Session:
	case l.Renewals > 0:
		text += fmt.Sprintf("; %d %s seen, the last %s",
			l.Renewals, plural(l.Renewals, "renewal", "renewals"), humanAgo(c.now.Sub(l.LastRenewal)))
	case l.Sign(c.now) == SignUnrenewed:
		text += "; not renewed for at least " + timetext.Rounded(l.timeWithoutRenewal(c.now))
	case c.left() > 0 && c.age()-l.timeWithoutRenewal(c.now) > c.left()+evidence.IdleGrain:
		text += fmt.Sprintf(". With %s left, the lock was either renewed or acquired with a TTL of %s or more",
			timetext.Rounded(c.left()), timetext.Rounded(c.age()+c.left()))
	}
	return text + "."
}

func (c *Case) stuckAdvice() string {
	const ask = "Check the holder before releasing the lock"
	switch sign := c.lock.Sign(c.now); {
	case sign == SignStopped:
		return ask + ": its renewals have stopped, but a holder that is only paused may resume its work."
	case c.lock.Renewals > 0:
		return ask + ": it is still renewing, and may not detect the release until its next renewal."
	case sign == SignEndless:
		return ask + ": with no TTL there are no renewals to show whether it is alive."
	case sign == SignUnrenewed:
		return ask + ": it is dead, or never renews and may still be running."
	}
	return ask + ". To check for renewals, run dlock watch KEY --renewals."
}
