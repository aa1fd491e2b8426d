package diagnosis

import (
	"cmp"
	"time"

	"dlock/ui/internal/words"
)

// A normal run misses clients that try only a few times a minute, and faults that are as rare. This file suggests a
// longer one.

// LongerRun is the length of the run that an answer without a problem suggests.
const LongerRun = time.Minute

// LongerRunOption returns the option --for with the length [LongerRun].
func LongerRunOption() []string { return lengthOption(LongerRun) }

// WatchLonger is the step that repeats the user's command for [LongerRun], with further options. It is zero if the
// survey has a problem, or has already lasted that long. It is also zero if more time cannot help, as when the server
// has stopped replying.
func (s *Survey) WatchLonger(w Writer, options ...string) Step {
	if s.Count()+s.CountVoteProblems() > 0 || s.Elapsed() >= LongerRun || s.Stalled {
		return Step{}
	}
	options = append(options, LongerRunOption()...)
	step := Step{Kind: StepWait, Lead: "To watch for longer:", IsLongerRun: true}
	if s.Pair != nil {
		step.Lead = "To watch database " + words.Number(s.Target.DB) + " for longer:"
	}

	switch {
	case s.Asked == nil:
		step.Commands = w.command("why", s.Globs, options...)
	case s.Asked.isDenied(), s.IsMissing() && s.IsInOtherDatabase():
		return Step{}
	default:
		step.Commands = w.Why(cmp.Or(s.Literal, s).Keys[0], options...)
	}
	return step
}
