package diagnosis

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A free fair lock admits only the first waiter in its queue; the lock is reserved for that waiter. If that waiter is
// dead, no client gets the lock. A healthy fair lock is also reserved for a moment between two holds, so an answer
// reports a reservation only if the run has seen no holder.

// IsTriedButFree reports whether clients use the named lock, and neither a poll nor the trace has seen a holder.
func (s *Survey) IsTriedButFree() bool {
	c := s.Asked
	if c == nil || c.missing || s.IsAmbiguous() {
		return false
	}
	return c.Lock.OnRedis() && c.Lock.Companion == nil && !s.wasHeld(c.Lock)
}

// RecordQueue sets [Run.Reserved] if the lock in read is free, but reserved for the first waiter in its queue. read
// must come from [inspect.Inspector.Get], since polling does not read the queue of a free lock.
func (s *Survey) RecordQueue(read inspect.Snapshot) {
	for _, l := range read.Locks {
		if reservationOf(l) != nil {
			s.Reserved = l
		}
	}
}

func reservationOf(l *inspect.Lock) *inspect.Finding {
	return Case{Lock: l}.findingWithID(evidence.FindingReserved)
}

// ReservedIn returns the keys of the locks in read that are free, but reserved for the first waiter in their queue. It
// omits muted locks, and locks that were held at some time during the run.
func (s *Survey) ReservedIn(read inspect.Snapshot) (keys []string) {
	for _, l := range read.Locks {
		if reservationOf(l) == nil || l.Muted {
			continue
		}
		i := slices.IndexFunc(s.Locks, hasKey(l.ID.Key))
		if i < 0 || !s.wasHeld(s.Locks[i]) {
			keys = append(keys, l.ID.Key)
		}
	}
	return keys
}

// AddStalledQueues adds a lock to the suspects if both snapshots show it free and reserved, and no waiter has acquired
// it in between. A queue whose waiters time out in turn moves too, but makes no progress.
func (s *Survey) AddStalledQueues(first, second inspect.Snapshot) {
	for _, l := range second.Locks {
		key := l.ID.Key
		i := slices.IndexFunc(first.Locks, hasKey(key))
		isListed := func(c *Case) bool { return c.Lock.ID.Key == key }
		if i < 0 || slices.ContainsFunc(s.Problems, isListed) {
			continue
		}
		timedOut, isStalled := queueProgress(first.Locks[i], l, latestServerTime(&second))
		if !isStalled {
			continue
		}
		if !slices.ContainsFunc(s.Locks, hasKey(key)) {
			s.Checked++
		}
		c := Of(&second, l)
		c.Conclusion = inspect.SeemsSuspect
		c.Suspicion = Unusual
		c.waitersTimeOut = timedOut > 0
		s.Suspects = append(slices.DeleteFunc(s.Suspects, isListed), &c)
	}
	sortCases(s.Suspects)
}

// queueProgress compares two reads of a free lock, the second at the time now. The queue is stalled unless a waiter has
// left its head before its own deadline, as one does that acquires the lock. timedOut counts those that have left.
func queueProgress(before, after *inspect.Lock, now time.Time) (timedOut int, isStalled bool) {
	if reservationOf(before) == nil || reservationOf(after) == nil {
		return 0, false
	}
	// A thread that has had its turn queues again under the same name, but with a later deadline.
	head := after.WaiterList[0]
	isHead := func(w dialect.Waiter) bool { return w.Token == head.Token && w.Until.Equal(head.Until) }
	for _, w := range before.WaiterList {
		if isHead(w) {
			break
		}
		if w.Until.IsZero() || w.Until.After(now) {
			return 0, false
		}
		timedOut++
	}
	return timedOut, true
}

// latestServerTime is the time by which a snapshot's queues were read. Deadlines are by the waiters' clocks, to which a
// server's is likely nearer than this machine's.
func latestServerTime(s *inspect.Snapshot) time.Time {
	const queueReadTime = 500 * time.Millisecond // the queues are read after the locks
	var offsets []time.Duration
	for _, n := range s.Target.Nodes {
		if n.ClockOffset.Known {
			offsets = append(offsets, n.ClockOffset.Value)
		}
	}
	if len(offsets) == 0 {
		return s.At.Add(queueReadTime)
	}
	return s.At.Add(slices.Max(offsets) + queueReadTime)
}

// stalledQueues follows the number of locks in the headline, if all suspects are reserved.
func (s *Survey) stalledQueues() text.Safe {
	reserved := words.Verb(len(s.Suspects), " is", " are") + " not held, but reserved for "
	if slices.ContainsFunc(s.Suspects, func(c *Case) bool { return c.waitersTimeOut }) {
		return reserved + "waiters that time out in turn. No acquisition was seen."
	}
	return reserved + "a waiter that does not take its turn."
}

func (c Case) hasReservation() bool { return reservationOf(c.Lock) != nil }

// withQueue returns a version of the lock that shows it to be free and reserved for a queued waiter: either the case's
// own Lock, or the separately read [Run.Reserved]. It is nil if neither shows a reservation.
func (c explainedLock) withQueue() *inspect.Lock {
	switch {
	case c.hasReservation():
		return c.Lock
	case c.Run.Reserved != nil && c.Run.Reserved.ID.Key == c.Lock.ID.Key:
		return c.Run.Reserved
	}
	return nil
}

func (c explainedLock) isReserved() bool {
	hasOtherAnswer := c.Class() == Problem || c.Run.renewingHosts() > 0
	return c.withQueue() != nil && !hasOtherAnswer
}

// reserved is the answer about a lock that is reserved for a waiter. Without a trace it only describes the queue, since
// polling may have missed short holds.
func (c explainedLock) reserved() Answer {
	const emptyQueue = "If that waiter has stopped, delete this lock's redisson_lock_queue and redisson_lock_timeout keys " +
		"with one DEL. Waiters that still run then lose their place, and may sleep for minutes."
	finding := reservationOf(c.withQueue())
	answer := Answer{Evidence: []Fact{{AboutWaiting, words.Prose(finding.Text)}}}
	step := Step{Kind: StepWait, Advice: words.Prose(finding.Advice)}
	if c.Run.Traced == 0 || c.isLittleTraced() {
		answer.Sentence = c.key + " has " + words.Plural(c.withQueue().Waiters.Value, "client", "clients") +
			" in its queue. It is not held now" + c.butLittleTraced() + ", so short holds may be missed."
	} else {
		answer.Sentence = c.key + " is not held, but reserved for a waiter."
		step.Advice += " " + emptyQueue
	}
	answer.Steps = []Step{step}
	return answer
}
