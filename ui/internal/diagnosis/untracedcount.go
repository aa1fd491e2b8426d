package diagnosis

import (
	"cmp"
	"slices"

	"dlock/inspect"
)

// Polling takes each INCR of a refused client for a new hold. This file has the answer about a lock that stores such
// a count, if no trace shows whether clients release it.

// neverFree follows the key.
const neverFree = "keeps changing its value, but was not seen to be free."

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
	hasEndedHold := c.WasDeletedByOther() || c.anyHoldExpired() || slices.ContainsFunc(w.commandsOn(c), mayEndHold)
	return seemsBusy && !hasOtherVerdict && !hasEndedHold && c.CountsUp && c.seemsIncremented()
}

// lacksCommands reports whether too few of the clients' commands were counted to show that none deletes a key.
func (w Writer) lacksCommands() bool { return w.Run.Traced == 0 || w.isLittleTraced() }

// untracedCount leaves out the age and the usual hold time, which rest on the changing value.
func (c explainedLock) untracedCount() Answer {
	const doubt = "It may be a busy lock, or a stuck one that each refused attempt changes."
	facts := []Fact{{AboutWaiting, c.waiting()}, {AboutExpires, c.expires()}}
	return Answer{
		Sentence: cmp.Or(c.Subject, c.key) + " " + neverFree + " " + doubt,
		Evidence: slices.DeleteFunc(facts, func(f Fact) bool { return f.Text == "" }),
		Steps:    []Step{{Kind: StepCheck, Advice: checkRefusedClients}},
	}
}
