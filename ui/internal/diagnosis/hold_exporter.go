package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// explainReported is the answer about a lock that has a problem from an exporter. All that it says about the present
// hold, and so any release, rests on this run's own evidence.
func (w Writer) explainReported(c Case) Answer {
	own := Of(w.Snapshot, c.Lock.WithoutReportedProblem())
	own.leak = c.leak
	own.skipped = c.skipped
	if w.singledOut == c.Lock && own.Class() == Problem {
		w.singledOut = own.Lock
	}
	answer := w.Explain(own)

	problem := c.Lock.ReportedProblem()
	report := Fact{AboutCause, words.ExporterHas(problem, w.Snapshot.At)}
	answer.Evidence = slices.Insert(answer.Evidence, 0, report)
	addsOnlyWaiters := (own.isStuck() || own.LeadsLeak()) && !problem.OutlastsHold()
	if !c.Lock.HasReportedStatus() || addsOnlyWaiters {
		return answer
	}

	lock := explainedLock{Writer: w, Case: c, key: keyWithName(w.Voice, c.Lock), now: w.Snapshot.At}
	answer.Sentence = w.withDatabase(lock.reportedVerdict(problem.Status))
	check := Step{Kind: StepCheck, Advice: lock.causeAdvice()}
	switch {
	case problem.OutlastsHold() && !own.isStuck():
		check.Advice = words.Join(" ", check.Advice, "Look for the earlier holder in the exporter's log.")
		answer.Steps = []Step{check, lock.followGroup("", "To follow its clients:", "1m")}
	case problem.OutlastsHold(), len(answer.Steps) == 0:
		answer.Steps = slices.Insert(answer.Steps, 0, check)
	}
	return answer
}

func (c explainedLock) reportedVerdict(s inspect.Status) text.Safe {
	if c.Subject != "" {
		c.key = c.Subject
	}
	const source = "according to the exporter"
	switch s.Name {
	case inspect.StatusTwoHolders:
		return c.key + " may have had two holders at once, " + source + "."
	case inspect.StatusLost:
		return c.key + " was " + onlyIf(s.Unconfirmed, "possibly ") + "lost while it was held, " + source + "."
	}
	return c.key + " is " + words.StatusWord(s) + ", " + source + "."
}
