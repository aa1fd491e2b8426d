package diagnosis

import (
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A Redlock node that restarts empty can vote for a second client while the first still runs. The first client's token
// is then on a minority of the nodes, like that of a client that lost a race. This file tells the two apart by the
// nodes' start times.

// rival is a token without a quorum that may have had one before some nodes restarted.
type rival struct {
	lock *inspect.Lock
	// The field nodes names the nodes that still store the token, and restarted those that may have lost it. Together
	// they are a quorum.
	nodes, restarted []string
	// leftover is the lock's finding that a second token remains on some nodes. dlock get prints its advice too.
	leftover *inspect.Finding
}

// rivalOf returns the token of a possible second holder after a restart, or nil.
func (s *Survey) rivalOf(l *inspect.Lock) *rival {
	leftover := Case{Lock: l}.findingWithID(evidence.FindingLeftover)
	if leftover == nil || l.State != inspect.Held || !l.IsCertain() {
		return nil
	}
	started := s.RecentStarts()
	for _, c := range l.Copies {
		if c.Answer != inspect.AnswerOther || !c.HasToken {
			continue
		}
		restarted := started.ExplainLostQuorum(l, c.Token)
		if len(restarted) > 0 && !l.WasReleasedBy(c.Token) {
			return &rival{lock: l, nodes: nodesWithOtherToken(l, c.Token), restarted: restarted, leftover: leftover}
		}
	}
	return nil
}

func nodesWithOtherToken(l *inspect.Lock, token string) (nodes []string) {
	for _, c := range l.Copies {
		if c.Answer == inspect.AnswerOther && c.HasToken && c.Token == token {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}

// CountVoteProblems counts the degraded locks, and the locks that may have two holders after a node's restart.
// [Survey.Count] leaves them out, since they stop no work, but they too make dlock why exit with 9. All locks of
// [Survey.SharedDegraded] together count as one.
func (s *Survey) CountVoteProblems() int {
	n := len(s.Degraded) - max(0, len(s.SharedDegraded())-1)
	if s.Target.Quorum < 2 || s.Asked == nil && !s.isRedlockWithQuorum() {
		return n
	}
	isCounted := make(map[*inspect.Lock]bool)
	for _, c := range slices.Concat(s.Problems, s.Degraded) {
		isCounted[c.Lock] = true
	}
	for _, l := range s.answeredLocks() {
		if !isCounted[l] && s.rivalOf(l) != nil {
			n++
		}
	}
	return n
}

// answeredLocks returns the locks that the answer is about.
func (s *Survey) answeredLocks() []*inspect.Lock {
	if s.Asked == nil || s.IsAmbiguous() {
		return s.listedLocks()
	}
	return slices.Compact([]*inspect.Lock{s.Asked.Lock, s.Cause.Lock})
}

// UnlistedRivals returns the locks that may have two holders, and that are in none of the survey's lists.
func (s *Survey) UnlistedRivals() (cases []Case) {
	if s.Asked != nil || !s.isRedlockWithQuorum() {
		return nil
	}
	listed := make(map[*inspect.Lock]bool)
	for _, c := range slices.Concat(s.Problems, s.Suspects, s.Degraded) {
		listed[c.Lock] = true
	}
	for _, l := range s.Locks {
		if !listed[l] && s.rivalOf(l) != nil {
			c := newCase(l, s.assess(l), s.At)
			c.Conclusion = inspect.SeemsSuspect
			c.Suspicion = Unusual
			cases = append(cases, c)
		}
	}
	slices.SortFunc(cases, Compare)
	return cases
}

// twoHolders is the warning that a lock may have two holders after a node's restart, or "". If that applies to several
// locks, the warning describes the one whose key sorts first, and gives the number of the others.
func (s *Survey) twoHolders(v words.Voice) text.Safe {
	var rivals []*rival
	for _, l := range s.listedLocks() {
		r := s.rivalOf(l)
		if r != nil {
			rivals = append(rivals, r)
		}
	}
	if len(rivals) == 0 {
		return ""
	}
	first := slices.MinFunc(rivals, func(a, b *rival) int { return strings.Compare(a.lock.ID.Key, b.lock.ID.Key) })
	others := "The same applies to " + words.Plural(len(rivals)-1, "other lock", "other locks") + "."
	return words.Join(" ", s.rivalWarning(first, v), onlyIf(len(rivals) > 1, others))
}

// listedLocks returns the locks whose warnings are printed at the top of the answer. If the user has named a key, the
// lock that the answer explains (s.Cause) is left out. Its warning is printed beside its steps instead, since the top
// can scroll off a small screen.
func (s *Survey) listedLocks() (locks []*inspect.Lock) {
	switch {
	case s.IsAmbiguous():
		for _, c := range s.Matches {
			locks = append(locks, c.Lock)
		}
		return locks
	case s.Asked == nil:
		return s.Locks
	case s.Cause.Lock != s.Asked.Lock:
		return []*inspect.Lock{s.Asked.Lock}
	}
	return nil
}

// TwoHoldersWarning says that a lock may have two holders after a restart, or is "".
func (s *Survey) TwoHoldersWarning(l *inspect.Lock, v words.Voice) text.Safe {
	r := s.rivalOf(l)
	if r == nil {
		return ""
	}
	return s.rivalWarning(r, v)
}

func (s *Survey) rivalWarning(r *rival, v words.Voice) text.Safe {
	started := s.RecentStarts()
	var restarts []text.Safe
	for _, node := range r.restarted {
		restarts = append(restarts, text.Name(node)+" restarted "+words.Coarse(s.At, started[node])+" ago")
	}
	otherVotes := words.Listed(r.nodes) + words.Verb(len(r.nodes), " stores", " store") + " another client's token"
	return words.Join(" ",
		v.Key(r.lock.ID.Key)+" may have two holders: "+text.Join(restarts, ", ")+", and "+otherVotes+".",
		words.Prose(r.leftover.Advice),
		"Do not restart another node.")
}
