package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A case is about a lock's hold, so that it has the same class, place and steps as on healthy nodes. That the lock is
// degraded stands beside that.

// ofHold replaces the status of a lock that is only degraded with that of its hold.
func ofHold(a inspect.Assessment) inspect.Assessment {
	if a.Status.Name == inspect.StatusDegraded {
		a.Status = a.Hold
	}
	return a
}

// IsOnlyDegraded reports whether the lock's one problem is that its quorum has no vote to spare.
func (c Case) IsOnlyDegraded() bool {
	return c.Copies == inspect.CopiesDegraded && c.Class() != Problem
}

// WorstStatus is the status for scripts, which covers the copies too.
func (c Case) WorstStatus() inspect.Status {
	if c.Lock.CopyVerdict() == inspect.CopiesDegraded && !c.Status.Problem() {
		return inspect.CopiesDegraded.Status()
	}
	return c.Status
}

// leftover is the text of that finding, or "".
func (c Case) leftover() text.Safe {
	f := c.findingWithID(evidence.FindingLeftover)
	if f == nil {
		return ""
	}
	return words.Prose(f.Text)
}

func degradedMeaning() text.Safe {
	return words.StatusWord(inspect.CopiesDegraded.Status()) + ": " + words.StatusMeaning(inspect.StatusDegraded)
}

// withCopies adds the missing votes of a degraded lock to the answer about its hold. They get a step only
// if the hold needs none.
func (c explainedLock) withCopies(a Answer) Answer {
	f := c.findingWithID(evidence.FindingDegraded)
	if c.Copies != inspect.CopiesDegraded {
		return a
	}
	meaning := degradedMeaning()
	if c.ShowsStatus && c.IsOnlyDegraded() {
		meaning = words.StatusMeaning(inspect.StatusDegraded)
	}
	a.Sentence += " It is " + onlyIf(c.Class() == Problem, "also ") + meaning + "."
	if f == nil {
		return a
	}
	a.Evidence = append(a.Evidence, Fact{AboutVotes, words.Prose(f.Text)})
	if c.Class() == Other {
		a.Steps = slices.Insert(a.Steps, 0, Step{Kind: StepFix, Advice: words.Prose(f.Advice)})
	}
	return a
}
