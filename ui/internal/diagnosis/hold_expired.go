package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/text"
)

// A lock is assessed as healthy if clients release the locks of its group. This file has the answer for the case that a
// hold of this particular lock has nevertheless expired without a release.

// Polling may notice the end of a hold up to pollDelay after the trace does. Within that time both are taken to report
// the same hold, and the trace decides whether it expired.
func (c Case) lastHoldExpired() bool {
	const pollDelay = 2 * time.Second // a poll may report the traced end this much later; trust the trace then
	traced := c.lastTracedEnd()
	polled := c.lastPolledEnd()
	if polled.At.Sub(traced.End) < pollDelay {
		return traced.Ending == trace.Expired
	}
	why := polled.Why()
	hasExpired := polled.Kind == inspect.Ended || why.Has(inspect.CauseAfterExpiry)
	// A lock that changes hands faster than it is polled has no event for each hold.
	return hasExpired && !why.Has(inspect.CauseMaybeRenewed) && !c.Lock.Hot()
}

// anyHoldExpired reports whether a trace or a poll has seen a hold run to the end of its TTL.
func (c Case) anyHoldExpired() bool {
	isExpired := func(h inspect.TracedHold) bool { return h.Ending == trace.Expired }
	showsExpiry := func(e inspect.Event) bool { return e.Kind == inspect.Ended || e.Why().Has(inspect.CauseAfterExpiry) }
	traced := cmp.Or(c.Lock.Traced, new(inspect.Traced)).Holds
	return slices.ContainsFunc(traced, isExpired) || slices.ContainsFunc(c.Lock.History, showsExpiry)
}

func (c Case) lastTracedEnd() (last inspect.TracedHold) {
	for _, h := range cmp.Or(c.Lock.Traced, new(inspect.Traced)).Holds {
		if h.Ending != trace.StillHeld && h.End.After(last.End) {
			last = h
		}
	}
	return last
}

func (c Case) lastPolledEnd() inspect.Event {
	for _, e := range slices.Backward(c.Lock.History) {
		isEnd := e.Kind == inspect.Released || e.Kind == inspect.Ended || e.Kind == inspect.HandedOver
		if isEnd && !e.EndsSplit() {
			return e
		}
	}
	return inspect.Event{}
}

// followsExpiry reports whether the verdict should say that the lock's last hold has expired without a release. That
// applies if the lock is assessed as healthy, which may be due only to the release of other holds. It also applies if
// the assessment is undecided, and the lock has a new holder, or is free after refusing clients during the run.
func (c explainedLock) followsExpiry() bool {
	l := c.Lock
	if l.Habits.Lingers || !c.lastHoldExpired() {
		return false
	}
	beganInRun := !c.Run.Began.IsZero() && c.Age.Earliest.After(c.Run.Began)
	hasNewHolder := l.State == inspect.Held && (c.changesHands() || beganInRun)
	wasWanted := l.State == inspect.Expired && c.refusedInRun() > 0
	hasNoVerdict := c.Conclusion == inspect.SeemsUndecided && l.IsCertain() && !l.Muted && !c.looksLikeData()
	return c.Conclusion == inspect.SeemsHealthy || hasNoVerdict && (hasNewHolder || wasWanted)
}

// refusedInRun counts the failed attempts of the whole run, also those on earlier holds.
func (c explainedLock) refusedInRun() int { return c.Run.Samples[c.Lock.ID.Key].FailedAttempts }

// expiredVerdict is the verdict on a lock whose last hold has expired. In the sentence it follows the lock's key.
func (c Case) expiredVerdict() text.Safe {
	if c.Lock.State == inspect.Expired {
		return "is free now: its last hold expired without a release"
	}
	return "has a new holder, after a hold expired without a release"
}

// onlyExpiries counts the lock's traced holds that have expired. It is zero if any hold was released or deleted, even
// after its expiry.
func (c Case) onlyExpiries() (count int) {
	if c.hasEvent(inspect.Released) {
		return 0
	}
	for _, h := range cmp.Or(c.Lock.Traced, new(inspect.Traced)).Holds {
		switch {
		case h.Ending == trace.Released, h.Ending == trace.Deleted, !h.LateRelease.IsZero():
			return 0
		case h.Ending == trace.Expired:
			count++
		}
	}
	return count
}

// mayNeverBeReleased reports whether the application seems to let each hold expire. A single expiry is more likely a
// crash, unless no lock of the group is released either.
func (c Case) mayNeverBeReleased() bool {
	expiries := c.onlyExpiries()
	return expiries > 1 || expiries == 1 && c.Usual.Released == 0 && c.Demand.Any()
}

// queuesBehindExpiries reports whether clients queue for a lock that changes hands, because each hold lasts until it
// expires.
func (c Case) queuesBehindExpiries() bool {
	isQueueing := c.Suspect() && c.changesHands() && !c.losesHolds() && !c.wasJustUnblocked()
	return (isQueueing || c.Hold.Name == inspect.StatusConvoy) && c.mayNeverBeReleased()
}

// This is the advice for a lock whose holds all expire. Each hold then lasts as long as the TTL, however short the work
// is, so shortening the work would not help.
const (
	checkForRelease text.Safe = "Check first whether the code releases the lock"
	neverReleased   text.Safe = "Each hold that was seen to end has expired, so clients wait for its whole TTL, " +
		"however short the work is."
)

func askForRelease() Step {
	return Step{Kind: StepCheck, Advice: checkForRelease + ". " + neverReleased, Short: checkForRelease, Background: neverReleased}
}

// withReleaseQuestion begins the steps with the advice to check that the code releases the lock, if all earlier holds
// have expired.
func (c explainedLock) withReleaseQuestion(steps []Step) []Step {
	if !c.seemsNeverReleased() {
		return steps
	}
	isThatQuestion := func(s Step) bool { return s.Short == checkForRelease }
	return append([]Step{askForRelease()}, slices.DeleteFunc(steps, isThatQuestion)...)
}

// seemsNeverReleased reports whether the present hold is likely to expire, as all earlier ones did.
func (c Case) seemsNeverReleased() bool {
	willExpire := !c.Lock.Expiry.Never && !c.Holder.Renews()
	return c.onlyExpiries() > 1 && willExpire && c.Holder.WaitsFor == ""
}

// A lock that keeps clients waiting is a suspect. It remains a suspect even if the blocking hold expires during the
// run. Otherwise a long run would omit a lock that a shorter run reports.

// hadBlockingHold reports whether a hold has expired during the run, after it had kept clients retrying for long. A
// hold whose value is a constant such as 1 does not count, since a rate limiter's key also refuses clients until it
// expires.
func (s *Survey) hadBlockingHold(c Case) bool {
	l := c.Lock
	sampled := s.Samples[l.ID.Key]
	isExpected := l.Muted || l.Habits.Lingers || c.Conclusion == inspect.SeemsMeantToExpire
	if isExpected || !l.IsCertain() || sampled.Group.ExpiresByDesign(true) {
		return false
	}
	return slices.ContainsFunc(sampled.Holds, func(h trace.Hold) bool {
		mayBeLong := !h.StartSeen || h.End.Sub(h.Start) >= inspect.LongWait
		return h.Ending == trace.Expired && !h.Constant && mayBeLong && h.Refused.LastedUntil(h.End)
	})
}

// asFormerBlocker makes a lock a suspect because of a blocking hold that has expired, whatever its present state is.
func (c Case) asFormerBlocker() Case {
	c.Conclusion = inspect.SeemsSuspect
	c.Suspicion = Unusual
	c.ExpiredWanted = true
	c.blockedEarlier = true
	return c
}
