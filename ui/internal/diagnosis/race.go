package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/words"
)

// When clients race for a Redlock, the winner often gets a quorum and no more. That lock is degraded, but nothing
// is broken and no work is stuck, so a survey has only a note about it.

// withoutRace removes the verdict on a lock's copies if a race explains it.
func (s *Survey) withoutRace(l *inspect.Lock, a inspect.Assessment) inspect.Assessment {
	if a.Copies == inspect.CopiesDegraded && !s.mayHaveLostVote(l, a.Age) {
		a.Copies = inspect.CopiesSufficient
	}
	return a
}

// mayHaveLostVote reports whether there is a sign that a node is the cause of a missing vote.
func (s *Survey) mayHaveLostVote(l *inspect.Lock, age inspect.Age) bool {
	started := s.recentStarts()
	isFaulty := func(n inspect.NodeStatus) bool {
		return n.State != inspect.NodeUp || wasLostInRestart(l, age, n.Name, started)
	}
	holder, _ := l.Holder()
	isLoss := func(e inspect.Event) bool { return e.Kind == inspect.LostNode && e.Token == holder.Token }
	return slices.ContainsFunc(s.Target.Nodes, isFaulty) || slices.ContainsFunc(l.History, isLoss)
}

// RaceNote names the locks whose missing votes a race explains, or is "".
func (s *Survey) RaceNote(v words.Voice) text.Safe {
	var keys []string
	for _, l := range s.Locks {
		isSelected := s.Asked == nil || s.Asked.Lock == l
		if isSelected && l.CopyVerdict() == inspect.CopiesDegraded && s.assess(l).Copies == inspect.CopiesSufficient {
			keys = append(keys, l.ID.Key)
		}
	}
	if len(keys) == 0 {
		return ""
	}
	slices.Sort(keys)
	return wording.Some(keys, 2, v.Key) + words.Verb(len(keys), " has ", " have ") +
		text.Count(s.Target.Quorum) + " of " + text.Count(len(s.Target.Nodes)) +
		" votes, as is usual after clients have raced. Do not restart a node during such a hold."
}
