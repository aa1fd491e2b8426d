package judge

import (
	"slices"

	"dlock/inspect/evidence"
)

// Redisson has a separate client for each independent node, so one hold has a different token on each. Such a
// lock has no known holder and no events. But its tokens end in the same thread ID, which is enough to detect a loss.

// threadCopy returns the token and the thread in a node's copy of an exclusive lock. thread is "" if it names none.
func threadCopy(s evidence.Sample) (token, thread string) {
	r := s.Reading
	if s.Presence != evidence.Present || !r.Usable() {
		return "", ""
	}
	if !r.Recognised().Separate || r.Shared() {
		return "", ""
	}
	for h := range r.Holders {
		return h.Token, r.Thread(h.Token)
	}
	return "", ""
}

// recordPerNodeLoss records a hold as lost if restarts or flushes have left a thread without its quorum, and
// a reachable node still has its copy.
func (c *Case) recordPerNodeLoss() {
	if c.track.holder.held {
		return // its tokens are equal, so its end has an event
	}
	for n, b := range c.ballots {
		token, thread := threadCopy(c.track.nodes[n].sample())
		if thread == "" || !b.voteKnown() || !b.stores(token) {
			continue
		}
		if h := c.lossBeside(b, token, thread); h != nil {
			c.keepLoss(h)
			return
		}
	}
}

// lossBeside returns the hold of a remaining copy if it has lost its quorum in this step, or nil.
func (c *Case) lossBeside(remaining *Ballot, token, thread string) *lostHold {
	t := transition{Case: c, before: holder{held: true, token: token}}
	var tokens []string
	var expiry evidence.Expiry
	kept := 0
	for n, b := range c.ballots {
		last := c.track.nodes[n].sample()
		own, itsThread := threadCopy(last)
		// A node that was unreachable may last have shown an earlier hold.
		if itsThread != thread || !remaining.Sample.AbsentAt().Before(last.Sent()) {
			continue
		}
		tokens = append(tokens, own)
		expiry = evidence.Later(expiry, last.Expiry())
		if b.voteKnown() && !b.stores(own) {
			c.recordLostCopy(&t.changes, n, c.track.nodes[n], &last)
		} else {
			kept++
		}
	}
	if kept >= c.Quorum || kept+len(t.changes.lostInOutage) < c.Quorum {
		return nil
	}
	return &lostHold{
		token: token, perNode: tokens, unique: true, who: c.holderLabel(t.before),
		how: t.withLoss(Reason{}).Loss(), firstSeen: c.now, at: c.now, expiry: expiry,
	}
}

// perNodeHolderAfter returns the holder whose thread has a quorum after a loss, if there is one. Two processes
// can have the same thread ID, so only its tokens identify the earlier holder.
func (c *Case) perNodeHolderAfter(h *lostHold) holder {
	restored := 0
	votes := make(map[string]int)
	for _, b := range c.ballots {
		token, thread := threadCopy(b.Sample)
		switch {
		case thread == "" || !b.voteKnown():
		case token == h.token || slices.Contains(h.perNode, token):
			restored++
		default:
			votes[thread]++
		}
	}
	if restored >= c.Quorum {
		return h.holder()
	}
	for _, n := range votes {
		if n >= c.Quorum {
			return holder{held: true, tokenUnknown: true}
		}
	}
	return holder{}
}
