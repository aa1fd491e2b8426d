package inspect

import (
	"cmp"
	"fmt"
	"time"

	"dlock/inspect/dialect"
)

const (
	// crowd is from how many waiters on they are remarked upon in any case.
	crowd = 10
	// gatheringLeast is how often their number must have grown before a
	// smaller number is.
	gatheringLeast = 3
	// holdsLeast is how many holds make a history that one can be compared
	// with.
	holdsLeast = 3
	// apartLeast is how many samples in a row must have shown ends far apart.
	apartLeast = 2
	// foreverLeast is how many renewals must have been seen of a lock that seems
	// to be renewed for ever.
	foreverLeast = 10
	// longLife is the remaining life beyond which a lock's expiry looks as if
	// it had been given in a wrong unit.
	longLife = 24 * time.Hour
)

// partsUsual is how many keys a lock of several keys has by default in the
// libraries that have such.
const partsUsual = 3

// usualHold is how long the lock may be held before it is longer than it used to
// be, as far as that is known.
func usualHold(l *Lock) (time.Duration, bool) {
	mean, ok := l.Stats.MeanHold()
	if !ok || l.Stats.Holds < holdsLeast {
		return 0, false
	}
	return max(2*l.Stats.Longest, mean+time.Second), true
}

// remarks calls yield with the moments from which on time alone may add a remark to
// a held lock: held-long, renewed-forever and renewal-stopped.
func (c *Case) remarks(yield func(time.Time)) {
	l := c.lock
	after := func(at time.Time) { yield(at.Add(1)) }
	if since := l.HeldSince; !since.IsZero() {
		if usual, ok := usualHold(l); ok {
			after(since.Add(usual))
		}
		if l.Renewals >= foreverLeast && l.FullTTL > 0 {
			after(since.Add(max(time.Minute, 10*l.FullTTL)))
		}
	}
	period := l.renews()
	if period <= 0 || l.Expiry.At.IsZero() {
		return
	}
	late := lateAfter(period)
	yield(l.Expiry.At.Add(late - l.FullTTL - time.Second))
	if !l.LastRenewal.IsZero() {
		after(l.LastRenewal.Add(late))
		return
	}
	after(c.track.firstSeen.time().Add(late))
	if l.Idle.Known {
		after(c.now.Add(late + idleGrain - l.Idle.Value))
	}
}

// lateAfter is how long after a renewal the next one is late. A second is how exact
// a sample tells when it was renewed.
func lateAfter(period time.Duration) time.Duration { return period + period/2 + time.Second }

// ends returns the earliest and the latest end of the first owner's copies on
// nodes that answer; copies without expiry do not count.
func ends(l *Lock) (earliest, latest time.Time) {
	for i := range l.Copies {
		c := &l.Copies[i]
		if c.Answer != AnswerHeld || c.Expiry.At.IsZero() {
			continue
		}
		if at := c.Expiry.At; earliest.IsZero() || at.Before(earliest) {
			earliest = at
		}
		if at := c.Expiry.At; at.After(latest) {
			latest = at
		}
	}
	return earliest, latest
}

// farApart reports whether the copies of the first owner end further apart than
// clocks may drift and samples are exact.
func farApart(l *Lock) bool {
	if l.State != Held || l.Shared {
		return false
	}
	earliest, latest := ends(l)
	rtt := time.Duration(0)
	for i := range l.Copies {
		c := &l.Copies[i]
		rtt = max(rtt, c.RTT)
	}
	return latest.Sub(earliest) > drift(l.FullTTL)+rtt+clockSlack+renewalStep
}

// gather takes in what this sample adds to the evidence about a lock.
func (c *Case) gather() {
	tr := c.track
	tr.far = farApart(c.lock)
	switch {
	case tr.far && c.news:
		tr.apart = min(tr.apart+1, apartLeast)
	case !tr.far:
		tr.apart = 0
	}
	cont := tr.contention()
	if n := c.lock.Waiters; n.Known {
		switch {
		case n.Value > cont.waiting:
			cont.gathering++
		case n.Value < cont.waiting:
			cont.gathering = 0
		}
		cont.waiting = n.Value
		tr.contend(cont)
	}
}

func (c *Case) endlessByHabit() bool {
	return c.lock.Habits.Endless && c.lock.Has(NoExpiry) && len(c.lock.Owners) > 0
}

func (c *Case) noExpiryText() string {
	if idle := c.lock.Idle; idle.Known && idle.Value >= idleGrain {
		return fmt.Sprintf("It has no expiry and nobody has used it for %s: it stays until somebody deletes it.", human(idle.Value))
	}
	return "It has no expiry: it stays until somebody deletes it."
}

func (c *Case) noExpiryAdvice() string {
	switch {
	case len(c.verdict.Tallies) == 0 && c.anyWrongType():
		return "Find out which program it belongs to, and remove it with that."
	case len(c.lock.Owners) == 0:
		return "Find out whose it is: without its value dlock cannot tell, and cannot release it safely."
	case c.lock.Library == dialect.Dlock:
		return "dlock always sets an expiry, so something removed it: release the lock if its holder is gone."
	default:
		return "Some libraries lock without expiry on purpose: find out whether its holder is alive, and release it if not, since nothing else will."
	}
}

func (c *Case) copiesWithoutText() string {
	names := c.copiesWithout()
	return fmt.Sprintf("The %s on %s %s no expiry, while the quorum has one.", plural(len(names), "copy", "copies"), list(names), plural(len(names), "has", "have"))
}

// age is for how long the lock has been held, 0 if that is not known or nobody holds it.
func (c *Case) age() time.Duration {
	if !c.held() || c.lock.HeldSince.IsZero() {
		return 0
	}
	return c.now.Sub(c.lock.HeldSince)
}

func (c *Case) heldFor() string {
	if c.lock.HeldIsMinimum {
		return "at least " + human(c.age())
	}
	return human(c.age())
}

// left is how long the lock still lives, 0 if it has no known end.
func (c *Case) left() time.Duration {
	left, _ := c.lock.Expiry.Remaining(c.now)
	return left
}

func (c *Case) heldLong() bool {
	usual, ok := usualHold(c.lock)
	return ok && c.age() > usual
}

func (c *Case) heldLongText() string {
	s := c.lock.Stats
	mean, _ := s.MeanHold()
	return fmt.Sprintf("Held for %s; the %d holds seen before took %s on average and %s at most.", c.heldFor(), s.Holds, human(mean), human(s.Longest))
}

func (c *Case) renewedForever() bool {
	l := c.lock
	return l.Renewals >= foreverLeast && l.FullTTL > 0 && c.age() >= time.Minute && c.age() > 10*l.FullTTL
}

func (c *Case) renewedForeverText() string {
	every := ""
	if p := c.lock.RenewalPeriod; p > 0 {
		every = ", about every " + human(p)
	}
	return fmt.Sprintf("It was renewed %d times while we looked%s, and is held for %s: its client is alive, or a watchdog goes on for work that is over.", c.lock.Renewals, every, c.heldFor())
}

// renews is how often the lock was seen to be renewed, or else how often its library renews.
func (l *Lock) renews() time.Duration { return cmp.Or(l.RenewalPeriod, l.Habits.Renews) }

// unrenewed is for how long the lock was not renewed at least.
func (c *Case) unrenewed() (quiet time.Duration) {
	if last := c.lock.LastRenewal; !last.IsZero() {
		return c.now.Sub(last)
	}
	if first := c.track.firstSeen; first != 0 {
		quiet = c.now.Sub(first.time())
	}
	return max(quiet, c.lock.Idle.Value-idleGrain)
}

// renewalStopped reports whether a renewal that was to be expected is long overdue.
func (c *Case) renewalStopped() bool {
	l := c.lock
	late := lateAfter(l.renews())
	return l.renews() > 0 && c.held() && !l.Expiry.At.IsZero() && c.unrenewed() > late &&
		(c.track.samples <= 1 || c.left() <= l.FullTTL-late+time.Second)
}

func (c *Case) renewalStoppedText() string {
	how := fmt.Sprintf("%s renews a lock every %s while its holder lives", c.lock.Library, human(c.lock.renews()))
	if p := c.lock.RenewalPeriod; p != 0 {
		how = "it was renewed every " + human(p) + " before"
	}
	return fmt.Sprintf("Not renewed for %s, though %s: its holder took it for a fixed time, or is dead or stands still.", human(c.unrenewed()), how)
}

func (c *Case) freeIn() string { return "If nothing renews it, it is free in " + human(c.left()) + "." }

func (c *Case) apartText() string {
	earliest, latest := ends(c.lock)
	return fmt.Sprintf("Its copies end up to %s apart, which is more than clocks drift: some nodes were taken or renewed later than others.", human(latest.Sub(earliest)))
}

func (c *Case) wrongUnit() bool {
	h := &c.lock.Habits
	return c.left() > longLife && c.lock.State != Unknown && !h.Lingers && !h.Enqueued && !h.Endless
}

func (c *Case) wrongUnitText() string {
	return fmt.Sprintf("It expires only in %s, which is long for a lock: a time to live in milliseconds may have been given as seconds.", human(c.left()))
}

func (c *Case) crowded() bool {
	n := c.lock.Waiters.Value
	return n > crowd || n >= gatheringLeast && c.track.contention().gathering >= gatheringLeast
}

func (c *Case) waitersText() string {
	who, growing := "waiters", ""
	if c.lock.WaitersAreProcesses {
		who = "processes"
	}
	if c.track.contention().gathering >= gatheringLeast {
		growing = ", and their number keeps growing"
	}
	return fmt.Sprintf("%d %s wait for it%s.", c.lock.Waiters.Value, who, growing)
}
