package diagnosis

import (
	"dlock/ui/text"
	"dlock/ui/words"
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

// withForcedTrace adds the way to trace to the gap that the missing trace has left.
func (s *Survey) withForcedTrace(w Writer, gap Gap) Gap {
	if !s.TraceNeedsForce || gap.What == "" {
		return gap
	}
	globs := s.Globs
	if len(s.Keys) > 0 {
		globs = []string{asGlob(s.Keys[0])}
	}
	gap.Step = Step{
		Kind:     StepTrace,
		Advice:   words.Join(" ", gap.Step.Advice, forcedTraceRisk),
		Lead:     "To trace it anyway:",
		Commands: w.whoCommand(globs, "15s"),
	}
	return gap
}
