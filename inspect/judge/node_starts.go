package judge

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
)

// A Redlock node that restarts may lose its copies, and their holders keep running. This file has the one rule for
// which copies a restart can have erased. The status STRAY and the warnings of dlock why both use it.

// startedTogether is how far apart two starts may seem without one being the earlier, since uptimes are in whole seconds.
const startedTogether = 2 * time.Second

// Starts has, by node, when each recently started node began to run.
type Starts map[string]time.Time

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
