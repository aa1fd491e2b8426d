package diagnosis

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	releasing "dlock/inspect/release"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// In a statement, the user says how long the locks of a glob may be held, or that they have a leader. This file words
// what follows from that, and selects the stated leaders that are missing.

// missingLeaders returns the stated leaders that are missing. With a named key it keeps only those whose glob matches
// that key.
func (s *Survey) missingLeaders() []inspect.Leadership {
	return slices.DeleteFunc(words.MissingLeaders(&s.Snapshot), func(l inspect.Leadership) bool {
		statement := inspect.Statement{Glob: l.Glob}
		return len(s.Keys) > 0 && !statement.Matches(s.Keys[0])
	})
}

// LacksLeaderForLong reports whether a leader has been missing for long enough to be a problem.
func (s *Survey) LacksLeaderForLong() bool {
	return len(s.MissingLeaders) > 0 && s.MissingLeaders[0].IsProblem(s.At)
}

// countLeaderProblems counts the missing leaders that are problems. It leaves out one whose lock is already among the
// problems.
func (s *Survey) countLeaderProblems() (n int) {
	for _, l := range s.MissingLeaders {
		if l.IsProblem(s.At) && !s.hasLapsedProblem(l) {
			n++
		}
	}
	return n
}

func (s *Survey) hasLapsedProblem(l inspect.Leadership) bool {
	return slices.ContainsFunc(l.Lapsed, func(one inspect.LapsedLeader) bool {
		return slices.ContainsFunc(s.Problems, func(c *Case) bool { return c.Lock.ID.Key == one.Key })
	})
}

// ExplainLeader is the answer about a missing leader. It has no step if the leader's lock is still stored but no longer
// renewed, and gets its own answer with steps below this one.
func (s *Survey) ExplainLeader(w Writer, l inspect.Leadership) Answer {
	a := Answer{Sentence: w.Voice.MissingLeader(l, s.At) + ": " + w.Voice.WhyNoLeader(l) + "."}
	var grace text.Safe
	if !l.IsProblem(s.At) {
		grace = "A deploy leaves such a gap, so it counts as a problem only after " + text.Exact(inspect.LeaderGrace) + "."
	}
	isExplained := s.hasLapsedProblem(l) || s.Asked != nil && s.Asked.Standing == inspect.Lapsed
	switch {
	case isExplained:
		a.Sentence = w.Voice.MissingLeader(l, s.At) + "."
	case len(l.Lapsed) > 0:
		a.Steps = []Step{{Advice: grace, Lead: "For its holder and the next step:", Commands: w.Why(l.Lapsed[0].Key)}}
	default:
		const mistyped = "If the service has a leader, correct the statement; dlock doctor shows what each one matches."
		a.Steps = []Step{{Kind: StepFix, Advice: words.Join(" ", grace, words.StartLeader, mistyped)}}
	}
	return a
}

// IsOnlyMissingLeader reports whether the named key is a stated leader's lock that is neither stored nor used. The
// answer then only says that the leader is missing, and has no separate verdict on the key.
func (s *Survey) IsOnlyMissingLeader() bool {
	return len(s.MissingLeaders) > 0 && s.IsMissing() && len(s.Commands) == 0 && !s.IsAmbiguous()
}

// statedSuspicion returns the suspicion of a lock with a stated hold limit. The second result is false if the limit
// does not decide the suspicion, for example because the lock's renewals have stopped. The caller then uses the rules
// for locks without a statement.
func (c Case) statedSuspicion() (suspicion Suspicion, applies bool) {
	isJob := c.Standing == inspect.WithinLimit || c.Standing == inspect.AgeUnknown
	isDecided := c.Conclusion != inspect.SeemsUndecided && c.Conclusion != inspect.SeemsSuspect
	hasOtherEvidence := c.Holder.Renewal == inspect.RenewalStopped || c.hadUnreleasedHold() || c.SoleWinner != ""
	switch {
	case !isJob || isDecided || hasOtherEvidence || c.Lock.Muted || c.changesHands():
		return NoSuspicion, false
	case c.Standing == inspect.WithinLimit && c.Suspect():
		return Young, true
	case c.Standing == inspect.WithinLimit:
		return NoSuspicion, true
	case !c.Suspect() && c.isOld(c.at):
		return Quiet, true
	}
	return NoSuspicion, false
}

// hasNormalAge reports whether a hold is proven to be within its stated limit, and nothing else is wrong with it.
func (c Case) hasNormalAge() bool {
	_, isPlainJob := c.statedSuspicion()
	return isPlainJob && c.Standing == inspect.WithinLimit && c.Class() != Problem
}

// letItFinish is the first advice for a hold of normal age.
const letItFinish = "Its age is normal, so wait for its holder to finish."

// statedVerdict is the verdict on a lock that has a statement and no problem, such as "is held, within its stated limit
// of 2h". It is printed after the lock's key. It is "" if the verdict should rest on other evidence instead.
func (c explainedLock) statedVerdict() text.Safe {
	if c.Standing == inspect.Lapsed {
		return "is a stated leader's lock, but its renewals have stopped"
	}
	_, applies := c.statedSuspicion()
	limit, isLimited := c.Lock.Stated.Limit()
	isPlainHold := applies || c.Conclusion == inspect.SeemsUndecided && !c.Lock.Muted
	switch {
	case c.Standing == inspect.AgeUnknown && (isPlainHold || c.Suspicion == Wanted || c.Suspicion == Renewing):
		age := words.UncertainAge(c.Age)
		return "is held, and its age is " + age + ", so it may have passed its stated limit of " + text.Exact(limit)
	case c.Standing != inspect.WithinLimit || !isPlainHold:
		return ""
	case isLimited:
		return "is held, within its stated limit of " + text.Exact(limit)
	}
	return "is held, and any length was stated as normal"
}

// withStated adds the user's statement about a lock, such as its hold limit, to the evidence. The statement replaces
// the fact "usually". If the statement is about a job and the usual hold time is known, both are kept, the statement
// first.
func (c explainedLock) withStated(facts []Fact) []Fact {
	if c.Lock.Stated == nil || len(facts) == 0 {
		return facts
	}
	stated := Fact{AboutStated, words.Stated(c.Lock, c.now)}
	at := slices.IndexFunc(facts, func(f Fact) bool { return f.Topic == AboutUsually })
	switch {
	case at < 0:
		return append(facts, stated)
	case c.Usual.Known && c.Lock.Stated.IsJob():
		return slices.Insert(facts, at, stated)
	}
	return slices.Replace(facts, at, at+1, stated)
}

// breaksStatement reports whether the lock is past its stated limit, or is a stated leader's and no longer renewed.
func (c Case) breaksStatement() bool {
	return c.Standing == inspect.PastLimit || c.Standing == inspect.Lapsed
}

// matchesOtherLimits reports whether releasing a leak by this glob and by age could also remove healthy locks, because
// the user's statements allow some matching locks to be held for longer.
func (c explainedLock) matchesOtherLimits(glob string) bool {
	age := c.overdueAge()
	own := c.Lock.Stated
	matchesLock := func(is func(*inspect.Statement) bool) bool {
		return c.globMatchesLock(glob, func(l *inspect.Lock) bool { return is(l.Stated) })
	}
	if own != nil {
		group := inspect.Statement{Glob: glob}
		isUnstated := func(s *inspect.Statement) bool { return s == nil }
		// The release would pass this lock's stated limit to --if-held-for. That is unsafe if the glob also matches
		// locks to which this limit does not apply.
		if releasing.MayOutlast(own, age) || !group.IsCoveredBy([]string{own.Glob}) || matchesLock(isUnstated) {
			return true
		}
	}
	if c.SparesStated {
		return false
	}

	// Check the statements as well as the present locks: a lock with a longer limit may be free now, but held by the
	// time of the release.
	exemptsSome := func(other inspect.Statement) bool {
		name, _ := other.Key()
		return releasing.MayOutlast(&other, age) && dialect.GlobMatches(glob, cmp.Or(name, other.Glob))
	}
	mayOutlast := func(s *inspect.Statement) bool { return releasing.MayOutlast(s, age) }
	return slices.ContainsFunc(c.Snapshot.Statements, exemptsSome) || matchesLock(mayOutlast) || c.mayMatchMasked(glob)
}

// mayMatchMasked reports whether a glob may match a key to which a masked statement applies.
func (c explainedLock) mayMatchMasked(glob string) bool {
	return slices.ContainsFunc(c.Snapshot.MaskedScopes, func(scope string) bool {
		return strings.HasPrefix(scope, plainPrefix(glob)) || strings.HasPrefix(glob, plainPrefix(scope))
	})
}

// endLeakWithOtherLimits returns the steps for a leak for which [explainedLock.matchesOtherLimits] is true. They
// release one lock only, since a release by glob and age would remove healthy locks too.
func (c explainedLock) endLeakWithOtherLimits(glob string) []Step {
	if c.Named && c.asked != nil && c.asked.Hold.Name == inspect.StatusLeaked {
		c.Case = *c.asked
	}
	c.key = keyWithName(c.Voice, c.Lock)
	rest := Step{
		Kind:   StepFix,
		Advice: "Other locks that match " + text.Name(glob) + " may be held for longer, so release the leaked ones by their keys.",
	}
	if c.Lock.MayBeStated {
		rest.Advice = "A masked statement may allow these locks a longer hold. " +
			"State its real glob, or release the leaked ones by their keys."
	}
	return append([]Step{rest}, c.release()...)
}
