package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A lock is degraded if it is stored on exactly a quorum of nodes, so that one more failure would lose it. A survey
// still classifies and ranks such a lock as if all nodes stored it. This file then adds the missing votes to its
// answer.

// IsOnlyDegraded reports whether the lock's one problem is that its quorum has no vote to spare.
func (c Case) IsOnlyDegraded() bool {
	return c.Copies == inspect.CopiesDegraded && c.Class() != Problem
}

// DegradedAdvice is the advice for degraded locks; locks is their number. mayStay says that
// [inspect.Lock.MayStayDegraded] holds for any of them.
func DegradedAdvice(locks int, mayStay bool) text.Safe {
	return "Do not restart any node that stores " + words.Verb(locks, "it", "them") + "." +
		onlyIf(mayStay, " Let a leader acquire its lock again.")
}

// DegradedAdviceFor is [DegradedAdvice] for the locks of some cases.
func DegradedAdviceFor(cases []*Case) text.Safe {
	return DegradedAdvice(len(cases), slices.ContainsFunc(cases, func(c *Case) bool { return c.Lock.MayStayDegraded() }))
}

// SharedDegraded returns the degraded locks that the answer sums up in one verdict, or nil if there are so few that
// each gets its own. It leaves out the [Unusual] and [Wanted] suspects, which always get their own verdicts.
func (s *Survey) SharedDegraded() []*Case {
	const few = 8
	shared := slices.DeleteFunc(slices.Clone(s.Degraded), func(c *Case) bool { return c.Suspicion < Quiet })
	if len(shared) <= few || s.Asked != nil {
		return nil
	}
	return shared
}

// DegradedSentence names the first of some degraded locks, and counts the others.
func DegradedSentence(cases []*Case, v words.Voice) text.Safe {
	keys := v.Key(cases[0].Lock.ID.Key)
	if len(cases) > 1 {
		keys += " and " + words.Plural(len(cases)-1, "other lock", "other locks")
	}
	return keys + words.Verb(len(cases), " is ", " are ") + degradedMeaning() + "."
}

// leftover is the text of the finding about a token that was left on some nodes, or "".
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

// withCopies extends the answer about a degraded lock: it says that the lock is degraded, and which votes are missing.
// It also adds advice on those votes, but only if the lock is neither a problem nor a suspect, or may be a leader's.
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
	if c.Class() == Other || c.Conclusion == inspect.SeemsLeader {
		a.Steps = slices.Insert(a.Steps, 0, Step{Kind: StepFix, Advice: words.Prose(f.Advice)})
	}
	return a
}
