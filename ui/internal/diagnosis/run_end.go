package diagnosis

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/timeorder"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

const (
	// shortest is the least length of a run on Redis, which lets the first MONITOR samples catch clients that retry.
	// Other stores list their waiters directly, so a run on them needs only shortestInStore.
	shortest, shortestInStore = 3 * time.Second, time.Second
	// slowRetry is how long a run must last to see an attempt by a client that retries only every five seconds.
	slowRetry = 6500 * time.Millisecond
	// unusedForLong is the idle time above which a run stops waiting for a client to try the lock. It equals the normal
	// length of a run, which would probably miss a client that tries less often than this.
	unusedForLong = 15 * time.Second
)

// IsSettled reports whether the run can end early, because it has found a problem that more evidence is unlikely to
// change. A run that has found no problem takes its full time, since a faulty lock looks healthy between incidents.
func (s *Survey) IsSettled() bool {
	switch {
	case s.Count() == 0 || s.mayStillChange || s.Stalled:
		return false
	case !s.Target.OnRedis():
		return s.Elapsed() >= shortestInStore && s.isScanned()
	}
	isExactKey := s.Asked != nil && s.Literal == nil // the scan may find another lock with the same name
	return s.Elapsed() >= shortest && (isExactKey || s.isScanned())
}

// mayChange reports whether more evidence could make a lock a problem, or change its problem.
func (s *Survey) mayChange(c Case) bool {
	l := c.Lock
	name := c.Hold.Name
	// A queue of waiters takes time to show, so a run does not end early while clients contend for a lock, even if that
	// lock changes hands.
	isContended := c.Demand.Any() || l.TraceResult != nil && l.TraceResult.FailedAttempts > 0
	switch {
	case !l.OnRedis():
		return isContended && !c.Hold.Problem()
	case name == inspect.StatusDeadlock || name == inspect.StatusConvoy || words.HasAlarmElsewhere(c.Hold):
		return false
	case c.showsOverlap() && !c.hasConfirmedBug(): // a further overlap of holders may prove a bug in the clients
		return true
	case c.Holder.WaitsFor != "", c.awaitsRenewal(), c.splitMayBeRenewed():
		return true
	case c.mayBeLeftover() && !c.isUnusedForLong():
		return true
	case name == inspect.StatusSplit || name == inspect.StatusPartial || c.lacksFreeQuorum():
		// A healthy acquisition is briefly in these states too.
		return s.At.Sub(c.takenSince(s.Began)) < shortest
	case c.Conclusion == inspect.SeemsStuck && l.Expiry.Never && !c.isOld(s.At):
		// Its holder may be about to release it.
		return true
	case c.Conclusion == inspect.SeemsHung && c.Holder.Renews() && c.Holder.Quiet > s.Elapsed():
		// The last renewal was before this run, so the holder may have been stopped since.
		return true
	case c.Hold.Problem() && c.isSettledByLimit():
		return false
	case c.Hold.Problem():
		// Watch a little longer: a first waiter may still appear, or the release of another lock of the group may show
		// how long such holds normally last.
		lacksEvidence := !c.Demand.Any() || c.Conclusion == inspect.SeemsStuck
		return lacksEvidence && s.Elapsed() < slowRetry
	}
	beganMeanwhile := c.Age.Earliest.After(s.Began)
	mayBeWanted := c.mayStay() && !beganMeanwhile
	isBusy := isContended || l.Hot()
	return isBusy || mayBeWanted || c.Suspect()
}

// mayBeLeftover reports whether a partial lock may be only the remains of an earlier attempt. The next successful
// acquisition would then show that it is no problem.
func (c Case) mayBeLeftover() bool {
	return c.Hold.Name == inspect.StatusPartial && c.Lock.OnRedis() && c.Lock.Renewals == 0
}

// isUnusedForLong reports whether no client has used the lock during this run or shortly before it, so that no client
// is likely to try it soon. The key's idle time covers the time before the run, since even a failed attempt resets it.
func (c Case) isUnusedForLong() bool {
	l := c.Lock
	isTried := l.TraceResult != nil && l.TraceResult.Acquisitions+l.TraceResult.FailedAttempts > 0
	hasChanged := slices.ContainsFunc(l.Copies, func(one inspect.Copy) bool { return !one.ChangedAt.IsZero() })
	return l.Idle.Value >= unusedForLong && !isTried && !hasChanged
}

// LateLeftovers returns the keys of the locks that are on too few nodes for a quorum, and have been so for only a few
// seconds. Their tokens may be harmless remains of a failed attempt, so the run waits to see whether the next client
// acquires these locks.
func (s *Survey) LateLeftovers() (keys []string) {
	for _, c := range s.Problems {
		if c.mayBeLeftover() && s.At.Sub(c.takenSince(s.Began)) < inspect.LongWait {
			keys = append(keys, c.Lock.ID.Key)
		}
	}
	return keys
}

// Often dlock knows only that a hold is at least as old as the moment when the scan found its key. For
// [inspect.LongWait] after that moment, a dead holder's lock looks like any short hold, and is not yet a suspect. A
// hold that is still in this period is called "found late".

// isFoundLate reports whether a hold would be a suspect if it were known to be older.
func (s *Survey) isFoundLate(c Case) bool {
	return c.Lock.OnRedis() && c.wouldStayIfAbandoned() && !c.isOld(s.At) && !s.beganMeanwhile(c)
}

func (s *Survey) addFoundLate(c Case) {
	s.foundLate = append(s.foundLate, c.Lock.ID.Key)
	since := c.Age.Since()
	if !since.IsZero() {
		s.FoundLateUntil = timeorder.Later(s.FoundLateUntil, since.Add(inspect.LongWait))
	}
}

// FoundLate returns the sorted keys of the holds that the scan has found only seconds ago, and that will become
// suspects if they stay. There are none if the user has named a key, or the survey has a problem to report.
func (s *Survey) FoundLate() []string {
	if s.Asked != nil || s.Count() > 0 {
		return nil
	}
	return slices.Sorted(slices.Values(s.foundLate))
}

// lateHolds is the gap about the holds of [Survey.FoundLate], which were found too recently to judge. It sets no Cause;
// otherwise dlock why would exit with 8 on a healthy system, which has such holds too.
func (s *Survey) lateHolds(w Writer) Gap {
	const mostNamed = 3
	keys := s.FoundLate()
	if len(keys) == 0 {
		return Gap{}
	}
	names := text.Some(keys, mostNamed, w.Voice.Key)
	return Gap{What: "whether " + names + ", found only seconds ago, " + words.Verb(len(keys), "stays", "stay") + " held"}
}
