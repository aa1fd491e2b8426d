package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/who"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A stray copy is a token on a minority of a Redlock's nodes, and is normally harmless. Two real faults look the same:
// the user has listed independent shards as a Redlock, so that each lock is on one node, or a client cannot reach a
// quorum. Telling these apart needs the other locks and the trace, so the survey does it.

// withDoubtfulStrays wraps assess so that a stray copy is a problem, with the status PARTIAL, if the nodes may be
// shards or its clients reach no quorum.
func (s *Survey) withDoubtfulStrays(assess func(*inspect.Lock) inspect.Assessment) func(*inspect.Lock) inspect.Assessment {
	if s.OfLiveView || s.Target.Quorum < 2 {
		return assess
	}
	mayBeShards := ShardsHint(&s.Snapshot) != ""
	return func(l *inspect.Lock) inspect.Assessment {
		a := assess(l)
		isStray := a.Status.Name == inspect.StatusStray && l.State == inspect.Partial
		if isStray && (mayBeShards || s.isTriedWithoutQuorum(l)) {
			a.Copies = inspect.CopiesPartial
			a.Status = a.Copies.Status()
			a.Hold = a.Status
			a.Conclusion = inspect.SeemsFaulty
		}
		return a
	}
}

// isTriedWithoutQuorum reports whether a trace shows clients on too few nodes, or polls show tokens that follow each
// other on a minority and never reach the other nodes.
func (s *Survey) isTriedWithoutQuorum(l *inspect.Lock) bool {
	fallsShort := func(skip who.Skip) bool {
		return len(skip.Reached) < s.Target.Quorum && slices.Contains(skip.Keys, l.ID.Key)
	}
	wasReplaced := func(c inspect.Copy) bool { return c.Change == inspect.HandedOver }
	_, nodes := lastStoredOn(l)
	staysOnMinority := slices.ContainsFunc(l.Copies, wasReplaced) && nodes < s.Target.Quorum
	return staysOnMinority || slices.ContainsFunc(s.Reach.Skips, fallsShort)
}

func strayMeaning() text.Safe {
	return words.StatusWord(inspect.CopiesStray.Status()) + ": " + words.StatusMeaning(inspect.StatusStray)
}

// withStrayCopy adds the status STRAY to the answer about a lock. It replaces the answer if the lock is neither a
// problem nor a suspect.
func (c explainedLock) withStrayCopy(a Answer) Answer {
	if c.Status.Name != inspect.StatusStray {
		return a
	}
	f := c.findingWithID(evidence.FindingPartial)
	if f == nil || c.Class() != Other {
		a.Sentence += " It is " + strayMeaning() + "."
		return a
	}
	facts := []Fact{{AboutVotes, words.Prose(f.Text)}, {AboutUsed, c.use()}, {AboutExpires, c.expires()}}
	return Answer{
		Sentence: c.key + " is " + strayMeaning() + ".",
		Evidence: slices.DeleteFunc(facts, func(f Fact) bool { return f.Text == "" }),
		Steps:    []Step{{Kind: StepWait, Advice: words.Prose(f.Advice)}},
	}
}

// StrayNote names the stray copies in an answer about all locks, or is "".
func (s *Survey) StrayNote(v words.Voice) text.Safe {
	if len(s.strays) == 0 || s.Asked != nil {
		return ""
	}
	keys := slices.Sorted(slices.Values(s.strays))
	return text.Some(keys, 2, v.Key) + words.Verb(len(keys), " is ", " are ") + words.StatusWord(inspect.CopiesStray.Status()) +
		": a copy without a quorum keeps no client out."
}
