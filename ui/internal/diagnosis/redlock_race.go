package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// When clients race for a Redlock, the winner often gets exactly a quorum, and the loser gets the other nodes. The lock
// then has the status DEGRADED, but nothing is broken and no work is stuck. A survey therefore only mentions it in
// [Survey.RaceNote].

// RaceNote names the degraded locks whose missing votes a race between clients may explain, or is "". The text blames a
// race only if, for each of these locks, some node stores another client's token.
func (s *Survey) RaceNote(v words.Voice) text.Safe {
	var keys []string
	cause := text.Safe("Another client has a vote, as after a race.")
	for _, l := range s.Locks {
		isSelected := s.Asked == nil || s.Asked.Lock == l
		if isSelected && s.mayHaveRaced(l) {
			keys = append(keys, l.ID.Key)
			if len(Case{Lock: l}.nodesWith(inspect.AnswerOther)) == 0 {
				cause = "All nodes are up, and no cause was seen."
			}
		}
	}
	if len(keys) == 0 {
		return ""
	}
	slices.Sort(keys)
	return text.Some(keys, 2, v.Key) + words.Verb(len(keys), " is ", " are ") + words.StatusWord(inspect.CopiesDegraded.Status()) +
		", with " + text.Count(s.Target.Quorum) + " of " + text.Count(len(s.Target.Nodes)) +
		" votes. " + cause + " Do not restart a node during such a hold."
}

// mayHaveRaced reports whether a lock is degraded, and [inspect.Inquiry] has put that down to a race between
// clients. It is false for a lock with a [rival], which gets a warning of two holders instead.
func (s *Survey) mayHaveRaced(l *inspect.Lock) bool {
	isExplained := l.CopyVerdict() == inspect.CopiesDegraded && s.assess(l).Copies == inspect.CopiesSufficient
	return isExplained && s.rivalOf(l) == nil
}
