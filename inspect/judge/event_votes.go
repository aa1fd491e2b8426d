package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// propagationTime is how long an acquisition or release may take to reach all nodes. Intermediate states within
// this time produce no events.
const propagationTime = 800 * time.Millisecond

// voteLoss records a loss of votes for which no event has been added yet. It is immutable.
type voteLoss struct {
	since time.Time
	// nodes have lost the token. It is empty if the quorum is in doubt only because nodes are unreachable.
	nodes []string
}

// addVoteEvents adds events for nodes that lose or regain the token of a holder that still holds the lock, or
// may. A normal release also removes the votes one by one, so a lost vote is reported only once the lock
// has outlived it for a while, or when the vote is back.
//
// Unreachable nodes alone are reported only if they make the state of this particular lock unknown. If
// fewer than a quorum are reachable, that applies to every lock, and the node events report it.
func (c *Case) addVoteEvents(changes nodeChanges, h holder) {
	tr := c.track
	knownVotes := countFunc(c.ballots, (*Ballot).voteKnown)
	have := countFunc(c.ballots, func(b *Ballot) bool { return b.voteKnown() && b.has(h) })
	open := c.verdict.State == Unknown
	conclusive := !open || knownVotes >= c.Quorum
	hasNewDoubt := open && conclusive && !tr.doubtReported
	switch {
	case len(changes.lost) > 0 && tr.voteLoss != nil:
		tr.voteLoss = &voteLoss{tr.voteLoss.since, slices.Concat(tr.voteLoss.nodes, changes.lost)}
	case len(changes.lost) > 0, tr.voteLoss == nil && hasNewDoubt:
		tr.voteLoss = &voteLoss{c.now, changes.lost}
	case tr.voteLoss != nil && !open && len(tr.voteLoss.nodes) == 0:
		tr.voteLoss = nil
	}

	l := tr.voteLoss
	lostOnNodes := l != nil && len(l.nodes) > 0
	back := len(changes.gained) > 0 && (changes.late || lostOnNodes)
	regained := back && lostOnNodes
	hasLasted := l != nil && c.now.Sub(l.since) >= propagationTime
	outlived := hasLasted && conclusive && c.hasNewSample
	if regained || outlived {
		text := fmt.Sprintf("now on %d of %d nodes", have-len(changes.gained), len(c.ballots))
		nodes := l.nodes
		if len(nodes) > 0 {
			text += "; missing on " + strings.Join(nodes, ", ")
		} else {
			nodes = c.ballots.silentWith(h)
		}
		setSingleNode(c.event(LostNode, h, text+c.ballots.unknownSuffix(open)), nodes)
		tr.voteLoss = nil
		tr.doubtReported = open
	}

	if back || tr.doubtReported && !open {
		text := fmt.Sprintf("now on %d of %d nodes", have, len(c.ballots))
		if len(changes.gained) > 0 {
			text += "; added on " + strings.Join(changes.gained, ", ")
		}
		setSingleNode(c.event(GainedNode, h, text+c.ballots.unknownSuffix(open)), changes.gained)
	}
	tr.doubtReported = tr.doubtReported && open
}

func setSingleNode(e *Event, nodes []string) {
	if len(nodes) == 1 {
		e.Node = nodes[0]
	}
}

// unknownSuffix returns the end of a sentence that says why the state is unknown, or "" if it is known.
func (ballots Ballots) unknownSuffix(open bool) string {
	if !open {
		return ""
	}
	silent := ballots.replying(Silent)
	if len(silent) == 0 {
		return ": state unknown"
	}
	return fmt.Sprintf("; %s cannot be read, so the state is unknown", list(silent))
}
