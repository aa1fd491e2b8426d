package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// One read of a token without a quorum leaves two questions open: whether the other nodes have lost it, and whether
// it is a race's or stays. This file keeps what polling has seen of such a token for as long as a node may store it.

const (
	// A copy is stale once it has left staleAfterHolds holds with a bare quorum, unless it expires within staleMinTTL.
	staleAfterHolds = 3
	staleMinTTL     = time.Minute
)

// minorityTokens is replaced, and never changed: clones of a track share it.
type minorityTokens []minorityToken

type minorityToken struct {
	token     string
	firstSeen time.Time
	// lackedBy names the nodes that were seen without the token at a time when they had lost nothing.
	lackedBy []string
	bare     bareHolds
}

// bareHolds are the consecutive holds that could get no vote to spare beside a token.
type bareHolds struct {
	count  int
	since  time.Time
	holder string // the token of the one that is running, or ""
}

func (all *minorityTokens) list() minorityTokens {
	if all == nil {
		return nil
	}
	return *all
}

func (all minorityTokens) index(token string) int {
	return slices.IndexFunc(all, func(m minorityToken) bool { return m.token == token })
}

// after returns the tokens after a read. The token of a node that is down stays, since it may return with it.
func (all *minorityTokens) after(ballots Ballots, v *Verdict, quorum int) *minorityTokens {
	holders := v.Tallies[:v.Holders]
	others := v.Tallies[v.Holders:]
	if v.State == Unknown { // one of them may have a quorum
		others = nil
	}
	if all == nil && len(others) == 0 {
		return nil
	}

	next := slices.DeleteFunc(slices.Clone(all.list()), func(m minorityToken) bool {
		hasQuorum := slices.ContainsFunc(holders, func(t Tally) bool { return t.Token == m.token })
		return hasQuorum || !slices.ContainsFunc(ballots, func(b *Ballot) bool { return b.stores(m.token) })
	})
	for _, t := range others {
		if len(t.Nodes) == 0 || !ballots.exclusive(quorum) {
			continue
		}
		readAt := ballots[t.Nodes[0]].Sample.Received()
		if next.index(t.Token) < 0 {
			next = append(next, minorityToken{token: t.Token, firstSeen: readAt})
		}
		m := &next[next.index(t.Token)]
		m.bare = m.bare.after(v, readAt)
		// Counting nodes instead of votes ignores those that a holder has lost in a race. Clients may well use a node
		// that only dlock cannot read, or reads late.
		down := countFunc(ballots, func(b *Ballot) bool { return b.Node.State == NodeDown })
		if len(ballots)-down-len(t.Nodes) > quorum {
			m.bare = bareHolds{}
		}
	}
	if len(next) == 0 {
		return nil
	}
	return new(next)
}

func (h bareHolds) after(v *Verdict, readAt time.Time) bareHolds {
	switch {
	case v.Holders > 0 && v.Tallies[0].Token != h.holder:
		return bareHolds{count: h.count + 1, since: cmp.Or(h.since, readAt), holder: v.Tallies[0].Token}
	case v.Holders == 0 && len(v.Tallies) == 1: // the next holder may write the same value
		h.holder = ""
	}
	return h
}

// trackLackingNodes needs the lock's copies. It skips a value that each hold writes, which a node may get at any time.
func (c *Case) trackLackingNodes() {
	for i, m := range c.track.minority.list() {
		if !c.lock.identifiesWriter(m.token) {
			continue
		}
		lackedBy := c.ballots.nodes(func(b *Ballot) bool { return c.isKnownToLack(b, &m) })
		if !slices.Equal(lackedBy, m.lackedBy) {
			next := slices.Clone(c.track.minority.list())
			next[i].lackedBy = lackedBy
			c.track.minority = &next
		}
	}
}

func (c *Case) isKnownToLack(b *Ballot, m *minorityToken) bool {
	if b.stores(m.token) {
		return false
	}
	if slices.Contains(m.lackedBy, b.Node.Name) {
		return true
	}
	// Before that, the token may be on its way to the node, and the node's facts may not show a loss yet.
	settled := m.firstSeen.Add(lastingAfter)
	wasRead := b.voteKnown() && b.Sample.Sent().After(settled) && c.past(b).factsAt.After(settled)
	isCopyRead := slices.ContainsFunc(c.lock.Copies, func(one Copy) bool { return one.isVoteFor(m.token) })
	return wasRead && isCopyRead && c.past(b).boot.Known && !c.mayHaveLost(b, m.token, false)
}

// wasSeenToLack reports whether a node has never had a token, so that it cannot have lost it.
func (c *Case) wasSeenToLack(b *Ballot, token string) bool {
	all := c.track.minority.list()
	i := all.index(token)
	return i >= 0 && slices.Contains(all[i].lackedBy, b.Node.Name)
}

// knownCopyMayReturn reports whether a node that is down has an unexpired token that other nodes were seen to lack.
func (c *Case) knownCopyMayReturn() bool {
	return slices.ContainsFunc(c.track.minority.list(), func(m minorityToken) bool {
		return m.lackedBy != nil && slices.ContainsFunc(c.ballots, func(b *Ballot) bool {
			end, isStored := b.expiryOf(m.token)
			return isStored && end.At.After(c.now)
		})
	})
}

// staleCopyNodes names the nodes with a long-lived token that keeps leaving holders a bare quorum. That is no race.
func (c *Case) staleCopyNodes() []string {
	for _, m := range c.track.minority.list() {
		if m.bare.count < staleAfterHolds || c.now.Sub(m.bare.since) < shortHold || !c.lock.IsCertain() {
			continue
		}
		names := c.ballots.nodes(func(b *Ballot) bool {
			end, isStored := b.expiryOf(m.token)
			isLongLived := end.Never || end.At.Sub(c.now) > staleMinTTL
			return isStored && isLongLived && b.Answers && !c.withholdsVote(b)
		})
		if names != nil {
			return names
		}
	}
	return nil
}

func (c *Case) hasStaleCopy() bool { return c.staleCopyNodes() != nil }

func (c *Case) isHeldBesideStaleCopy() bool { return c.lock.Has(Degraded) && c.hasStaleCopy() }

// hasStaleCopy goes by the finding, which is low for any other leftover.
func (l *Lock) hasStaleCopy() bool { return l.hasFindingAt(Medium, evidence.FindingLeftover) }

// withStaleCopy keeps the problem of a lock that was read between two holds.
func (c *Case) withStaleCopy(found []Finding) []Finding {
	isStray := slices.ContainsFunc(found, func(f Finding) bool { return f.Stray })
	isBetweenHolds := !c.held() && (c.hot || c.hasOnlyLeftover || isStray)
	if !isBetweenHolds || !c.hasStaleCopy() {
		return found
	}
	found = slices.DeleteFunc(found, func(f Finding) bool { return f.ID == evidence.FindingLeftover })
	found = append(found,
		Finding{ID: evidence.FindingDegraded, Severity: Medium, Text: c.staleVotesText(), Advice: staleVotesAdvice},
		Finding{ID: evidence.FindingLeftover, Severity: Medium, Text: c.staleCopyText(), Advice: c.leftoverAdvice()})
	slices.SortStableFunc(found, bySeverity)
	return found
}

func (c *Case) staleVotesText() string {
	return fmt.Sprintf("Each holder gets only %d of %d votes, because of an old token on %s. "+
		"If one more node fails, no client can acquire the lock.", c.Quorum, len(c.ballots), list(c.staleCopyNodes()))
}

const staleVotesAdvice = "Do not restart another node until the old token has expired or is released."

func (c *Case) staleCopyText() string {
	names := c.staleCopyNodes()
	return list(names) + " " + plural(len(names), "stores", "store") + " a token that has outlasted several holds."
}
