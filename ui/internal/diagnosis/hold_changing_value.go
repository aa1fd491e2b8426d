package diagnosis

import (
	"cmp"
	"slices"
	"strconv"

	"dlock/inspect"
	"dlock/inspect/release/policy"
	"dlock/inspect/trace"
	"dlock/ui/internal/text"
)

// The value of some locks changes without a release. That happens when a refused client has tried INCR or GETSET, or
// when two holders each renew with a plain SET. Polling mistakes each change for a new hold. This file has the answer
// about such a key. The answer raises no alarm, since a counter, or a flag that several clients set, gets the same
// commands.

// IsOnlyRewritten reports whether a lock's value changes with no sign of a release.
func (w Writer) IsOnlyRewritten(c Case) bool {
	return c.Lock.IsCertain() && w.isRewritten(c) || w.isUntracedCount(c)
}

// isRewritten reports whether a trace shows that the key's value changes without a release. Unlike
// [Writer.IsOnlyRewritten], it does not require the key to be a certain lock.
func (w Writer) isRewritten(c Case) bool {
	mayMissDeletion := w.isLittleTraced() || c.hasEvent(inspect.Released)
	hasOtherVerdict := c.Class() == Problem || c.mayOverlap() || c.Lock.Muted
	if mayMissDeletion || hasOtherVerdict {
		return false
	}
	if w.Run.Literal != nil { // commands are counted only on the key as it was typed
		return c.valueChanged() && c.isUnacquiredNumber()
	}
	if w.isOverwritten(c) {
		return true
	}
	commands := w.commandsOn(c)
	if !slices.ContainsFunc(commands, isRewrite) || slices.ContainsFunc(commands, mayEndHold) {
		return false
	}
	return c.valueChanged() || keepIncrementing(commands)
}

// isOverwritten reports whether clients replace the value, and the key was neither deleted nor seen to expire.
func (w Writer) isOverwritten(c Case) bool {
	commands := w.commandsOn(c)
	mayDelete := func(sent trace.CommandCount) bool { return mayEndHold(sent) && !isStore(sent) }
	isOnlyStored := slices.ContainsFunc(commands, isStore) && !slices.ContainsFunc(commands, mayDelete)
	// If the trace has counted several acquisitions, the lock was released between them, even without a DEL: some
	// clients release with SET key 0.
	changesHands := c.Lock.TraceResult != nil && c.Lock.TraceResult.Acquisitions > 1
	if !isOnlyStored || changesHands || c.wasFree() || c.anyHoldExpired() {
		return false
	}
	// If clients wait, the counted SETs may be their refused SET NX, and a changed value may follow a real release that
	// fell between two MONITOR samples. Require several changes then.
	neededHandovers := 1
	if c.Demand.Certain() {
		neededHandovers = repeatedly
	}
	return c.Lock.Hot() || c.countEvents(inspect.HandedOver) >= neededHandovers
}

func isStore(c trace.CommandCount) bool {
	return slices.Contains([]string{"SET", "SETEX", "PSETEX", "MSET", "MSETEX"}, c.Name)
}

// mayEndHold reports whether a command may end a hold. SETNX cannot, since it changes nothing while the key exists.
func mayEndHold(c trace.CommandCount) bool { return mayChangeHolder(c) && c.Name != "SETNX" }

// keepIncrementing reports whether clients increment the key repeatedly, which changes its value even if polling misses
// that. GETSET does not count, since it may write the same value.
func keepIncrementing(commands []trace.CommandCount) bool {
	increments := 0
	for _, c := range commands {
		if isIncrement(c) {
			increments += c.Count
		}
	}
	return increments >= repeatedly
}

// isUnacquiredNumber reports whether the lock stores a count or a timestamp, and no acquisition was seen.
func (c Case) isUnacquiredNumber() bool {
	holder, _ := c.Lock.Holder()
	_, err := strconv.ParseFloat(holder.Token, 64)
	return err == nil && c.Lock.State == inspect.Held && !c.wasAcquired()
}

// seemsIncremented reports whether a key's value has changed, although the key was never seen to be acquired or free.
// The value must be a number, or be masked, since a mask may hide a number.
func (c Case) seemsIncremented() bool {
	if !c.valueChanged() || c.wasAcquired() || c.wasFree() || c.hasEvent(inspect.Released) {
		return false
	}
	return c.isUnacquiredNumber() || c.client().Masked
}

func (c Case) wasAcquired() bool {
	return c.Lock.WasTaken() || c.Lock.TraceResult != nil && c.Lock.TraceResult.Acquisitions > 0
}

func (c Case) valueChanged() bool { return c.Lock.Hot() || c.hasEvent(inspect.HandedOver) }

func (c Case) wasFree() bool { return c.Lock.WasTaken() || c.hasEvent(inspect.Ended) }

func (c Case) hasEvent(kind inspect.EventKind) bool { return c.countEvents(kind) > 0 }

func (c Case) countEvents(kind inspect.EventKind) (count int) {
	for _, e := range c.Lock.History {
		if e.Kind == kind {
			count++
		}
	}
	return count
}

const checkForNX = "If it is a lock, check that the code acquires it with NX, and renews it only if it has its own token."

// rewritten is the answer about a lock whose value changes without a release. It omits the age and the usual hold time,
// since polling has taken each change for a new hold.
func (c explainedLock) rewritten() Answer {
	if c.Run.Literal != nil {
		const lead = "To see whether clients release it, give the whole key:"
		return Answer{
			Sentence: c.key + " " + neverFree,
			Steps:    []Step{{Lead: lead, Commands: c.Why(c.Lock.ID.Key)}},
		}
	}
	waiting := c.possibleWaiters()
	if c.Demand.Certain() {
		waiting = c.waiting()
	}
	// After INCR or GETSET, the value may be that of a refused client.
	namesHolder := c.isOverwritten(c.Case) && c.client().IsKnown()
	facts := []Fact{{AboutWaiting, waiting}, {AboutHolder, onlyIf(namesHolder, c.holder())}, {AboutExpires, c.expires()}}
	answer := Answer{
		Sentence: c.key + " keeps changing its value, but no client was seen to delete it",
		Evidence: slices.DeleteFunc(facts, func(f Fact) bool { return f.Text == "" }),
	}
	if c.isOverwritten(c.Case) {
		answer.Sentence += ", and it was not seen to expire. " +
			"It may be a heartbeat, a shared marker, or a lock whose holders overwrite each other."
		answer.Steps = []Step{{Kind: StepCheck, Advice: checkForNX}}
		return answer
	}
	answer.Sentence += ". It may be a counter, or a held lock that each refused attempt changes."
	answer.Steps = []Step{c.endRewritten()}
	return answer
}

// withStepIfRewritten adds a step to the answer about a possible lock whose value keeps changing. The answer would
// otherwise have no step, since each change looks like a healthy handover.
func (c explainedLock) withStepIfRewritten(a Answer) Answer {
	isHeldLock := c.Lock.State == inspect.Held && !c.looksLikeData()
	if len(a.Steps) > 0 || !isHeldLock || c.Lock.Muted {
		return a
	}
	isUnexplained := c.seemsIncremented()
	switch {
	case c.isRewritten(c.Case), isUnexplained && c.Run.Literal != nil:
		rewritten := c.rewritten()
		a.Sentence = rewritten.Sentence
		a.Steps = rewritten.Steps
	case isUnexplained && c.lacksCommands(): // without enough tracing, this may also be a busy, healthy lock
		a.Steps = []Step{{Kind: StepCheck, Advice: "Its value keeps changing. " + checkRefusedClients}}
	}
	return a
}

// endRewritten is the step for a lock whose value keeps changing. It has no release command: without a stable token, a
// command could not be limited to this hold, and might remove a later holder's lock.
func (c explainedLock) endRewritten() Step {
	const check = "If work is stuck, make sure in the code that this is a lock, and that its holder is not running. "
	var then text.Safe = "Then stop the clients that try it, and repeat this."
	if policy.Allows(c.Lock, policy.ByForce) {
		then = "Then use dlock release" + c.databaseOption() + " with --force, which frees it whichever client holds it."
	}

	switch {
	case c.wasFree():
		return Step{Kind: StepWait, Advice: "It was free during this run. If work stays stuck, repeat this."}
	case c.FreesItself && c.Run.renewingHosts() == 0:
		return Step{Kind: StepWait, Advice: c.untilExpiry()}
	}
	return Step{Kind: StepCheck, Advice: check + then}
}

// The rest of this file is about a lock that clients acquire with INCR, when no trace shows whether they release it. A
// refused client's INCR changes the value too, and polling mistakes that for a new hold.

// KeepsChanging and neverFree are verdicts. In a sentence they follow the lock's key.
const (
	KeepsChanging = "keeps changing its value"
	neverFree     = KeepsChanging + ", but was not seen to be free."
)

const checkRefusedClients = "If work is stuck, check in the code whether refused clients change it. " +
	"If so, stop them, and repeat this."

// isUntracedCount reports whether a lock seems to change hands only because its value, a number, keeps rising, and
// there is too little trace to tell whether clients release it.
func (w Writer) isUntracedCount(c Case) bool {
	l := c.Lock
	if !l.OnRedis() || !l.IsCertain() || !w.lacksCommands() {
		return false
	}
	seemsBusy := c.Conclusion == inspect.SeemsHealthy || c.Conclusion == inspect.SeemsUndecided && l.Hot()
	hasOtherVerdict := c.Class() != Other || c.mayOverlap() || l.Muted
	mayHaveEndedHold := slices.ContainsFunc(w.commandsOn(c), mayEndHold)
	return seemsBusy && !hasOtherVerdict && !mayHaveEndedHold && c.onlyCountsUp()
}

// OnlyCountsUp reports whether a lock's value is a number that has only risen, as with INCR, and nothing else shows
// that the lock has had a new holder.
func OnlyCountsUp(l *inspect.Lock) bool {
	return Case{Lock: l, Assessment: inspect.Assessment{CountsUp: l.CountsUp()}}.onlyCountsUp()
}

func (c Case) onlyCountsUp() bool {
	if !c.CountsUp || !c.Lock.OnRedis() {
		return false
	}
	return c.seemsIncremented() && !c.WasDeletedByOther() && !c.anyHoldExpired()
}

// CountSentence is the verdict on a lock for which [OnlyCountsUp] is true. subject stands for the lock.
func CountSentence(subject text.Safe) text.Safe {
	return subject + " " + neverFree + " It may be a busy lock, or a stuck one that each refused attempt changes."
}

// lacksCommands reports whether the trace is missing, or too short to show that no client deletes a key.
func (w Writer) lacksCommands() bool { return w.Run.Traced == 0 || w.isLittleTraced() }

// untracedCount is the answer about a lock whose value is a rising number, if there is too little trace to explain the
// rise. It omits the age and the usual hold time, since polling has mistaken each change for a new hold.
func (c explainedLock) untracedCount() Answer {
	facts := []Fact{{AboutWaiting, c.waiting()}, {AboutExpires, c.expires()}}
	return Answer{
		Sentence: CountSentence(cmp.Or(c.Subject, c.key)),
		Evidence: slices.DeleteFunc(facts, func(f Fact) bool { return f.Text == "" }),
		Steps:    []Step{{Kind: StepCheck, Advice: checkRefusedClients}},
	}
}
