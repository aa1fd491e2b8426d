package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// The pane of votes has a line for each node. It replaces the pane of events, unless the screen has room for both.

// hasVotes reports whether several nodes vote on a lock, which may be nil.
func hasVotes(sc *screen.Context, l *inspect.Lock) bool {
	t := sc.Target()
	return l != nil && l.OnRedis() && t.Topology != inspect.Cluster && len(t.Nodes) > 1 && len(l.Copies) == len(t.Nodes)
}

// votesAreInTrouble reports whether a lock lacks votes or nodes. Only then is the pane useful, since healthy nodes all
// show the same line.
func votesAreInTrouble(l *inspect.Lock) bool {
	return l.CopyVerdict() != inspect.CopiesSufficient || l.Votes.Unreachable > 0
}

// votesAbove draws the votes, and another pane below them if both have room.
func votesAbove(sc *screen.Context, l *inspect.Lock, w, h int, other func(w, h int) []string) []string {
	const borders, leastOther = 2, 8
	own := len(l.Copies) + borders
	if h-own < leastOther {
		return votesPane(sc, l, w, h)
	}
	return append(votesPane(sc, l, w, own), other(w, h-own)...)
}

// votesPane draws a line for each node, with the client whose token the node stores and the key's TTL on that node.
func votesPane(sc *screen.Context, l *inspect.Lock, w, h int) []string {
	const longestName, ttlWidth, barWidth, leastVoter = 12, 7, 8, 16
	name := func(c inspect.Copy) text.Safe { return text.CleanMax(c.Node, 40) }
	nameWidth := draw.Widest(l.Copies, 0, longestName, name)
	voterWidth := w - 4 - nameWidth - len(" x ") - ttlWidth
	hasBars := voterWidth-barWidth-1 >= leastVoter
	if hasBars {
		voterWidth -= barWidth + 1
	}

	held := voteStyles(sc, l).Dots
	var lines []string
	for i := range l.Copies {
		c := &l.Copies[i]
		ln := draw.NewLine(w-4).Add(sc.Dim, sc.FitMiddle(name(*c), nameWidth)+" ")
		ln.Add(voteOf(sc, l, i, held)).Add(sc.Plain, " ")
		st, voter := voterCell(sc, l, i, voterWidth)
		ln.Add(st, sc.Fit(voter, voterWidth))
		if c.Answer == inspect.AnswerHeld || c.Answer == inspect.AnswerOther {
			ln.Add(sc.Plain, sc.FitRight(sc.Voice().TTL(c.Expiry, sc.Now), ttlWidth))
			left, expires := c.Expiry.Remaining(sc.Now)
			if hasBars && expires && l.FullTTL > 0 {
				sc.AddTTLBar(ln.Add(sc.Plain, " "), min(1, float64(left)/float64(l.FullTTL)), false, barWidth)
			}
		}
		lines = append(lines, ln.String())
	}
	title := "Votes: " + words.Number(l.Votes.Agree) + " of " + words.Number(l.Votes.Of)
	return sc.Pane(w, h, title, "quorum "+words.Number(l.Votes.Need), sc.CutOff(lines, w-4, h-2))
}

// voterCell names in w cells the client that has a node's vote, or else says why none has.
func voterCell(sc *screen.Context, l *inspect.Lock, node, w int) (draw.Style, text.Safe) {
	c := &l.Copies[node]
	voters := slices.DeleteFunc(slices.Clone(l.Owners), func(o inspect.Owner) bool {
		return !slices.Contains(o.Votes, c.Node)
	})
	reply, _, _ := sc.Voice().Copy(l, c, sc.Now)
	switch answer := answerOf(sc, l, node); {
	case answer != c.Answer:
		return sc.Plain, "stored, but no vote"
	case answer == inspect.AnswerUnreachable, answer == inspect.AnswerDenied:
		return sc.Weak, reply
	case len(voters) == 0:
		return sc.Dim, reply
	}

	client := lockdesc.ClientOf(l, &voters[0])
	others := fn.OnlyIf(len(voters) > 1, " +"+text.Count(len(voters)-1))
	name := sc.Voice().FitOwner(withShortUUIDs(sc.Format(), client.ID(sc.Format())), w-text.Width(others)) + others
	if !client.IsKnown() {
		return sc.Plain, name
	}
	return sc.HolderStyle(client.Series(), sc.Plain), name
}
