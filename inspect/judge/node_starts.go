package judge

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// A Redlock node that restarts may lose its copies, and their holders keep running. This file has the one rule for
// which copies a restart can have erased. The status STRAY and the warnings of dlock why both use it.

// startedTogether is how far apart two starts may seem without one being the earlier, since uptimes are in whole seconds.
const startedTogether = 2 * time.Second

// Starts has, by node, when each recently started node began to run.
type Starts map[string]time.Time

// RecentStarts has the start times of the nodes that have not been up for long.
func (s *Snapshot) RecentStarts() Starts {
	started := make(Starts)
	for _, f := range s.Findings {
		if f.ID == evidence.FindingRestarted && len(f.Nodes) > 0 {
			started[f.Nodes[0]] = f.At.Time()
		}
	}
	return started
}

// Precedes reports whether one node has been up for clearly longer than another, which has recently started.
func (s Starts) Precedes(earlier, later string) bool {
	return s[earlier].Before(s[later].Add(-startedTogether))
}

// MayHaveErased lists the nodes that lack a token, and have started since one of its copies may have been written.
// If all nodes started together, no copy is older than their start.
func (s Starts) MayHaveErased(l *Lock, token string) []string {
	return l.nodes(func(lacking *Copy) bool {
		start, isRecent := s[lacking.Node]
		if !isRecent || !lacking.lacks(token) {
			return false
		}
		return slices.ContainsFunc(l.Copies, func(c Copy) bool {
			return c.isVoteFor(token) && s.Precedes(c.Node, lacking.Node) && l.mayPredate(&c, start)
		})
	})
}

// ExplainLostQuorum is [Starts.MayHaveErased] if a token may have had a quorum with those nodes, and otherwise nil.
func (s Starts) ExplainLostQuorum(l *Lock, token string) []string {
	erased := s.MayHaveErased(l, token)
	if !l.hasQuorumWith(token, len(erased)) {
		return nil
	}
	return erased
}

// MayHaveLost lists the nodes that may have lost the lock by restarting. For a token that has no quorum, it lists
// them only if they and the nodes that still store the token would make a quorum. Any other such token never had a
// quorum, and is the remains of a failed attempt or a stray copy.
func (s Starts) MayHaveLost(l *Lock, age holds.Age) (nodes []string) {
	if len(s) == 0 || !l.IsCertain() || l.Hot() {
		return nil
	}
	if l.State == Held {
		holder, _ := l.Holder()
		precedesHold := func(node string) bool { return age.Earliest.After(s[node]) }
		return slices.DeleteFunc(s.MayHaveErased(l, holder.Token), precedesHold)
	}
	if !l.Status().Problem() {
		return nil
	}
	for _, o := range l.Owners {
		if len(o.Votes) > 0 {
			nodes = append(nodes, s.ExplainLostQuorum(l, o.Token)...)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// hasQuorumWith reports whether a token has a quorum with so many more votes, and with those that are unknown.
func (l *Lock) hasQuorumWith(token string, more int) bool {
	votes := countFunc(l.Copies, func(c Copy) bool { return c.isVoteFor(token) })
	return votes+len(l.Untold())+more >= l.Votes.Need
}

// mayPredate is false if a copy is known to have been written after a time: its node was seen without it since, or
// it is dlock's own token, which has the time of its request.
func (l *Lock) mayPredate(c *Copy, at time.Time) bool {
	const precision = time.Second // of an uptime
	if c.AbsentAt.Time().After(at.Add(precision)) {
		return false
	}
	isLater := func(o Owner) bool { return o.Token == c.Token && o.Since.After(at.Add(startedTogether)) }
	return l.Library != dialect.Dlock || !slices.ContainsFunc(l.Owners, isLater)
}

// isVoteFor takes "" for the holder of a lock whose value names none.
func (c *Copy) isVoteFor(token string) bool {
	if c.Answer == AnswerHeld && !c.HasToken {
		return token == ""
	}
	return (c.Answer == AnswerHeld || c.Answer == AnswerOther) && c.Stores(token)
}

// lacks reports whether the node was read, and does not store a token.
func (c *Copy) lacks(token string) bool {
	wasRead := c.Answer == AnswerFree || c.Answer == AnswerHeld || c.Answer == AnswerOther
	return wasRead && !c.isVoteFor(token)
}
