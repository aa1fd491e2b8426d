package diagnosis

import (
	"slices"
	"strconv"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/release/policy"
	"dlock/ui/text"
)

// With INCR or GETSET, each refused attempt changes the value, which polling takes for a release and a new hold.
// This file has the answer about a named key whose trace shows that there was no release. It raises no alarm,
// since a counter gets the same commands.

// IsOnlyRewritten reports whether a lock's value changes with no sign of a release.
func (w Writer) IsOnlyRewritten(c Case) bool {
	mayMissDeletion := w.isLittleTraced() || c.hasEvent(inspect.Released)
	hasOtherVerdict := c.Class() == Problem || c.mayOverlap() || c.Lock.Muted || !c.Lock.Sure()
	if mayMissDeletion || hasOtherVerdict {
		return false
	}
	valueChanged := c.Lock.Hot() || c.hasEvent(inspect.HandedOver)
	if w.Run.Literal != nil { // commands are counted only on the key as it was typed
		return valueChanged && c.isUnacquiredNumber()
	}
	commands := w.commandsOn(c)
	if !slices.ContainsFunc(commands, isRewrite) || slices.ContainsFunc(commands, mayEndHold) {
		return false
	}
	return valueChanged || keepIncrementing(commands)
}

// mayEndHold excepts SETNX, which changes nothing while the key exists.
func mayEndHold(c trace.CommandCount) bool { return mayChangeHolder(c) && c.Name != "SETNX" }

// keepIncrementing shows changes that polling has missed. GETSET shows none, since it may write the same value.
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
	wasAcquired := c.hasEvent(inspect.Taken) || c.Lock.Heard != nil && c.Lock.Heard.Acquisitions > 0
	return err == nil && c.Lock.State == inspect.Held && !wasAcquired
}

func (c Case) hasEvent(kind inspect.EventKind) bool {
	return slices.ContainsFunc(c.Lock.History, func(e inspect.Event) bool { return e.Kind == kind })
}

// rewritten leaves out the age, the holder and the usual hold time, which all rest on the changing value.
func (c explainedLock) rewritten() Answer {
	if c.Run.Literal != nil {
		const lead = "To see whether clients release it, give the whole key:"
		return Answer{
			Sentence: c.key + " keeps changing its value, but was not seen to be free.",
			Steps:    []Step{{Lead: lead, Commands: c.Why(c.Lock.ID.Key)}},
		}
	}
	waiting := c.possibleWaiters()
	if c.Demand.Certain() {
		waiting = c.waiting()
	}
	facts := []Fact{{AboutWaiting, waiting}, {AboutExpires, c.expires()}}
	return Answer{
		Sentence: c.key + " keeps changing its value, but no client was seen to delete it. " +
			"It may be a counter, or a held lock that each refused attempt changes.",
		Evidence: slices.DeleteFunc(facts, func(f Fact) bool { return f.Text == "" }),
		Steps:    []Step{c.endRewritten()},
	}
}

// endRewritten has no command that a script could run: no token identifies the hold, so no release is guarded.
func (c explainedLock) endRewritten() Step {
	const check = "If work is stuck, make sure in the code that this is a lock, and that its holder is not running. "
	var then text.Safe = "Then stop the clients that try it, and repeat this."
	if policy.Allows(c.Lock, policy.ByForce) {
		then = "Then use dlock release with --force, which frees it whichever client holds it."
	}

	wasFree := c.hasEvent(inspect.Taken) || c.hasEvent(inspect.Ended)
	switch {
	case wasFree:
		return Step{Kind: StepWait, Advice: "It was free during this run. If work stays stuck, repeat this."}
	case c.FreesItself && c.Run.renewingHosts() == 0:
		return Step{Kind: StepWait, Advice: c.untilExpiry()}
	}
	return Step{Kind: StepCheck, Advice: check + then}
}
