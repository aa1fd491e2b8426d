package judge

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// This file decides when an alarm weakens or ends. An alarm rests on two kinds of evidence:
//
//   - Each poll reads the hold itself. Its release, its expiry or a renewal takes effect at once.
//   - Waiters come and go, and a sample may miss them. So once an alarm is raised, that evidence counts until
//     it has been missing for [keepFor], as with keep_firing_for in Prometheus.
//
// A measure that hovers around its limit would still end the alarm again and again. So less is needed to keep an alarm
// than to raise it; see [holds.Contention.SustainsConvoy], [holds.Running.Alarmed] and [leak.isLargeEnough].
//
// Nothing here raises an alarm, or applies to the states of a lock's copies, such as split or degraded.

// keepFor must be well below the longest time between two of dlock's own reads of a value, which reset the idle time.
const keepFor = 20 * time.Second

// sighting says whether evidence that comes and goes still counts.
type sighting struct {
	shown bool      // by the latest sample
	until time.Time // when it was last shown or first missing; zero if it does not count
}

// next takes a sample of a time. A lock is classified only when it changes, so the time without the evidence begins
// with the first sample that lacks it.
func (s sighting) next(shown bool, at time.Time) sighting {
	switch {
	case shown, s.shown:
		return sighting{shown, at}
	case at.Sub(s.until) < keepFor:
		return s
	}
	return sighting{}
}

func (s sighting) counts() bool { return !s.until.IsZero() }

// isKept reports whether the evidence counts although the latest sample lacks it.
func (s sighting) isKept() bool { return s.counts() && !s.shown }

// alarmEvidence is the evidence about waiters that counts for a lock's alarm.
type alarmEvidence struct {
	// alarmed says that the present hold had an alarm of its own at the last step.
	alarmed bool
	// polled says that the hold has likely waiters, and waiters that it has known ones.
	polled  bool
	waiters sighting
	wait    holderWait
	// A convoy belongs to the lock, and not to one hold. queue is its latest measurement.
	convoy sighting
	queue  holds.Contention
	// unblockedAt is when a stuck hold has ended, for as long as its queue may be draining.
	unblockedAt time.Time
}

// holderWait is the wait of a lock's holder for another lock.
type holderWait struct {
	sighting
	key        string // "" for none
	hold       holdID // of that lock, if it has an alarm
	deadlocked bool
}

// outlastsHold reports whether the evidence is needed although no hold is stuck.
func (e *alarmEvidence) outlastsHold() bool { return e.convoy.counts() || !e.unblockedAt.IsZero() }

// weighEvidence adds this step's evidence to that of the lock's alarm. It needs the lock's waiters and idle time.
func (c *Case) weighEvidence() {
	var before alarm
	a := c.alarms[c.id.Key]
	if a != nil {
		before = *a
	}
	wasStuck := before.isOfHold()
	isSameHold := before.hold == c.holdID() && c.lock.State != Expired

	e := &c.stuck.evidence
	e.alarmed = wasStuck && isSameHold
	var ofHold alarmEvidence
	if e.alarmed {
		ofHold = before.evidence
	}
	e.polled = ofHold.polled && c.lock.Idle.Value < keepFor
	e.waiters = ofHold.waiters.next(c.hasKnownWaiters(), c.now)
	e.wait = c.nextHolderWait(ofHold.wait)

	if wasStuck && !isSameHold {
		e.unblockedAt = c.now
	} else if c.now.Sub(before.evidence.unblockedAt) < keepFor {
		e.unblockedAt = before.evidence.unblockedAt
	}
	if e.unblockedAt.IsZero() { // otherwise the long waits are those for the stuck hold
		e.convoy, e.queue = c.nextConvoy(&before.evidence)
	}
}

// hasKnownWaiters goes by the lock's own queue, or else by a trace of the present hold.
func (c *Case) hasKnownWaiters() bool {
	l := c.lock
	if l.Waiters.Known {
		return l.Waiters.Value > 0
	}
	waits := c.stuck.waits
	return l.Refused > 0 && waits.Waiters > 0 && waits.Current(c.now)
}

func (c *Case) nextHolderWait(before holderWait) holderWait {
	waits := c.stuck.waits
	latest := c.tracedHolderWait(waits)
	isWeaker := waits.WaitsFor == "" || waits.WaitsFor == before.key && before.deadlocked && !waits.Deadlocked
	awaited := c.alarms[before.key]
	isStillHeld := awaited != nil && awaited.hold == before.hold && awaited.isOfHold()
	if !isWeaker || !isStillHeld {
		return latest
	}
	before.sighting = before.next(false, c.now)
	if !before.counts() {
		return latest
	}
	return before
}

func (t *History) tracedHolderWait(waits holds.Contention) holderWait {
	if waits.WaitsFor == "" {
		return holderWait{}
	}
	w := holderWait{sighting: sighting{true, t.now}, key: waits.WaitsFor, deadlocked: waits.Deadlocked}
	awaited := t.alarms[w.key]
	if awaited != nil {
		w.hold = awaited.hold
	}
	return w
}

// nextConvoy returns whether the lock has a convoy, and the latest measurement that has shown it.
func (c *Case) nextConvoy(before *alarmEvidence) (sighting, holds.Contention) {
	waits := c.stuck.waits
	sampledAt := c.now // a lock without waiters has no measurement
	if waits.Current(c.now) {
		sampledAt = waits.At // the pause between two samples of a busy server is no evidence
	} else if !waits.At.IsZero() { // the trace has ended
		return sighting{}, holds.Contention{}
	}

	if waits.Convoy() || before.convoy.counts() && waits.SustainsConvoy() {
		return before.convoy.next(true, sampledAt), waits
	}
	hasStopped := c.held() && !c.lock.HeldSince.IsZero() && before.queue.IsStoppedBy(c.now.Sub(c.lock.HeldSince))
	if hasStopped {
		return sighting{}, holds.Contention{}
	}
	return before.convoy.next(false, sampledAt), before.queue
}

// isLargeEnough reports whether the overdue locks are reported as a leak. Its oldest expire while others are added.
func (k *leak) isLargeEnough() bool {
	isRaised := k.first != ""
	return k.size >= holds.MinLeak || isRaised && 2*k.size > holds.MinLeak
}

// hadWaiters reports whether the present hold has an alarm for which known waiters count.
func (e *alarmEvidence) hadWaiters() bool { return e.alarmed && e.waiters.counts() }

// keepWaiters adds a finding for the known waiters that count, if the lock has none now. The status follows
// from it, so that a recording keeps the alarm too.
func (c *Case) keepWaiters() {
	l := c.lock
	e := &c.stuck.evidence
	if !e.hadWaiters() || l.Waiters.Value > 0 || !c.held() {
		return
	}
	f := Finding{
		ID:       evidence.FindingWaiting,
		Severity: Low,
		Text:     fmt.Sprintf("Clients were seen waiting for %s until %s.", clip(l.Resource), clock(e.waiters.until, c.now)),
		Advice:   seeProgress,
	}
	if !l.OnRedis() {
		f.Advice = stopHolder
	}
	if l.hasStoreFault() { // the holder may be a victim itself
		f.Advice = l.Findings[0].Advice
	}
	if l.blocksAnyWaiter() && !l.Renewing() {
		f.ID = evidence.FindingBlocking
		f.Severity = High
	} else if !l.OnRedis() {
		return
	}
	l.Findings = append(l.Findings, f)
	slices.SortStableFunc(l.Findings, bySeverity)
	l.raiseBlocking()
}

// isKeptWaiters reports whether a finding is that of [Case.keepWaiters]. Other stores also use "waiting" for a
// holder that waits.
func (l *Lock) isKeptWaiters(f Finding) bool {
	isAboutWaiters := f.ID == evidence.FindingBlocking || f.ID == evidence.FindingWaiting && l.OnRedis()
	return isAboutWaiters && l.Waiters.Value <= 0
}

func (l *Lock) hasKeptWaiters() bool { return slices.ContainsFunc(l.Findings, l.isKeptWaiters) }

// alarmTimes yields the times at which the lock's alarm may change without a new sample.
func (c *Case) alarmTimes(yield func(time.Time)) {
	e := &c.stuck.evidence
	if e.waiters.isKept() {
		yield(e.waiters.until.Add(keepFor))
	}
	if e.wait.isKept() { // the hold that it waited for may end at any time
		yield(c.now.Add(1))
	}
	a := c.alarms[c.id.Key]
	if a != nil && a.leak != nil && a.leak.standby == c.id.Key {
		yield(c.now.Add(1))
	}
	if e.convoy.isKept() {
		yield(e.convoy.until.Add(keepFor))
	}
	if e.convoy.counts() || e.hadWaiters() {
		yield(c.stuck.waits.At.Add(holds.ContentionLasts))
	}
	if !e.unblockedAt.IsZero() {
		yield(e.unblockedAt.Add(keepFor))
	}
}
