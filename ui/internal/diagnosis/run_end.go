package diagnosis

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

const (
	// shortest lets the first samples show the clients that poll. Stores that report their waiters need none.
	shortest, shortestInStore = 3 * time.Second, time.Second
	// slowRetry is how long to wait for a client that tries every five seconds.
	slowRetry = 6500 * time.Millisecond
	// leftAloneAfter is the length of a whole run, which would probably miss a client that tries less often.
	leftAloneAfter = 15 * time.Second
)

// IsSettled reports whether there is a problem that looking longer is unlikely to change. Any other answer takes the
// full time, since a faulty lock shows nothing between two incidents.
func (s *Survey) IsSettled() bool {
	switch {
	case s.Count() == 0 || s.isOpen || s.Stalled:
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
	isContended := c.Demand.Any() || l.Heard != nil && l.Heard.FailedAttempts > 0
	switch {
	case !l.OnRedis():
		return isContended && !c.Status.Problem()
	case name == inspect.StatusDeadlock || name == inspect.StatusConvoy || words.HasAlarmElsewhere(c.Status):
		return false
	case c.showsOverlap() && !c.hasConfirmedBug(): // the next incident may confirm it
		return true
	case c.Holder.WaitsFor != "", c.awaitsRenewal(), c.splitMayBeRenewed():
		return true
	case c.mayBeLeftover() && !c.isLeftAlone():
		return true
	case name == inspect.StatusSplit || name == inspect.StatusPartial || c.lacksFreeQuorum():
		// An acquisition passes through these.
		return s.At.Sub(c.takenSince(s.Began)) < shortest
	case c.Conclusion == inspect.SeemsStuck && l.Expiry.Never && !c.isOld(s.At):
		// Its holder may be about to release it.
		return true
	case c.Conclusion == inspect.SeemsHung && c.Holder.Renews() && c.Holder.Quiet > s.Elapsed():
		// It may have been stopped since the last run.
		return true
	case c.Status.Problem() && c.isSettledByLimit():
		return false
	case c.Status.Problem():
		// A client may yet try it, or a release in its group show that it is no long job.
		lacksEvidence := !c.Demand.Any() || c.Conclusion == inspect.SeemsStuck
		return lacksEvidence && s.Elapsed() < slowRetry
	}
	beganMeanwhile := c.Age.Earliest.After(s.Began)
	mayBeWanted := c.mayStay() && !beganMeanwhile
	isBusy := isContended || l.Hot()
	return isBusy || mayBeWanted || c.Suspect()
}

// mayBeLeftover reports whether the next client to acquire the lock would refute its problem.
func (c Case) mayBeLeftover() bool {
	return c.Status.Name == inspect.StatusPartial && c.Lock.OnRedis() && c.Lock.Renewals == 0
}

// isLeftAlone reports whether no client has used the lock in this run, or for a while before it. None is then likely to
// come soon. An attempt resets the idle time even if it fails.
func (c Case) isLeftAlone() bool {
	l := c.Lock
	isTried := l.Heard != nil && l.Heard.Acquisitions+l.Heard.FailedAttempts > 0
	hasChanged := slices.ContainsFunc(l.Copies, func(one inspect.Copy) bool { return !one.ChangedAt.IsZero() })
	return l.Idle.Value >= leftAloneAfter && !isTried && !hasChanged
}

// LateLeftovers returns the locks that may have only a leftover, if it is so new that no client may have tried since.
func (s *Survey) LateLeftovers() (keys []string) {
	for _, c := range s.Problems {
		if c.mayBeLeftover() && s.At.Sub(c.takenSince(s.Began)) < inspect.LongWait {
			keys = append(keys, c.Lock.ID.Key)
		}
	}
	return keys
}

// The age of a hold is often known only from when the scan found it. Until that is [inspect.LongWait] ago, a dead lock
// cannot be told from one of the many short holds, so it is no suspect yet.

// isFoundLate reports whether only its unknown age keeps a hold out of the suspects.
func (s *Survey) isFoundLate(c Case) bool {
	return c.Lock.OnRedis() && c.mayBeForgotten() && !c.isOld(s.At) && !s.beganMeanwhile(c)
}

// FoundLate returns the sorted keys of the holds that are worth watching for some more seconds.
// There are none if the survey has a problem to report.
func (s *Survey) FoundLate() []string {
	if s.Asked != nil || s.Count() > 0 {
		return nil
	}
	return slices.Sorted(slices.Values(s.foundLate))
}

// lateHolds leaves the answer complete, since a healthy system has such holds too.
func (s *Survey) lateHolds(w Writer) Gap {
	const mostNamed = 3
	keys := s.FoundLate()
	if len(keys) == 0 {
		return Gap{}
	}
	names := text.Some(keys, mostNamed, w.Voice.Key)
	return Gap{What: "whether " + names + ", found only seconds ago, " + words.Verb(len(keys), "stays", "stay") + " held"}
}
