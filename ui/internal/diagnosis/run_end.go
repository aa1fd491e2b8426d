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
	// shortest is the least length of a run on Redis, in which the first samples can show clients that poll. The other
	// stores report their waiters, so shortestInStore is less.
	shortest, shortestInStore = 3 * time.Second, time.Second
	// slowRetry is how long to wait for a client that tries every five seconds.
	slowRetry = 6500 * time.Millisecond
	// unusedForLong is the idle time from which a run does not wait for a lock's next client. A whole run is this
	// long, and would probably miss a client that tries less often.
	unusedForLong = 15 * time.Second
)

// IsSettled reports whether the run can end early, because it has a problem that more evidence is unlikely to change.
// Without a problem a run takes its full time, since a faulty lock shows nothing between two incidents.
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
	name := c.Status.Name
	// A queue shows its length only over time, so no contended lock is settled early, even if its holds end.
	isContended := c.Demand.Any() || l.TraceResult != nil && l.TraceResult.FailedAttempts > 0
	switch {
	case !l.OnRedis():
		return isContended && !c.Status.Problem()
	case name == inspect.StatusDeadlock || name == inspect.StatusConvoy || words.HasAlarmElsewhere(c.Status):
		return false
	case c.showsOverlap() && !c.hasConfirmedBug(): // the next incident may confirm it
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
	case c.Status.Problem() && c.isSettledByLimit():
		return false
	case c.Status.Problem():
		// A client may yet try the lock, or a release in its group may show that this hold is no long job.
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
	return c.Status.Name == inspect.StatusPartial && c.Lock.OnRedis() && c.Lock.Renewals == 0
}

// isUnusedForLong reports whether no client has used the lock in this run, or for a while before it. None is then
// likely to come soon. The idle time shows this, since even a failed attempt resets it.
func (c Case) isUnusedForLong() bool {
	l := c.Lock
	isTried := l.TraceResult != nil && l.TraceResult.Acquisitions+l.TraceResult.FailedAttempts > 0
	hasChanged := slices.ContainsFunc(l.Copies, func(one inspect.Copy) bool { return !one.ChangedAt.IsZero() })
	return l.Idle.Value >= unusedForLong && !isTried && !hasChanged
}

// LateLeftovers returns the keys of the partial locks that may be harmless leftovers, and are so new that no client may
// have tried them yet. The run waits for those.
func (s *Survey) LateLeftovers() (keys []string) {
	for _, c := range s.Problems {
		if c.mayBeLeftover() && s.At.Sub(c.takenSince(s.Began)) < inspect.LongWait {
			keys = append(keys, c.Lock.ID.Key)
		}
	}
	return keys
}

// The age of a hold is often known only from when the scan found it. For [inspect.LongWait] after that, a dead lock
// looks like any short hold, and is no suspect yet. Such a hold is found late.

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

// FoundLate returns the sorted keys of the holds that are worth watching for some more seconds.
// There are none if the survey has a problem to report.
func (s *Survey) FoundLate() []string {
	if s.Asked != nil || s.Count() > 0 {
		return nil
	}
	return slices.Sorted(slices.Values(s.foundLate))
}

// lateHolds is the gap about the holds that were found late. The answer stays complete, since a healthy system has such
// holds too.
func (s *Survey) lateHolds(w Writer) Gap {
	const mostNamed = 3
	keys := s.FoundLate()
	if len(keys) == 0 {
		return Gap{}
	}
	names := text.Some(keys, mostNamed, w.Voice.Key)
	return Gap{What: "whether " + names + ", found only seconds ago, " + words.Verb(len(keys), "stays", "stay") + " held"}
}
