package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/release/policy"
	"dlock/ui/text"
)

// With INCR or GETSET, each refused attempt changes the value, which polling takes for a release and a new hold.
// This file has the answer about a named key whose trace shows that there was no release. It raises no alarm,
// since a counter gets the same commands.

// IsOnlyRewritten reports whether the holds that polling has seen of a lock are only changes of its value.
func (w Writer) IsOnlyRewritten(c Case) bool {
	commands := w.commandsOn(c)
	if !slices.ContainsFunc(commands, isRewrite) || slices.ContainsFunc(commands, mayChangeHolder) {
		return false
	}
	mayMissDeletion := w.isLittleTraced() || c.hasEvent(inspect.Released)
	valueChanged := c.Lock.Hot() || c.hasEvent(inspect.HandedOver)
	hasOtherVerdict := c.Class() == Problem || c.mayOverlap() || c.Lock.Muted || !c.Lock.Sure()
	return valueChanged && !mayMissDeletion && !hasOtherVerdict
}

func (c Case) hasEvent(kind inspect.EventKind) bool {
	return slices.ContainsFunc(c.Lock.History, func(e inspect.Event) bool { return e.Kind == kind })
}

// rewritten leaves out the age, the holder and the usual hold time, which all rest on the changing value.
func (c explainedLock) rewritten() Answer {
	facts := []Fact{{AboutWaiting, c.possibleWaiters()}, {AboutExpires, c.expires()}}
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
