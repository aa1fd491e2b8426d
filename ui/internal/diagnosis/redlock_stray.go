package diagnosis

import (
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A stray copy is a token on a minority of a Redlock's nodes, and is normally harmless. [inspect.Inquiry] says when it
// is not.

func strayMeaning() text.Safe {
	return words.StatusWord(inspect.CopiesStray.Status()) + ": " + words.StatusMeaning(inspect.StatusStray)
}

// withStrayCopy adds the status STRAY to the answer about a lock. It replaces the answer if the lock is neither a
// problem nor a suspect.
func (c explainedLock) withStrayCopy(a Answer) Answer {
	if c.Hold.Name != inspect.StatusStray {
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

// refutedStray replaces the finding of a stray copy that the inquiry has made a problem, since that finding calls the
// copy harmless. It is nil for any other lock.
func (c Case) refutedStray() *inspect.Finding {
	f := c.findingWithID(evidence.FindingPartial)
	if f == nil || !f.Stray || c.Hold.Name != inspect.StatusPartial {
		return nil
	}
	nodes := strings.Join(c.nodesWith(inspect.AnswerHeld), ", ")
	return &inspect.Finding{
		ID:       f.ID,
		Severity: inspect.Medium,
		Text:     "The token exists only on " + nodes + ", and keeps out each client that tries no other node.",
		Advice: "Check whether its holder is still running. If the nodes are shards, inspect one at a time; " +
			"otherwise give each client all nodes.",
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
