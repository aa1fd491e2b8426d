package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// A suspect may be healthy, so dlock advises its release only if the user has asked about that lock. This file words
// the step that is given instead: what would show whether the suspect is stuck.

// whatSettles returns a step that advises waiting, if that will show whether a suspect is stuck. subject is how the
// advice refers to the lock, such as "it".
func (w Writer) whatSettles(c Case, subject text.Safe) (step Step, canWait bool) {
	now := w.Snapshot.At
	switch {
	case w.canWaitUntil(c.Due):
		advice := "If nothing changes, " + subject + " counts as a problem " + w.whenDue(c.Due) + "."
		return w.withNextVerdict(c, Step{Kind: StepWait, Advice: advice, Lead: "To wait for that:"}), true
	case c.awaitsFirstRenewal():
		const precision = 10 * time.Second // round up, since the estimate shifts a little with each poll
		due := text.TimeOfDay(c.Holder.Due.Truncate(precision).Add(precision), now, time.TimeOnly)
		return Step{Kind: StepWait, Advice: "A holder that renews would probably do so by " + due + "."}, true
	}
	return Step{}, false
}

// whenDue says when a suspect becomes a problem. The live view keeps watching, so it gets a countdown such as "in 20s".
// dlock why instead says how long one run must last, since its next run starts again without any evidence.
func (w Writer) whenDue(due time.Time) text.Safe {
	since := func(start time.Time) text.Safe {
		return text.Steady(text.RoundUp(max(time.Second, due.Sub(start)), time.Second))
	}
	if w.Voice.Live {
		return "in " + since(w.Snapshot.At)
	}
	return "once a single run has watched it for " + since(cmp.Or(w.Run.Began, w.Snapshot.At))
}

// awaitsFirstRenewal reports whether it is still too early to have seen a suspect's first renewal, which would come
// before the lock expires. Such a lock may be a healthy leader's, and waiting for the renewal would show that.
func (c Case) awaitsFirstRenewal() bool {
	l := c.Lock
	isKnown := c.Usual.Known || c.Standing == inspect.Lapsed
	if c.Class() != Suspect || !l.OnRedis() || isKnown || c.Holder.Alive() {
		return false
	}
	isPending := c.Holder.Renewal == inspect.RenewalUnknown && c.Holder.Due.After(c.at)
	return isPending && c.Holder.Due.Before(l.Expiry.At)
}

// askAbout is the step after a list of suspects that suggests dlock why KEY for the suspect c. subject is how the text
// refers to that lock, such as "the first lock".
func (w Writer) askAbout(c Case, subject text.Safe) Step {
	settles, canWait := w.whatSettles(c, subject)
	if canWait && w.canWaitUntil(c.Due) {
		subject = "it"
	}
	return w.withNextVerdict(c, Step{Advice: settles.Advice, Lead: "If " + subject + " belongs to the work that is stuck:"})
}

// ExplainUnasked is [Writer.Explain] for a lock that the user has not chosen, such as the one under the cursor. It
// advises a release only if the lock is a problem.
func (w Writer) ExplainUnasked(c Case) Answer {
	answer := w.Explain(c)
	isRelease := func(s Step) bool { return s.Kind == StepRelease }
	if c.Lock.ReportedProblem() != nil { // no release rests on that
		c = Of(w.Snapshot, c.Lock.WithoutReportedProblem())
	}
	if c.Class() == Problem || !answer.hasRelease() {
		return answer
	}
	answer.Steps = slices.DeleteFunc(answer.Steps, isRelease)
	if len(answer.Steps) > 0 {
		return answer
	}
	step := Step{Kind: StepCheck, Advice: "Only a check of its holder can show whether it is stuck."}
	if c.Due.After(w.Snapshot.At) {
		due := text.TimeOfDay(c.Due, w.Snapshot.At, "15:04")
		step = Step{Kind: StepWait, Advice: "If nothing changes, it counts as a problem at " + due + "."}
	}
	answer.Steps = []Step{step}
	return answer
}
