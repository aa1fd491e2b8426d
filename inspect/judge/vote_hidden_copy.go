package judge

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// A count of votes calls a lock free if no reachable node stores it and the others are too few for a quorum. That is
// right for a hold that was seen to leave a node, since its release or expiry has then begun. But nothing shows the end
// of a key that only the unreachable nodes had. This file keeps such a lock unknown until its TTL has run out.

// markOutlivedCopies notes the copies whose value another node has dropped since the last step.
func (c *Case) markOutlivedCopies() {
	if c.Quorum < 2 {
		return
	}
	nodes := c.track.nodes
	for n, b := range c.ballots {
		if c.hasNewValue(n) {
			nodes[n].outlived = false
		} else if !b.hasUsableSample() && c.verdict.State == Held {
			nodes[n].outlived = true // the end of the present hold decides, whatever this node has
		}
	}
	for dropped := range c.ballots {
		if nodes[dropped].presence != evidence.Present || !c.hasNewValue(dropped) {
			continue
		}
		for n, b := range c.ballots {
			nodes[n].outlived = nodes[n].outlived || evidence.SameValue(nodes[dropped].sample(), b.Sample)
		}
	}
}

// hasNewValue reports whether voter n has replied with something other than at the last step.
func (c *Case) hasNewValue(n int) bool {
	b := c.ballots[n]
	return b.hasUsableSample() && !evidence.SameValue(c.track.nodes[n].sample(), b.Sample)
}

// countHiddenCopies makes a free lock unknown if it has lacked a quorum, and now only unreachable nodes may store it.
func (c *Case) countHiddenCopies() {
	tr := c.track
	hasEnded := tr.gone || tr.holder.held || tr.turnover.hot()
	if c.verdict.State != Expired || c.verdict.Silent == 0 || hasEnded || c.hasOnlyLeftover {
		return
	}
	for n := range c.ballots {
		if c.mayHideCopy(n) {
			c.hiddenOn = append(c.hiddenOn, c.ballots[n])
			c.verdict.State = Unknown
		}
	}
}

// mayHideCopy reports whether voter n cannot be read, and last had an unexpired value that no other node has dropped.
func (c *Case) mayHideCopy(n int) bool {
	b := c.ballots[n]
	last := c.track.nodes[n]
	wasSeen := last.presence == evidence.Present && evidence.SameValue(last.sample(), b.Sample)
	if !wasSeen || last.outlived || b.Master != "" || b.voteKnown() {
		return false
	}
	end := b.lastExpiry()
	return end.Never || end.At.After(c.now)
}

// hiddenUntil is when the first hidden copy expires, or zero.
func (c *Case) hiddenUntil() (first time.Time) {
	for _, b := range c.hiddenOn {
		end := b.lastExpiry()
		if !end.Never && (first.IsZero() || end.At.Before(first)) {
			first = end.At
		}
	}
	return first
}

// hiddenOwner returns a token of the hidden copies with its reading. The token seen last may be a rival's that is gone.
func (c *Case) hiddenOwner() (token string, from *evidence.Reading) {
	tr := c.track
	if slices.ContainsFunc(c.hiddenOn, func(b *Ballot) bool { return b.stores(tr.lastOwner) }) {
		return tr.lastOwner, tr.lastRead
	}
	b := c.hiddenOn[0]
	for h := range b.holders() {
		return h.Token, b.Sample.Reading
	}
	return "", nil
}

func (c *Case) hasHiddenCopy() bool { return len(c.hiddenOn) > 0 }

func (c *Case) hiddenCopyText() string {
	names := c.hiddenOn.nodes(func(*Ballot) bool { return true })
	return fmt.Sprintf("The key was last seen only on %s, which cannot be read. It may still be stored there; "+
		"quorum is %d of %d nodes.", list(names), c.Quorum, len(c.ballots))
}

const hiddenCopyAdvice = "Restore the nodes that cannot be read, and check whether the key's client is still running."
