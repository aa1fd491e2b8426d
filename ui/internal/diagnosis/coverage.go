package diagnosis

import (
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file says that a trace has covered little of a run, and what helps.

// isLittleTraced reports whether Redis was traced for less than half of the run. It is false without a run.
func (w Writer) isLittleTraced() bool {
	if w.Run.Began.IsZero() || !w.Snapshot.Target.OnRedis() {
		return false
	}
	return w.Run.Traced < w.Snapshot.At.Sub(w.Run.Began)/2
}

// butLittleTraced continues a sentence that would otherwise reassure, or is "".
func (w Writer) butLittleTraced() text.Safe {
	return onlyIf(w.isLittleTraced(), ", but clients "+w.tracedShare())
}

// littleTracedNote is a sentence of its own, or "".
func (w Writer) littleTracedNote() text.Safe {
	return onlyIf(w.isLittleTraced(), "Clients "+w.tracedShare()+".")
}

func (w Writer) tracedShare() text.Safe {
	if w.Run.Traced == 0 {
		return "were not traced"
	}
	elapsed := w.Snapshot.At.Sub(w.Run.Began)
	return "were traced for only " + text.Brief(w.Run.Traced) + " of " + text.Brief(elapsed)
}

const givePrefix = `If your locks have no word such as "lock" in their names, give their prefix, ` +
	"as in dlock why 'billing:*'."

// seeMoreClients is the step after a short trace. The prefix comes first, since it does not slow the server.
func (s *Survey) seeMoreClients() Step {
	if s.Count() > 0 {
		return Step{}
	}
	var budget text.Safe
	if s.BetterBudgetMB > 0 && s.NoTrace == "" { // a server that refuses samples must not get more
		budget = "--sample-budget " + words.Number(s.BetterBudgetMB) + "MB traces more, but slows the server's clients."
	}
	return Step{Advice: words.Join(" ", onlyIf(s.isSearch(), givePrefix), budget)}
}
