package diagnosis

import (
	"slices"

	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file says that a trace has covered only a small part of a run, and how to trace more.

// isLittleTraced reports whether Redis was traced for less than half of the run. It is false in the live view, which
// has no run.
func (w Writer) isLittleTraced() bool {
	if w.Run.Began.IsZero() || !w.Snapshot.Target.OnRedis() {
		return false
	}
	return w.Run.Traced < w.Snapshot.At.Sub(w.Run.Began)/2
}

// butLittleTraced is a clause such as ", but clients were not traced". Callers append it to a reassuring sentence such
// as "No lock was found". It is "" unless [Writer.isLittleTraced].
func (w Writer) butLittleTraced() text.Safe {
	return onlyIf(w.isLittleTraced(), ", but clients "+w.tracedShare())
}

// littleTracedNote says the same as butLittleTraced in a sentence of its own, or is "".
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

// seeMoreClients is the step for a run without a problem that was traced only briefly. It first advises giving the
// locks' prefix, which does not slow the server, and then a larger --sample-budget, which does.
func (s *Survey) seeMoreClients() Step {
	if s.Count() > 0 {
		return Step{}
	}
	var budget text.Safe
	if s.BetterBudgetMB > 0 && s.NoTrace == "" { // do not advise more sampling if the last sample failed
		budget = "--sample-budget " + words.Number(s.BetterBudgetMB) + "MB traces more, but slows the server's clients."
	}
	return Step{Advice: words.Join(" ", onlyIf(s.isSearch(), givePrefix), budget)}
}

// The rest of this file is about a server that dlock does not trace by default, because it lacks something that safe
// tracing needs, such as the RESET command.

const forcedTraceRisk = "dlock who --force traces this server without the safety checks: " +
	"MONITOR can slow it, and can fill its memory if dlock is suspended."

// whoCommand returns the command that traces the locks of some globs.
func (w Writer) whoCommand(globs []string, length string) []text.Safe {
	if w.Run.TraceNeedsForce {
		return w.command("who", globs, "--force", "--for", length)
	}
	return w.command("who", globs, "--for", length)
}

// withForcedTrace adds the advice to use dlock who --force to the gap about the missing trace. An answer prints only
// the first command among its gaps, so this gap gets the advice without a command if another gap has a command.
func (s *Survey) withForcedTrace(w Writer, gap Gap, others []Gap) Gap {
	if !s.TraceNeedsForce || gap.What == "" {
		return gap
	}
	advice := words.Join(" ", gap.Step.Advice, forcedTraceRisk)
	if slices.ContainsFunc(others, Gap.hasCommand) {
		gap.Step = Step{Advice: advice}
		return gap
	}

	globs := s.Globs
	if len(s.Keys) > 0 {
		globs = []string{asGlob(s.Keys[0])}
	}
	gap.Step = Step{
		Kind:     StepTrace,
		Advice:   advice,
		Lead:     "To trace it anyway:",
		Commands: w.whoCommand(globs, "15s"),
	}
	return gap
}
