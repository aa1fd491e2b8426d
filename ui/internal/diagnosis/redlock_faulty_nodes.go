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
	return s.Target.Quorum >= 2 && !s.Stalled && !words.QuorumLost(s.Target)
}

// ShardsHint suggests that the nodes are shards instead of a Redlock, or is "". It applies if several nodes have locks,
// no lock is on two of them, and no failure explains that.
func ShardsHint(s *inspect.Snapshot) text.Safe {
	const fewestLocks = 3
	started := recentStarts(s)
	nodes := make(map[string]bool)
	locks := 0
	for _, l := range s.Locks {
		node, count := lastStoredOn(l)
		if count > 1 || l.Votes.Unreachable > 0 {
			return ""
		}
		if count == 0 || l.State != inspect.Partial || !l.IsCertain() || l.Hot() {
			continue
		}
		if len(lostInRestarts(l, inspect.Age{}, started)) > 0 { // dlock knows no age for a lock without a quorum
			return ""
		}
		nodes[node] = true
		locks++
	}
	if locks < fewestLocks || len(nodes) < 2 {
		return ""
	}
	return "No lock was found on two nodes. If these servers are shards and not a Redlock, inspect one at a time."
}

// lastStoredOn counts the nodes that store the lock now, or on which dlock saw it end. It also names one such node.
func lastStoredOn(l *inspect.Lock) (node string, count int) {
	for i := range l.Copies {
		c := &l.Copies[i]
		isStored := c.Answer == inspect.AnswerHeld || c.Answer == inspect.AnswerOther
		wasStored := c.Change == inspect.Released || c.Change == inspect.Ended
		if isStored || wasStored {
			node = c.Node
			count++
		}
	}
	return node, count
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
	if s.Voting() >= s.Target.Quorum {
		impact = "The other nodes are a quorum, but " + words.ClientsMayWaitForAll + "."
	}
	return words.Join(" ",
		words.Join(" and ", down...)+words.Verb(len(down), " is", " are")+" unreachable.",
		impact,
		"Restore "+words.Verb(len(down), "it", "them")+" before you change any client.")
}

// recentStarts has the start times of the nodes that have not been up for long.
func recentStarts(s *inspect.Snapshot) inspect.Starts {
	started := make(inspect.Starts)
	for _, f := range s.Findings {
		if f.ID == evidence.FindingRestarted && len(f.Nodes) > 0 {
			started[f.Nodes[0]] = f.At.Time()
		}
	}
	return started
}

// restartedNodes has a sentence for each node whose restart can explain the missing votes of a lock in the answer.
func (s *Survey) restartedNodes() (sentences text.Safe) {
	started := recentStarts(&s.Snapshot)
	if len(started) == 0 {
		return ""
	}
	lost := make(map[string]int)
	for _, l := range s.answeredLocks() {
		if l.Votes.Agree == l.Votes.Of {
			continue
		}
		for _, node := range lostInRestarts(l, s.assess(l).Age, started) {
			if !isHeldOnNodeOfSameAge(l, node, started) {
				lost[node]++
			}
		}
	}
	for _, n := range s.Target.Nodes {
		if lost[n.Name] > 0 {
			sentences = words.Join(" ", sentences, text.Name(n.Name)+" restarted "+words.Coarse(s.At, started[n.Name])+
				" ago, and lacks "+words.Plural(lost[n.Name], "lock", "locks")+" that other nodes still store.")
		}
	}
	return sentences
}

// lostInRestarts lists the nodes that may have lost the lock by restarting. For a token that has no quorum, it lists
// them only if they and the nodes that still store the token would make a quorum. Any other such token never had a
// quorum, and is the remains of a failed attempt or a stray copy.
func lostInRestarts(l *inspect.Lock, age inspect.Age, started inspect.Starts) (nodes []string) {
	if len(started) == 0 || !l.IsCertain() || l.Hot() {
		return nil
	}
	if l.State == inspect.Held {
		holder, _ := l.Holder()
		precedesHold := func(node string) bool { return age.Earliest.After(started[node]) }
		return slices.DeleteFunc(started.MayHaveErased(l, holder.Token), precedesHold)
	}
	if !l.Status().Problem() {
		return nil
	}
	for _, o := range l.Owners {
		if len(o.Votes) > 0 {
			nodes = append(nodes, started.ExplainLostQuorum(l, o.Token)...)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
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
	return DegradedSentence(s.Degraded, v) + " " + DegradedAdvice(len(s.Degraded))
}
