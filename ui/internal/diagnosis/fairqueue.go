package diagnosis

import (
	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/words"
)

// A fair lock without a holder admits only its first waiter, so dead waiters block it. A healthy one is in the same
// state between any two holds. Its queue therefore counts only if no holder was seen.

// IsTriedButFree reports whether clients use the named lock, and neither a poll nor the trace has seen a holder.
func (s *Survey) IsTriedButFree() bool {
	c := s.Asked
	if c == nil || c.missing || s.IsAmbiguous() {
		return false
	}
	return c.Lock.OnRedis() && c.Lock.Companion == nil && !s.wasHeld(c.Lock)
}

// NoteQueue takes a Get of the named lock, since polling reads no queue of a free lock.
func (s *Survey) NoteQueue(read inspect.Snapshot) {
	for _, l := range read.Locks {
		if reservationOf(l) != nil {
			s.Reserved = l
		}
	}
}

func reservationOf(l *inspect.Lock) *inspect.Finding {
	return Case{Lock: l}.findingWithID(evidence.FindingReserved)
}

func (c explainedLock) isReserved() bool {
	hasQueue := c.Run.Reserved != nil && c.Run.Reserved.ID.Key == c.Lock.ID.Key
	hasOtherAnswer := c.Class() == Problem || c.Run.renewingHosts() > 0
	return hasQueue && !hasOtherAnswer
}

// reserved states only the queue without a trace, since polling misses short holds.
func (c explainedLock) reserved() Answer {
	const emptyQueue = "If that waiter has stopped, delete this lock's redisson_lock_queue and redisson_lock_timeout keys " +
		"with one DEL. Waiters that still run then lose their place, and may sleep for minutes."
	finding := reservationOf(c.Run.Reserved)
	answer := Answer{Evidence: []Fact{{AboutWaiting, words.Prose(finding.Text)}}}
	step := Step{Kind: StepWait, Advice: words.Prose(finding.Advice)}
	if c.Run.Traced == 0 || c.isLittleTraced() {
		answer.Sentence = c.key + " has " + words.Plural(c.Run.Reserved.Waiters.Value, "client", "clients") +
			" in its queue. It is not held now" + c.butLittleTraced() + ", so short holds may be missed."
	} else {
		answer.Sentence = c.key + " is not held, but reserved for a waiter."
		step.Advice += " " + emptyQueue
	}
	answer.Steps = []Step{step}
	return answer
}
