package diagnosis

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Polling takes each INCR of a refused client for a new hold. This file has the answer about a lock that stores such
// a count, if no trace shows whether clients release it.

// KeepsChanging and neverFree follow the key.
const (
	KeepsChanging = "keeps changing its value"
	neverFree     = KeepsChanging + ", but was not seen to be free."
)

const checkRefusedClients = "If work is stuck, check in the code whether refused clients change it. " +
	"If so, stop them, and repeat this."

// isUntracedCount reports whether a lock seems to change hands only because its count changes.
func (w Writer) isUntracedCount(c Case) bool {
	l := c.Lock
	if !l.OnRedis() || !l.Sure() || !w.lacksCommands() {
		return false
	}
	seemsBusy := c.Conclusion == inspect.SeemsHealthy || c.Conclusion == inspect.SeemsUndecided && l.Hot()
	hasOtherVerdict := c.Class() != Other || c.mayOverlap() || l.Muted
	mayHaveEndedHold := slices.ContainsFunc(w.commandsOn(c), mayEndHold)
	return seemsBusy && !hasOtherVerdict && !mayHaveEndedHold && c.onlyCountsUp()
}

// OnlyCountsUp reports whether a lock's count has risen, and nothing else shows that it has changed hands.
func OnlyCountsUp(l *inspect.Lock) bool {
	return Case{Lock: l, Assessment: inspect.Assessment{CountsUp: l.CountsUp()}}.onlyCountsUp()
}

func (c Case) onlyCountsUp() bool {
	if !c.CountsUp || !c.Lock.OnRedis() {
		return false
	}
	return c.seemsIncremented() && !c.WasDeletedByOther() && !c.anyHoldExpired()
}

// CountSentence is what [OnlyCountsUp] shows of a lock.
func CountSentence(subject text.Safe) text.Safe {
	return subject + " " + neverFree + " It may be a busy lock, or a stuck one that each refused attempt changes."
}

// lacksCommands reports whether too few of the clients' commands were counted to show that none deletes a key.
func (w Writer) lacksCommands() bool { return w.Run.Traced == 0 || w.isLittleTraced() }

// untracedCount leaves out the age and the usual hold time, which rest on the changing value.
func (c explainedLock) untracedCount() Answer {
	facts := []Fact{{AboutWaiting, c.waiting()}, {AboutExpires, c.expires()}}
	return Answer{
		Sentence: CountSentence(cmp.Or(c.Subject, c.key)),
		Evidence: slices.DeleteFunc(facts, func(f Fact) bool { return f.Text == "" }),
		Steps:    []Step{{Kind: StepCheck, Advice: checkRefusedClients}},
	}
}
