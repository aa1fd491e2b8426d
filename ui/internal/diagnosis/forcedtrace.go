package diagnosis

import (
	"slices"

	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file has the steps for a server that lacks what a safe trace needs, such as RESET.

const forcedTraceRisk = "dlock who --force traces this server without the safety checks: " +
	"MONITOR can slow it, and can fill its memory if dlock is suspended."

// whoCommand returns the command that traces the locks of some globs.
func (w Writer) whoCommand(globs []string, length string) []text.Safe {
	if w.Run.TraceNeedsForce {
		return w.command("who", globs, "--force", "--for", length)
	}
	return w.command("who", globs, "--for", length)
}

// withForcedTrace adds the way to trace to the gap that the missing trace has left. Only the first command is
// printed, so it adds none if one of the other gaps has one.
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
