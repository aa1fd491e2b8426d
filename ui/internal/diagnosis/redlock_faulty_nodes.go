package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// FaultyNodes has a paragraph for each kind of fault on a minority of a Redlock's nodes. An answer begins with these,
// since they may be the cause of a lock's problem. On any topology it also reports a stall that dlock has caused, and a
// Cluster's quarantine. Faults that stop all locking are [Survey.Blockers] instead.
func (s *Survey) FaultyNodes(v words.Voice) []text.Safe {
	if !s.isRedlockWithQuorum() {
		return append(s.stallNotices(), s.clusterQuarantine()...)
	}
	all := append(s.stallNotices(),
		s.unreachableNodes(),
		s.twoHolders(v),
		s.skippedNodes(v),
		words.Join(" ", s.restartedNodes(), s.degradedLocks(v)),
		ShardsHint(&s.Snapshot),
	)
	return slices.DeleteFunc(all, func(paragraph text.Safe) bool { return paragraph == "" })
}

// clusterQuarantine words the findings that a Cluster's primaries are in quarantine, during which dlock's own lock
// cannot be acquired on them. These findings are not [Survey.Blockers], since the survey cannot tell whether any client
// is waiting for the quarantine to end.
func (s *Survey) clusterQuarantine() (paragraphs []text.Safe) {
	for _, f := range s.Findings {
		if f.ID == evidence.FindingQuarantine && s.Target.Topology == inspect.Cluster {
			paragraphs = append(paragraphs, words.Prose(f.Text+" "+f.Advice))
		}
	}
	return paragraphs
}

// quarantineNote warns that a free lock cannot be acquired during its node's quarantine, or is "". It is "" on a
// Redlock, whose other nodes may grant the lock.
func (c explainedLock) quarantineNote() text.Safe {
	if c.Lock.State != inspect.Expired || c.Snapshot.Target.Quorum > 1 {
		return ""
	}
	barsLock := func(f inspect.NodeFinding) bool {
		isNamed := func(one inspect.Copy) bool { return slices.Contains(f.Nodes, one.Node) }
		return f.ID == evidence.FindingQuarantine && slices.ContainsFunc(c.Lock.Copies, isNamed)
	}
	return onlyIf(slices.ContainsFunc(c.Snapshot.Findings, barsLock), "dlock clients cannot acquire it until the quarantine ends.")
}

// isRedlockWithQuorum reports whether the survey is of a Redlock that still has a quorum.
func (s *Survey) isRedlockWithQuorum() bool {
	return s.Target.Quorum >= 2 && !s.Stalled && !s.Quorum().HidesAllLocks()
}

// ShardsHint suggests that the nodes are shards instead of a Redlock, or is "".
func ShardsHint(s *inspect.Snapshot) text.Safe {
	if !s.MayBeShards() {
		return ""
	}
	return "No lock was found on two nodes. If these servers are shards and not a Redlock, inspect one at a time."
}

func (s *Survey) unreachableNodes() text.Safe {
	var down []text.Safe
	for _, n := range s.Target.Nodes {
		isBlocker := func(f inspect.NodeFinding) bool { return slices.Contains(f.Nodes, n.Name) }
		if n.State == inspect.NodeDown && !slices.ContainsFunc(s.Blockers, isBlocker) {
			down = append(down, text.Name(n.Name)+" ("+text.Clean(n.Addr)+")")
		}
	}
	if len(down) == 0 {
		return ""
	}
	var impact text.Safe
	if s.Quorum().Confirmed() {
		impact = "The other nodes are a quorum, but " + words.ClientsMayWaitForAll + "."
	}
	return words.Join(" ",
		words.Join(" and ", down...)+words.Verb(len(down), " is", " are")+" unreachable.",
		impact,
		"Restore "+words.Verb(len(down), "it", "them")+" before you change any client.")
}

// restartedNodes has a sentence for each node whose restart can explain the missing votes of a lock in the answer.
func (s *Survey) restartedNodes() (sentences text.Safe) {
	started := s.RecentStarts()
	if len(started) == 0 {
		return ""
	}
	lost := make(map[string]int)
	for _, l := range s.answeredLocks() {
		if l.Votes.Agree == l.Votes.Of {
			continue
		}
		for _, node := range started.MayHaveLost(l, s.assess(l).Age) {
			if !isHeldOnNodeOfSameAge(l, node, started) {
				lost[node]++
			}
		}
	}
	for _, n := range s.Target.Nodes {
		if lost[n.Name] > 0 {
			sentences = words.Join(" ", sentences, text.Name(n.Name)+" restarted "+words.Coarse(s.At, started[n.Name])+
				" ago, and lacks "+onlyIf(s.hasUnreadVotes(n.Name), "at least ")+words.Plural(lost[n.Name], "lock", "locks")+
				" that other nodes still store.")
		}
	}
	return sentences
}

// hasUnreadVotes reports whether a node may lack further locks of the answer, since dlock has yet to read them there.
func (s *Survey) hasUnreadVotes(node string) bool {
	isUnread := func(c inspect.Copy) bool { return c.Node == node && c.Answer == inspect.AnswerPending }
	hasUnreadVote := func(l *inspect.Lock) bool { return slices.ContainsFunc(l.Copies, isUnread) }
	return s.Asked == nil && s.Scan.Pending > 0 || slices.ContainsFunc(s.answeredLocks(), hasUnreadVote)
}

// isHeldOnNodeOfSameAge reports whether a held lock is stored on another node that started at about the same time as
// the given node. If so, the lock was probably acquired after both had started, and the given node's restart is not why
// it lacks the lock.
func isHeldOnNodeOfSameAge(l *inspect.Lock, node string, started inspect.Starts) bool {
	return l.State == inspect.Held && slices.ContainsFunc(l.Copies, func(c inspect.Copy) bool {
		return c.Answer == inspect.AnswerHeld && !started.Precedes(c.Node, node) && !started.Precedes(node, c.Node)
	})
}

// degradedLocks is the paragraph about the degraded locks. It is "" in an answer about one lock, whose evidence has the
// votes.
func (s *Survey) degradedLocks(v words.Voice) text.Safe {
	isAboutOneLock := s.Asked != nil && s.Cause == s.Asked && !s.IsAmbiguous()
	if len(s.Degraded) == 0 || isAboutOneLock {
		return ""
	}
	return DegradedSentence(s.Degraded, v) + " " + DegradedAdviceFor(s.Degraded)
}
