package lockcore

import (
	"hash/crc32"
	"math/rand/v2"
	"time"
)

// Clients of other kinds do not queue: they ask now and then whether the lock's
// key is free, and it hardly ever is while each release hands the lock on. So some
// releases leave the lock free for a moment, see script/gap.lua.

// gap says whether a release is to leave the lock free for a moment, on all nodes
// or on none: a client of another kind, too, needs a quorum of them at once.
type gap int64

// The numbers are those of release.lua.
const (
	noGap    gap = 0
	dueGap   gap = 1 // since clients of other kinds are about
	trialGap gap = 2 // to find out whether there are any, if a dlock client waits
)

const (
	// One in gapShare releases leaves a gap while clients of other kinds are present. Such a client
	// gets the lock in each gap if it polls often enough.
	gapShare = 4
	// A lock that always has waiters gets a trial gap once per lastTrialPeriod. A Locker that has only recently met
	// contention leaves one more often, starting at once per firstTrialPeriod: a fleet that migrates from another
	// library has clients of both kinds from the beginning.
	firstTrialPeriod = 80 * time.Millisecond
	lastTrialPeriod  = firstTrialPeriod << 5 // 2.56 s
)

// gap decides on the gap behind this lock.
//
// A client of another kind that has not had the lock yet leaves no trace. The client that
// holds the lock at certain instants, the same for all clients by their wall clocks,
// leaves a gap for one: so there is one in each period, however many clients take
// turns, and they need not coordinate.
func (k *Lock) gap() gap {
	if k.attempt.shared && rand.N(gapShare) == 0 {
		return dueGap
	}
	if !k.attempt.contended {
		return noGap
	}

	now := k.cfg.now()
	since := k.locker.contended.Load()
	if since == nil {
		k.locker.contended.CompareAndSwap(nil, &now)
		return noGap
	}

	age := elapsed(*since, now)
	period := firstTrialPeriod
	for period < lastTrialPeriod && 2*period <= age {
		period *= 2
	}
	// Not all resources have theirs at the same moment.
	phase := int64(crc32.ChecksumIEEE([]byte(k.resource)))
	turn := func(t time.Time) int64 { return (t.UnixNano() + phase) / int64(period) }
	if age >= firstTrialPeriod && turn(now) != turn(k.granted) {
		return trialGap
	}
	return noGap
}

// The first and the longest interval of the checks for the end of a gap. It grows while one
// client keeps the lock that it acquired in the gap. Waiters also poll by themselves.
const (
	gapCheck     = 3 * time.Millisecond
	lastGapCheck = 100 * time.Millisecond
)

// endGap has node i serve the next waiter when a gap is over, or when the clients
// that used the gap leave the lock free, by sending the release of e again. Some of
// them take the lock again as soon as they have released it, so there is no better
// way than to ask often while it changes hands. It goes on while the Locker is closed,
// but not for longer than a gap.
func (l *Locker) endGap(i int, e *entry) {
	answers := make(chan answer, 1)
	holder := ""
	over := time.Now().Add(lastGapCheck)
	for pause := gapCheck; pause <= lastGapCheck; {
		time.Sleep(pause)
		l.voters[i].release(e, 0, 0, noGap, 0, func(a answer) { answers <- a })
		a := <-answers
		gapEnded := a.standing != isOthers && (a.gap == 0 || time.Now().After(over))
		switch _, ours := ParseToken(a.found); {
		case a.err != nil || ours || gapEnded:
			return
		case a.standing != isOthers || a.found != holder:
			pause = gapCheck
		default:
			pause += pause / 2
		}
		holder = a.found
		if a.standing == isOthers && l.isClosed() {
			return
		}
	}
}
