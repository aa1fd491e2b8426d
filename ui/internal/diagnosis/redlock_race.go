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

// withoutRace changes a degraded lock's assessment to say that it has enough votes, if the missing votes may just have
// gone to a client that tried to acquire the lock at the same time.
func (s *Survey) withoutRace(l *inspect.Lock, a inspect.Assessment) inspect.Assessment {
	if a.Copies == inspect.CopiesDegraded && s.votersAreHealthy && !s.mayHaveLostVote(l, a.Age) {
		a.Copies = inspect.CopiesSufficient
	}
	return a
}

// hasHealthyVoters reports whether all nodes of a Redlock appear to grant locks.
func (s *Survey) hasHealthyVoters() bool {
	if s.Target.Topology != inspect.Redlock || len(s.Blockers) > 0 || len(s.Failovers()) > 0 {
		return false
	}
	return !slices.ContainsFunc(s.Target.Nodes, func(n inspect.NodeStatus) bool {
		return n.State != inspect.NodeUp || s.lacksEveryLock(n.Name)
	})
}

// lacksEveryLock reports whether at least five locks are held, and this node stores none of them. Clients then probably
// cannot reach the node or do not list it, since races would not cost every holder its vote on the same node.
func (s *Survey) lacksEveryLock(node string) bool {
	const many = 5
	lacking := 0
	for _, l := range s.Locks {
		if l.State != inspect.Held || !l.IsCertain() {
			continue
		}
		isVote := func(c inspect.Copy) bool { return c.Node == node && c.Answer == inspect.AnswerHeld }
		if slices.ContainsFunc(l.Copies, isVote) {
			return false
		}
		lacking++
	}
	return lacking >= many
}

// mayHaveLostVote reports whether something other than a race explains a missing vote: a node has lost the lock, or
// stores another token that never expires.
func (s *Survey) mayHaveLostVote(l *inspect.Lock, age inspect.Age) bool {
	if len(lostInRestarts(l, age, recentStarts(&s.Snapshot))) > 0 {
		return true
	}
	isBlocked := func(c inspect.Copy) bool { return c.Answer == inspect.AnswerOther && c.Expiry.Never }
	holder, _ := l.Holder()
	isLoss := func(e inspect.Event) bool { return e.Kind == inspect.LostNode && e.Token == holder.Token }
	return slices.ContainsFunc(l.Copies, isBlocked) || slices.ContainsFunc(l.History, isLoss)
}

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

// mayHaveRaced reports whether a lock is degraded, and [Survey.withoutRace] has put that down to a race between
// clients. It is false for a lock with a [rival], which gets a warning of two holders instead.
func (s *Survey) mayHaveRaced(l *inspect.Lock) bool {
	isExplained := l.CopyVerdict() == inspect.CopiesDegraded && s.assess(l).Copies == inspect.CopiesSufficient
	return isExplained && s.rivalOf(l) == nil
}
