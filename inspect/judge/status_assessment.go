package judge

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// Assessment is what is known of one lock, and what follows from that. Commands and views read it, and
// decide none of these facts again.
type Assessment struct {
	// Status is [Lock.Status]. Hold and Copies say which problems are behind it, and an [Inquiry] may change them.
	// The other fields are about the hold.
	Status     Status
	Hold       Status // see [Lock.HoldStatus]
	Copies     CopyVerdict
	Conclusion Conclusion
	Demand     holds.Demand
	Holder     holds.Liveness // for a split lock, of any of its holders
	Age        holds.Age
	Usual      holds.Usual
	Unseen     Unseen
	Standing   Standing
	// Due is when a rule makes the lock a problem if nothing changes and clients keep trying. It is zero
	// if the lock is a problem already, or if waiting cannot settle it.
	Due time.Time
	// FreesItself says that the lock is not renewed, and expires within a minute. For a split lock, a
	// quorum of nodes is free by then.
	FreesItself bool
	// LacksTTL says that a possible lock stays without a TTL, although clients give one to the other keys of its group.
	LacksTTL bool
	// OutlastsSimilar says that the holds seen of its group, or of its named siblings, were far shorter than this one.
	// It needs less evidence than Usual.Exceeded, and never raises an alarm.
	OutlastsSimilar bool
	// ReleasedLate says that a trace has recently seen a client release a hold that another client had deleted.
	ReleasedLate bool
	// JustReleased says that a hold was seen to be released within the last minute, which a leader's rarely is.
	JustReleased bool
	// ExpiredWanted says that a trace has recently seen a hold expire while clients kept trying to acquire the lock,
	// whose holds are otherwise released. It makes the lock a suspect, and never raises an alarm.
	ExpiredWanted bool
	// TakenOver is the same for a hold that a waiter has overwritten, as with GETSET after a deadline in the value.
	TakenOver bool
	// StuckByIdleTime says that the hold is stuck if its idle time is true, which on its server it may not be.
	// It makes the lock a suspect, and never raises an alarm.
	StuckByIdleTime bool
	// CountsUp says that the value is a whole number that has only risen, and that the key was never seen to be free.
	// Refused clients may be incrementing it.
	CountsUp bool
	// InOldTransaction says that the lock ends with an SQL transaction that has been open for long, busy or idle.
	InOldTransaction bool
	// SoleWinner is the host or address of a client that keeps acquiring the lock while another one starves, or "".
	// It makes the lock a suspect, and never raises an alarm.
	SoleWinner string
	// HoldFailover is what a failover may have done to the present hold, and ExpiryFailover to the last one that
	// expired. Recordings have neither.
	HoldFailover, ExpiryFailover holds.FailoverEffect
}

// Conclusion is what a lock most resembles.
type Conclusion uint8

// The conclusions. The last four are for a lock whose hold has a problem.
const (
	SeemsUndecided     Conclusion = iota // there is too little evidence
	SeemsHealthy                         // its holds end, and no client waits long
	SeemsLeader                          // it is renewed on time, and not unusually old; a long job looks the same
	SeemsMeantToExpire                   // the keys of its group expire by design, or its library keeps it after the work
	// clients want it and do not get it, it is unusually old, or its renewals have stopped
	SeemsSuspect
	SeemsHung      // it is stuck, and its holder is running
	SeemsStuck     // it is stuck, but a long job or a key that is set once looks the same
	SeemsAbandoned // it is stuck, and its holder is probably gone
	SeemsFaulty    // it has another problem, which its status names
)

// IsStuck reports whether the lock's problem is one hold that does not end.
func (c Conclusion) IsStuck() bool { return c == SeemsHung || c == SeemsStuck || c == SeemsAbandoned }

// Unseen is a set of the things that dlock could not see of a lock.
type Unseen uint8

// The members of that set.
const (
	UnseenWaiters Unseen = 1 << iota // neither a queue, a trace nor the idle time could show any
	UnseenHolder                     // the value is unreadable, or names no holder
	UnseenStart                      // the age is neither proven, bounded from above nor estimated
	UnseenHistory                    // too few holds of its group were seen to be released
	UnseenNodes                      // some nodes could not be read
)

// Has reports whether the set has any of these members.
func (u Unseen) Has(some Unseen) bool { return u&some != 0 }

// Suspect reports whether a lock that is no problem may still be the one that keeps work from running.
func (a Assessment) Suspect() bool {
	mayBeLongJob := a.Conclusion == SeemsLeader && a.Standing != Leading
	return a.Conclusion == SeemsSuspect || mayBeLongJob && a.isWanted()
}

func (a Assessment) isWanted() bool { return a.Demand.Any() && !a.Demand.LostRace(a.Age) }

// Assess is [Lock.Assess] with the snapshot's statistics and time.
func (s *Snapshot) Assess(l *Lock) Assessment {
	return l.Assess(s.Groups.Of(l.ID.Key), l.AssessedAt(s.At))
}

// KeepAsOf marks a copy of a lock whose last read says nothing about the present, as after a sleep of this machine.
func (l *Lock) KeepAsOf(read time.Time) { l.asOf = evidence.MomentOf(read) }

// AssessedAt is the time of the lock's assessment in a snapshot of now. Only [Lock.KeepAsOf] makes it earlier.
func (l *Lock) AssessedAt(now time.Time) time.Time {
	if l.asOf == 0 {
		return now
	}
	return l.asOf.Time()
}

// Assess returns the assessment of the lock as a member of a group, which may be nil. Pass the time of the Snapshot.
func (l *Lock) Assess(g *Group, now time.Time) Assessment {
	r := l.running(l.Demand(), now)
	a := Assessment{Status: l.Status(), Hold: l.HoldStatus(), Copies: l.CopyVerdict(), Demand: r.Demand, Age: l.Age(now)}
	a.Demand.Hosts = l.waitingHosts()
	a.Demand.Refused = l.RefusedAttempts()
	var verdict holds.Verdict
	if l.State == Held {
		verdict = holds.Judge(g, r, now)
		if l.start.doubtfulIdle != 0 { // it raises no alarm, but it is the best evidence about the holder
			likely := l.verdictByIdleTime(g, now)
			verdict.Holder = likely.Holder
			verdict.Lapsed = verdict.Lapsed || likely.Lapsed
			a.StuckByIdleTime = likely.Stuck()
		}
		l.assessHold(&a, g, verdict, now)
	}
	if l.State == Split {
		a.Holder = holds.Liveliest(l.splitHolders(now))
		a.FreesItself = a.Holder.Renewal != holds.RenewalOnTime && l.freesQuorumSoon(now)
	}

	a.Standing = l.Standing(now)
	if a.Standing == Leading && verdict.Lapsed { // in a recording
		a.Standing = Lapsed
	}
	a.Usual = g.Usual(a.Age, now)
	a.Usual.Exceeded = a.Usual.Exceeded && l.Stated == nil
	if verdict.MayBeTerm { // the lengths of earlier terms say nothing about this one
		a.Usual = holds.Usual{Released: a.Usual.Released, Expired: a.Usual.Expired}
	}
	a.ReleasedLate = l.releasedLate(now)
	a.JustReleased = l.wasJustReleased(now)
	a.ExpiredWanted = l.expiredWanted(a.Usual, now)
	a.TakenOver = l.wasTakenOver(a.Usual, now)
	if !a.TakenOver { // all clients have waited then, and a trace cannot tell which of them won
		a.SoleWinner = l.soleWinner(a.Usual, now)
	}
	a.HoldFailover = l.holdFailover
	a.ExpiryFailover = l.failoverOfExpiry()
	a.Unseen = l.unseen(&a)
	a.Conclusion = l.conclude(&a, now)
	return a
}

// assessHold adds the age, the holder and the due time of a lock that is held.
func (l *Lock) assessHold(a *Assessment, g *Group, v holds.Verdict, now time.Time) {
	if !a.Age.Exact() {
		a.Age.Earliest = l.earliestStart(now)
	}
	if a.Age.Earliest.After(a.Age.Latest) { // the lower bound is that of an earlier hold with the same value
		a.Age.Latest = time.Time{}
	}

	heldForASecond := !a.Age.Latest.IsZero() && now.Sub(a.Age.Latest) >= time.Second
	// A healthy key has no TTL between its SETNX and its EXPIRE.
	a.LacksTTL = l.lacksTTL && l.Expiry.Never && heldForASecond
	if v.MayBeTerm { // short terms in a deploy are no sign that this one should have ended
		g = nil
	}
	a.OutlastsSimilar = l.Stated == nil && l.outlastsSimilar(g, a, now)

	holder, _ := l.Holder()
	a.Holder = l.withClient(v.Holder, holder.Token)
	a.FreesItself = v.FreesItself
	a.CountsUp = l.countsUp
	if !a.Age.IsEstimate() && !v.Since.IsZero() {
		a.Age.Estimated = v.Since
		a.Age.IsFromIdleTime = false
	}
	a.InOldTransaction = l.inOldTransaction()
	predatesListing := a.InOldTransaction || a.Holder.Idle && dialect.ListedWhileAwaited(l.Kind)
	if predatesListing {
		a.Age = holds.Age{Latest: l.Age(now).Latest}
	}

	if !a.Hold.Problem() && !l.Muted {
		a.Due = v.Next
		if v.Renewing() { // each renewal moves Next, so that waiting for it would never end
			a.Due = v.OverdueAt
		}
	}
}

func (l *Lock) inOldTransaction() bool {
	listing := l.listing()
	return listing != nil && listing.OldTransaction && dialect.ListedWhileAwaited(l.Kind)
}

// releasedLate needs no expiry. Once jobs overlap, each deletes the next one's lock before that can expire.
func (l *Lock) releasedLate(now time.Time) bool {
	const recent = time.Minute
	if l.Traced == nil {
		return false
	}
	return slices.ContainsFunc(l.Traced.Holds, func(h TracedHold) bool {
		return h.DeletedByClient() && now.Sub(h.LateRelease) < recent
	})
}

func (l *Lock) unseen(a *Assessment) (u Unseen) {
	add := func(member Unseen, applies bool) {
		if applies {
			u |= member
		}
	}
	add(UnseenWaiters, a.Demand.Sight == holds.SightNone)
	add(UnseenHolder, l.State == Held && len(l.Owners) == 0)
	add(UnseenStart, l.State == Held && a.Age.Earliest.IsZero() && !a.Age.IsEstimate())
	add(UnseenHistory, !a.Usual.Known)
	add(UnseenNodes, l.Votes.Unreachable > 0)
	return u
}

func (l *Lock) conclude(a *Assessment, now time.Time) Conclusion {
	if a.Hold.Problem() {
		return l.concludeProblem(a)
	}

	// A few clients that take turns each wait for several holds, so a long wait counts only in a long queue.
	normalWait := a.Usual.NormalWait()
	hasLongWait := a.Demand.LongWait(now) && now.Sub(a.Demand.Since) >= normalWait
	queuedForLong := hasLongWait && a.Demand.Waiters >= holds.MinConvoy
	heldTooLong := l.State == Held && a.isWanted() && !a.Age.Under(normalWait, now)
	keepsWaiting := heldTooLong || queuedForLong

	// A library's watchdog may renew more often than it has to.
	longestPeriod := max(a.Holder.Period, l.Habits.Renews)
	quietTooLong := longestPeriod > 0 && a.Holder.Quiet > holds.MissedAfter(longestPeriod)
	stopped := a.Holder.Renewal == holds.RenewalStopped && quietTooLong
	outlastsWhileWanted := a.OutlastsSimilar && keepsWaiting
	seemsJob := a.Usual.Known || a.JustReleased || l.queuesJobs() || outlastsWhileWanted
	seemsLeader := l.isElection() || a.Holder.Renews() && !seemsJob
	// A stated leader that was not seen to renew may be frozen, although no renewal is overdue yet.
	isKeptUp := a.Holder.Renews() || l.Habits.Session || l.isElection()
	leads := a.Standing == Leading && isKeptUp || seemsLeader && l.Stated == nil

	switch {
	case l.Muted || l.Has(Data):
		return SeemsUndecided
	case l.UsuallyExpires(), l.isKeptOnPurpose(a):
		return SeemsMeantToExpire
	case a.ReleasedLate, a.Standing == Lapsed, a.StuckByIdleTime:
		return SeemsSuspect
	case leads && l.State == Held:
		return SeemsLeader
	case keepsWaiting, l.keepsQueueing(), a.SoleWinner != "", a.ExpiredWanted, a.TakenOver:
		return SeemsSuspect
	case stopped && !a.FreesItself:
		return SeemsSuspect
	case a.Usual.Exceeded && l.IsCertain(), a.LacksTTL:
		return SeemsSuspect
	case l.releases(a, now):
		return SeemsHealthy
	}
	return SeemsUndecided
}

// isKeptOnPurpose reports whether the lock's library keeps keys after the work, and this one delays no
// later run for long: it expires soon, or the next run has another key.
func (l *Lock) isKeptOnPurpose(a *Assessment) bool {
	if !l.Habits.Lingers || l.State != Held {
		return false
	}
	return a.FreesItself || dialect.MarkedRun(l.Library, l.ID.Key) != ""
}

// keepsQueueing reports whether a trace shows a long queue, which a lock can have although its holds end.
func (l *Lock) keepsQueueing() bool {
	if l.Traced == nil || l.TraceResult == nil {
		return false
	}
	waiters := 0
	for _, w := range l.Traced.Waits {
		waiters += w.Count
	}
	return waiters >= holds.MinConvoy
}

// releases reports whether the lock's holds are known to end, and the present one is no older than they were.
func (l *Lock) releases(a *Assessment, now time.Time) bool {
	usuallyReleased := a.Usual.Released > a.Usual.Expired
	return usuallyReleased && (l.State != Held || a.Age.Under(a.Usual.NormalWait(), now))
}

func (l *Lock) concludeProblem(a *Assessment) Conclusion {
	name := a.Hold.Name
	h := a.Holder
	holdLasts := name == StatusBlocking || name == StatusOverdue || name == StatusNoExpiry
	switch {
	case l.State != Held || !holdLasts:
		return SeemsFaulty
	case h.RenewedByWaiters && !h.Alive(), l.hasFinding(evidence.FindingPoolerLeak):
		return SeemsAbandoned
	case h.Idle: // its client may be working on another connection
		return SeemsStuck
	case h.Alive():
		return SeemsHung
	case l.OnRedis() && l.holderSeemsGone(a):
		return SeemsAbandoned
	}
	return SeemsStuck
}

// holderSeemsGone is for a stuck lock whose holder is not known to be running.
func (l *Lock) holderSeemsGone(a *Assessment) bool {
	if l.Expiry.Never {
		// There are no renewals to miss, so waiters alone do not tell a dead holder from a long job.
		differsFromLongJob := !a.Hold.Unconfirmed || a.Usual.Known || a.Holder.Disconnected
		return a.Hold.Name == StatusBlocking && differsFromLongJob || l.Overdue()
	}
	// Without a release or a renewal, nothing shows that the key is a lock and not, say, a daily marker.
	meantToBeReleased := a.Usual.Released > 0 || a.Holder.Renewal == holds.RenewalStopped || l.Stated.IsJob()
	return meantToBeReleased && (a.Holder.Missed() || a.Holder.Quiet >= holds.MinStuck)
}

// queuesJobs reports whether clients are in the queue of dlock's own lock. They wait to run, and are no standbys.
func (l *Lock) queuesJobs() bool { return l.isOwn() && l.Demand().Queued }

// outlastsSimilar decides [Assessment.OutlastsSimilar].
func (l *Lock) outlastsSimilar(g *Group, a *Assessment, now time.Time) bool {
	switch {
	case a.Age.Under(time.Minute, now) || !l.OnRedis():
		return false
	case l.outlastsSiblings && l.Renewals == 0 && !g.HasHistory():
		return true
	case !l.IsCertain() || !a.isWanted(): // the weaker evidence below would single out a healthy long job
		return false
	case a.Age.OutlastsShortHolds(g, now):
		return true
	}
	since := a.Age.Since()
	isOld := !since.IsZero() && now.Sub(since) >= LongWait
	return isOld && l.hasBriefSiblings && !g.HasHistory()
}

// hasBriefSiblings reports whether clients release the key's named siblings within seconds, and its TTL may be theirs.
func (c *Case) hasBriefSiblings() bool {
	theirs := c.Holds.BriefSiblingTTL(c.id.Key)
	own := c.track.fullTTL
	return theirs > 0 && theirs/2 < own && own <= theirs+time.Second
}
