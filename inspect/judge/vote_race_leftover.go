package judge

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Tokens without a quorum are a fault only if they stay, and if no other token gets a quorum meanwhile. A race leaves
// such tokens for a moment, and a release that misses a node leaves one until it expires. This file has both rules.

// lastingAfter is for how long a lock that was just seen to work must store the same tokens without a quorum. At the
// default interval, that is until the next poll.
const lastingAfter = 900 * time.Millisecond

// quorumHistory is what the holds of a Redlock say about its other tokens. It is replaced, and never changed.
type quorumHistory struct {
	// ended has the last two holds that have lost their quorum, the later one first. That one may be the leftover.
	ended [2]endedQuorum
	// strays are the tokens that were stored without a quorum at the last step.
	strays []strayToken
}

type endedQuorum struct {
	token string
	at    time.Time
	// lacksRelease outlasts the lock's events, which those of other locks displace.
	lacksRelease bool
}

type strayToken struct {
	token string
	since time.Time // of the first step after the last quorum
	// leftUntil is its expiry when it was found to be a leftover, or zero.
	leftUntil time.Time
}

func (h *quorumHistory) stray(token string) (found strayToken) {
	if h == nil {
		return found
	}
	i := slices.IndexFunc(h.strays, func(s strayToken) bool { return s.token == token })
	if i < 0 {
		return found
	}
	return h.strays[i]
}

// isLeftover reports whether a token was found to be one, and will expire. One that is renewed has a running client.
func (h *quorumHistory) isLeftover(t Tally) bool {
	until := h.stray(t.Token).leftUntil
	return !until.IsZero() && !t.Expiry.Never && t.Expiry.At.Sub(until) < evidence.SlowReplySlack
}

// besideQuorum returns a token after a read in which another one had a quorum.
func (h *quorumHistory) besideQuorum(t Tally) strayToken {
	return strayToken{token: t.Token, leftUntil: cmp.Or(h.stray(t.Token).leftUntil, t.Expiry.At)}
}

// RecordQuorum takes a read between two steps. A hold beside a leftover lacks a vote, so it gets a step only if a
// second read confirms it, and a short one never does.
func (tr *Track) RecordQuorum(ballots Ballots, quorum int) {
	if tr == nil || quorum < 2 || !ballots.exclusive(quorum) {
		return
	}
	v := ballots.count(quorum)
	if v.Holders == 0 || len(v.Tallies) == v.Holders {
		return
	}
	open := tr.open()
	var next quorumHistory
	if open.quorums != nil {
		next.ended = open.quorums.ended
	}
	for _, t := range v.Tallies[v.Holders:] {
		next.strays = append(next.strays, open.quorums.besideQuorum(t))
	}
	open.quorums = &next
	open.minority = open.minority.after(ballots, &v, quorum)
	open.close()
}

// trackQuorums must follow each count of the votes.
func (c *Case) trackQuorums() {
	tr := c.track
	v := &c.verdict
	isRedlock := c.Store == dialect.Redis && c.Quorum > 1
	if isRedlock {
		tr.minority = tr.minority.after(c.ballots, v, c.Quorum)
	}
	if !isRedlock || !c.ballots.exclusive(c.Quorum) {
		tr.quorums = nil
		return
	}
	before := tr.quorums
	var next quorumHistory
	if before != nil {
		next.ended = before.ended
	}

	keepsQuorum := v.Holders > 0 && v.Tallies[0].Token == tr.holder.token
	if tr.holder.held && !keepsQuorum && next.ended[0].token != tr.holder.token {
		next.ended = [2]endedQuorum{{token: tr.holder.token, at: c.now}, next.ended[0]}
	}
	if tr.turnover.hot() { // lock_hot.go decides when the tokens of such a lock have lasted
		next.ended[0].at = time.Time{}
		next.ended[1].at = time.Time{}
	}
	for _, t := range v.Tallies[v.Holders:] {
		next.strays = append(next.strays, c.nextStray(before, t))
	}

	tr.quorums = nil
	if next.strays != nil || next.ended[0].token != "" {
		tr.quorums = new(next)
	}
}

func (c *Case) nextStray(before *quorumHistory, t Tally) strayToken {
	if c.verdict.Holders > 0 {
		return before.besideQuorum(t)
	}
	s := before.stray(t.Token)
	s.token = t.Token
	s.since = cmp.Or(s.since, c.now)
	if s.leftUntil.IsZero() && c.wasLeftByFailover(t, s.since) {
		s.leftUntil = t.Expiry.At
	}
	return s
}

// wasLeftByFailover reports whether a token is only on nodes that were failing over when it left the others. Those have
// lost no data, so its client has released it. Polls may never see the short holds that would show this otherwise.
func (c *Case) wasLeftByFailover(t Tally, since time.Time) bool {
	if c.verdict.State != Partial {
		return false
	}
	for n, b := range c.ballots {
		f := c.past(b).report
		wasFailingOver := f != nil && f.left.Sub(since) < lastingAfter && since.Sub(f.at) < shortHold
		mayHaveLostIt := !b.voteKnown() || c.past(b).wasAwaySince(since.Add(-hotGap))
		stores := slices.Contains(t.Nodes, n)
		if stores && !wasFailingOver || !stores && mayHaveLostIt {
			return false
		}
	}
	return true
}

// discountLeftovers makes a lock free if its only token is a leftover, and keeps no client out.
func (c *Case) discountLeftovers() {
	v := &c.verdict
	if v.State != Partial || len(v.Tallies) != 1 || !c.track.quorums.isLeftover(v.Tallies[0]) || !c.canGrantQuorum() {
		return
	}
	c.hasOnlyLeftover = true
	*v = Verdict{State: Expired, Tallies: v.Tallies[:0], Silent: v.Silent}
}

// withLeftover adds that finding for a free lock.
func (c *Case) withLeftover(found []Finding) []Finding {
	if !c.hasOnlyLeftover {
		return found
	}
	names := c.ballots.replying(Stores)
	return append(found, c.withStrayMark(Finding{
		ID:       evidence.FindingLeftover,
		Severity: Low,
		Text:     list(names) + " " + plural(len(names), "stores", "store") + " a leftover token, which keeps no client out.",
		Advice:   "Until that token expires, each holder has fewer votes.",
	}))
}

// awaitLastingTokens shows a lock that was just seen to work as changing hands, until its tokens have lasted.
func (c *Case) awaitLastingTokens() {
	v := &c.verdict
	if v.Holders > 0 || len(v.Tallies) == 0 || c.interval >= hotGap || !c.hasJustWorked() {
		return
	}
	hasLostNode := c.track.holder.held && len(c.ballots.silentWith(c.track.holder)) > 0
	needed := 1
	if v.State == Split {
		needed = 2
	}
	if !hasLostNode && countFunc(v.Tallies, c.hasLasted) < needed {
		c.awaitsLastingTokens = true
		c.unconfirmed = true
		c.hot = true
	}
}

// hasJustWorked reports whether a recent hold has had a quorum, and has left no token.
func (c *Case) hasJustWorked() bool {
	h := c.track.quorums
	return h != nil && slices.ContainsFunc(h.ended[:], func(e endedQuorum) bool {
		isStored := h.stray(e.token).token != ""
		return !e.at.IsZero() && c.now.Sub(e.at) < shortHold && !isStored
	})
}

func (c *Case) hasLasted(t Tally) bool {
	since := c.track.quorums.stray(t.Token).since
	return slices.ContainsFunc(t.Nodes, func(n int) bool { return c.ballots[n].Sample.Received().Sub(since) >= lastingAfter })
}
