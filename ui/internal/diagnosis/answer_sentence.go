package diagnosis

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

func (c explainedLock) sentence() text.Safe {
	switch {
	case c.isUnreported():
		return "dlock cannot tell whether " + c.key + " is held: " + words.Prose(c.Lock.Copies[0].Error) + "."
	case c.isDenied():
		return c.key + " cannot be read: the ACL denies it to this user."
	case c.isReadRecord(c.Case):
		return c.key + " " + readRecordVerdict + "."
	case c.holderRetries():
		return c.holderRetriesSentence()
	case c.Class() != Problem:
		affected := onlyIf(c.Conclusion == inspect.SeemsSuspect, c.affectedClients())
		return words.Join(" ", c.key+" "+c.withoutProblem()+".", affected)
	case c.isStuck():
		return words.Join(" ", c.key+" "+c.howStuck()+".", c.affectedClients())
	}
	return words.Join(" ", c.fault(), onlyIf(c.mayAlsoBeAbandoned(), "It may also be abandoned."))
}

// mayAlsoBeAbandoned reports whether a lock with another problem, such as a bug in its clients, also
// has a hold that does not end.
func (c explainedLock) mayAlsoBeAbandoned() bool {
	l := c.Lock
	isLeakOrDeadlock := c.Hold.Name == inspect.StatusLeak || c.Hold.Name == inspect.StatusDeadlock
	hasOtherProblem := c.Class() == Problem && !c.isStuck() && !isLeakOrDeadlock
	lasts := c.isOld(c.now) && !c.FreesItself || c.isKeptByWaiters()
	keepsOneHolder := l.OnRedis() && !c.changesHands() && !l.Hot()
	stays := keepsOneHolder && lasts && !c.Holder.Alive()
	isSuspicious := c.Demand.Any() || c.Usual.Exceeded
	return hasOtherProblem && stays && isSuspicious
}

// fault is the verdict on any problem other than a stuck hold, such as a bug, a split or a leak.
func (c explainedLock) fault() text.Safe {
	l := c.Lock
	switch name := c.Hold.Name; {
	case c.hasConfirmedBug() && c.hasProvenOverlap(): // a free lock's status no longer says "two holders"
		return c.key + " has had two holders at once."
	case c.expiryInFailover() != "":
		return c.expiryInFailover()
	case !c.Hold.Problem() && c.wasLost():
		return c.key + " was " + onlyIf(!c.harmfulBug().Confirmed(), "possibly ") + "lost while it was held."
	case !c.Hold.Problem() && c.harmfulBug().SecondHolder:
		return c.key + " may have two holders at once: a second client renews it as if it held it."
	case !c.Hold.Problem() && c.harmfulBug().Unconfirmed:
		return c.key + " may have a bug: " + words.Prose(evidence.KindOf(c.harmfulBug().ID).Help) + "."
	case !c.Hold.Problem():
		return c.key + " has a bug: " + words.Prose(evidence.KindOf(c.harmfulBug().ID).Help) + "."
	case name == inspect.StatusSplit && c.splitHolders() == 0:
		return c.key + " is split: failed attempts have left their tokens, and none has a quorum."
	case name == inspect.StatusSplit:
		holders := words.Plural(c.splitHolders(), "holder", "holders")
		return c.key + " is split: " + holders + " may be running, and none has a quorum."
	case name == inspect.StatusDeadlock:
		return c.key + " is probably in a deadlock."
	case name == inspect.StatusConvoy && c.isConvoyOver():
		return c.key + " had a convoy a moment ago: clients waited far longer than they held it."
	case name == inspect.StatusConvoy:
		return c.key + " has a convoy: clients wait far longer than they hold it."
	case name == inspect.StatusLeak && c.leak != nil && c.leak.size > 1:
		return words.Prose(groupOf(c.Snapshot, l)) + " is leaking: " +
			onlyIf(c.leak.mayBeLarger, "at least ") + text.Count(c.leak.size) + " locks were acquired and not released."
	case name == inspect.StatusLeak:
		return words.Prose(groupOf(c.Snapshot, l)) + " is leaking: its locks are acquired and not released."
	case name == inspect.StatusTwoHolders && c.Hold.Unconfirmed:
		return c.key + " may have had two holders at once."
	case name == inspect.StatusTwoHolders:
		return c.key + " has had two holders at once."
	case name == inspect.StatusLost:
		return c.key + " was " + onlyIf(c.Hold.Unconfirmed, "possibly ") + "lost while it was held."
	case c.lacksQuorum():
		return c.key + " has no quorum: too few nodes are reachable to acquire or renew it."
	case c.lacksFreeQuorum():
		return c.noFreeQuorum()
	case name == inspect.StatusPartial && l.OnRedis():
		return c.key + " is on too few nodes for a quorum."
	}
	return c.key + " is " + words.StatusWord(c.Hold) + ": " + words.StatusMeaning(c.Hold.Name) + "."
}

// isConvoyOver reports whether the lock still has the alarm for a convoy (clients wait far longer than they hold the
// lock), although the latest samples no longer show such waits.
func (c explainedLock) isConvoyOver() bool {
	f := c.findingWithID(evidence.FindingConvoy)
	return f != nil && f.At != 0
}

func (c explainedLock) splitHolders() (n int) {
	for _, o := range c.Lock.Owners {
		if !c.Lock.IsWaiterToken(o.Token) {
			n++
		}
	}
	return n
}

// liveHolder describes a holder that is seen to be alive. An open connection alone does not show that its process runs.
func (c explainedLock) liveHolder() text.Safe {
	const slack = 2 * time.Second // polling notices a renewal late
	h := c.Holder
	isRenewalLate := h.Renews() && h.Period > 0 && h.Quiet > h.Period+slack
	isSeenWorking := h.Renews() || h.Active || h.WaitsFor != ""
	switch {
	case h.Renewal == inspect.RenewalStopped:
		return "a holder that has stopped renewing it, but was still connected"
	case isRenewalLate && !h.Connected:
		ago := words.Coarse(c.now, c.now.Add(-h.Quiet))
		return "a holder that was running " + ago + " ago, and has missed a renewal since"
	case h.Connected && !isSeenWorking:
		return "a holder that is still connected"
	}
	return "a holder that is still running"
}

func (c explainedLock) howStuck() text.Safe {
	isAbandoned := c.Conclusion == inspect.SeemsAbandoned
	hasNoTTL := c.Lock.Expiry.Never
	switch {
	case c.findingWithID(evidence.FindingPoolerLeak) != nil:
		return "was leaked on a session that a pooler shares"
	case c.Holder.Idle && len(c.Lock.Owners) == 0:
		return "is stuck, probably behind an idle transaction"
	case c.Holder.Idle:
		return "is stuck behind an idle holder"
	case !c.Lock.OnRedis() && c.Standing == inspect.PastLimit:
		return "is held past its stated limit"
	case !c.Lock.OnRedis():
		return "is stuck"
	case c.Conclusion == inspect.SeemsHung:
		return "is held for too long by " + c.liveHolder()
	case isAbandoned && c.Holder.RenewedByWaiters:
		return "is probably abandoned, and its waiters keep renewing it"
	case isAbandoned && hasNoTTL:
		return "has no TTL, and is probably abandoned"
	case isAbandoned:
		return "is probably abandoned"
	case hasNoTTL:
		return "has no TTL, so it stays until it is deleted"
	case c.awaitsRenewal():
		return "is held for too long, and expires soon unless its holder renews it"
	}
	if c.Standing == inspect.PastLimit {
		return "is held past its stated limit, and may be abandoned"
	}
	return "may be abandoned"
}

// affectedClients is a sentence about the clients that the lock keeps waiting, or "".
func (c explainedLock) affectedClients() text.Safe {
	switch d := c.Demand; {
	case d.Waiters > 0:
		return "It blocks " + words.Plural(c.waiters(), "client", "clients") + "."
	case d.Refused > 0:
		return "It has refused " + words.Plural(d.Refused, "attempt", "attempts") + "."
	case d.Recent:
		return "Clients were waiting a moment ago."
	case c.mayBeOnlyObserved():
		return c.doubtAboutWaiters()
	case d.Any():
		return "Clients are likely waiting."
	}
	return ""
}

const outlastsSimilar = "stays held, while similar holds ended within seconds"

// withoutProblem is the verdict on a lock that raises no alarm. In the sentence it follows the lock's key.
func (c explainedLock) withoutProblem() text.Safe {
	l := c.Lock
	isFree := c.Lock.State == inspect.Expired
	stated := c.statedVerdict()
	switch {
	case l.Companion != nil && l.Companion.Of != "":
		role := words.Prose(string(l.Companion.Role))
		return "is not a lock; it is the " + role + " key of " + c.Voice.Key(l.Companion.Of) + ", which is not held"
	case c.mayOverlap():
		return c.overlapVerdict()
	case c.Holder.WaitsFor != "":
		return "is held by a client that waits for another lock"
	case stated != "" && !c.followsExpiry():
		return stated
	case c.Holder.Idle && !l.Muted:
		return c.heldWhileIdle()
	case c.InOldTransaction && !l.Muted:
		return c.heldByOldTransaction()
	case c.hasLongStatement() && !l.Muted:
		return "is held by a session with a long-running statement"
	case c.Conclusion == inspect.SeemsSuspect:
		return c.suspicion()
	case c.Suspicion == Quiet && c.OutlastsSimilar:
		return outlastsSimilar
	case l.Companion == nil && c.mayBeLock() && !isFree:
		return words.Join(". It ", "is a "+words.PossibleLock, c.countsOfPossibleLock())
	case l.Companion != nil || !l.IsCertain() && !isFree:
		return "does not look like a lock, by its value and TTL"
	case l.Muted:
		return "is muted, so its unconfirmed alarms are not shown"
	case c.Conclusion == inspect.SeemsHealthy && c.WasDeletedByOther():
		return onlyIf(isFree, "is free now, and ") + "changes hands, but a hold was deleted by another client"
	case c.followsExpiry():
		return c.expiredVerdict()
	case c.Conclusion == inspect.SeemsHealthy && c.lacksKnownHold():
		return unacquiredVerdict + c.butLittleTraced()
	case c.mayLoseHoldsToEviction():
		return onlyIf(isFree, "is free now. It ") + evictionVerdict
	case c.Conclusion == inspect.SeemsHealthy && c.lacksProvenQuorum():
		return c.unprovenVerdict()
	case c.Conclusion == inspect.SeemsHealthy:
		return c.countedVerdict() + c.afterForcedRelease()
	case c.Conclusion == inspect.SeemsLeader:
		return c.leader()
	case c.Conclusion == inspect.SeemsMeantToExpire:
		return "is probably meant to expire without a release"
	}
	return c.undecided()
}

func (c explainedLock) suspicion() text.Safe {
	switch {
	case c.LacksTTL:
		return "has no TTL, unlike the keys of its group that clients acquire and release"
	case c.SoleWinner != "":
		return "is acquired again and again by " + text.Clean(c.SoleWinner) + ", while another client keeps waiting"
	case c.losesHolds() && c.TakenOver:
		return "changes hands, but a hold was not released: clients kept trying until one of them overwrote it"
	case c.losesHolds():
		return "changes hands, but a hold expired without a release while clients kept trying"
	case c.lacksKnownHold():
		return unacquiredVerdict + ", although clients keep queueing for it"
	case c.changesHands():
		return "changes hands, but clients keep queueing for it"
	case c.Usual.Exceeded && c.Holder.Alive():
		return "is held far longer than usual, by " + c.liveHolder()
	case c.Usual.Exceeded:
		return "is held far longer than usual, and " + c.holderUnseen()
	case c.Holder.Renewal == inspect.RenewalStopped, c.Holder.Missed() && !c.expiresOrRenewsSoon():
		return "is not being renewed, and " + c.holderUnseen()
	case c.OutlastsSimilar && c.Holder.Renews():
		return outlastsSimilar + ". Its holder renews it, and may be hung, busy or a leader"
	case c.OutlastsSimilar && c.Lock.IsCertain():
		return outlastsSimilar
	case !c.Lock.IsCertain():
		return "is a " + words.PossibleLock + ", and clients try to acquire it"
	case !c.Demand.Certain():
		return "is held, and " + c.holderUnseen()
	}
	return "is held and clients want it; " + c.holderUnseen()
}

// holderUnseen is the clause "dlock cannot see whether its holder is …", which says why a suspect is undecided.
func (c Case) holderUnseen() text.Safe { return cannotSeeHolders(1, c.Holder.Alive()) }

// cannotSeeHolders is [Case.holderUnseen] for any number of locks.
func cannotSeeHolders(locks int, someAreAlive bool) text.Safe {
	holders := words.Verb(locks, "its holder is", "their holders are")
	if someAreAlive {
		return "dlock cannot see whether " + holders + " making progress"
	}
	return "dlock cannot see whether " + holders + " alive"
}

// leader is the verdict on a lock that is renewed on time. It calls the holder a running job instead if dlock saw the
// hold begin, or if the locks of its group are usually released.
func (c explainedLock) leader() text.Safe {
	var holder text.Safe = "a leader or a long job"
	switch {
	case c.Standing == inspect.Leading:
		holder = "a stated leader"
	case c.Lock.Kind == dialect.Election:
		holder = "a leader"
	case c.Age.Exact() || c.Usual.Known:
		holder = "a running job"
	}
	var standbys text.Safe
	switch d := c.Demand; {
	case d.Waiters > 0:
		standbys = "with " + words.Plural(c.waiters(), "standby", "standbys")
	case d.Any():
		standbys = "with standbys"
	}
	return words.Join(", ", "is held by "+holder, c.renewal(), standbys)
}

func (c explainedLock) undecided() text.Safe {
	l := c.Lock
	isUnseen := c.Unseen.Has(inspect.UnseenWaiters) && c.Run.Traced == 0
	switch {
	case l.Hot() && l.TraceResult == nil:
		return "changes holders quickly" + onlyIf(!l.Waiters.Known, ". Wait times are unknown without MONITOR")
	case l.State == inspect.Expired && c.lastHoldExpired():
		return c.expiredVerdict()
	case l.State == inspect.Expired:
		return "is free now"
	case l.State != inspect.Held:
		return "changes hands"
	case c.Demand.Any() && c.isOld(c.now):
		return "is held, and other clients were seen to try it only when it was acquired"
	case c.Demand.Any():
		return "is held and clients want it, but it was acquired only recently"
	case c.hasPollingHosts(c.Case):
		return "is held and is being polled, so clients may be waiting for it"
	case isUnseen, c.Run.isOutsideTrace(l):
		return "is held, and dlock cannot see whether clients wait for it"
	case hiddenSessions(c.Snapshot) != nil:
		return "is held, and no client is blocked on it, but this user cannot see clients that poll"
	case !l.OnRedis():
		return "is held, and no client waits for it"
	case c.refusedInRun() > 0:
		return "is held, and clients have tried it, but none seems to wait at present"
	case c.missesPollingHosts():
		return "is held, and no attempt to acquire it was seen" + c.butLittleTraced()
	}
	return "is held, and no client was seen to wait for it" + c.butLittleTraced()
}
