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

// The column VOTES.

func voteColumn(sc *screen.Context, named bool) screen.VoteColumn {
	name := func(n inspect.NodeStatus) text.Safe { return text.CleanMax(n.Name, 40) }
	return screen.VoteColumn{Nodes: fn.Map(sc.Target().Nodes, name), Need: sc.Target().Quorum, Named: named}
}

// voteStyles returns the colours of a lock's votes. If the votes are sufficient, their dots have the colour assigned to
// the holder, provided that it is known. Otherwise the colours signal what is wrong with the votes.
func voteStyles(sc *screen.Context, l *inspect.Lock) screen.VoteStyles {
	verdict := l.CopyVerdict()
	if verdict != inspect.CopiesSufficient {
		return sc.QuorumStyles(verdict)
	}
	styles := screen.VoteStyles{Dots: faded(sc, l), Count: faded(sc, l)}
	// A terminal with 16 colours gives some holders magenta, which also marks trouble. Holders' colours are not used
	// there.
	differsFromAlarms := sc.SeriesLen() == draw.SeriesColours
	if differsFromAlarms && lockdesc.HoldersOf(l).First().IsKnown() {
		styles.Dots = holderStyle(sc, l, styles.Dots)
	}
	return styles
}

// drawVotes draws a lock's VOTES cell in the most detailed form that fits into w cells: a symbol under each node's
// name, the nodes' symbols side by side, or only the number of votes.
func drawVotes(sc *screen.Context, ln *draw.Line, l *inspect.Lock, w int) {
	end := ln.Used + w
	styles := voteStyles(sc, l)
	column := voteColumn(sc, true)
	column.Named = !sc.Merged && w >= column.Width()
	if !column.Named && len(column.Nodes) > min(w, screen.MaxStrip) {
		ln.Add(styles.Count, sc.FitRight(lockdesc.VotesOf(l).Cell(), w))
		return
	}
	column.Add(ln, func(node int) (draw.Style, text.Safe) { return voteOf(sc, l, node, styles.Dots) })
	if column.Named {
		count := voteCount(l, column.Need)
		if l.Votes.Agree == l.Votes.Of {
			styles.Count = sc.Dim // only a count that lacks votes should catch the eye
		}
		ln.To(end-text.Width(count)).Add(styles.Count, count)
	}
}

// voteCount returns a text such as "has 2" for a lock that 2 nodes vote for. It is drawn below "NEED 3" in the column's
// title, where 3 is need. The text is "" if no hold is known, or if a node that is up may store it unseen.
func voteCount(l *inspect.Lock, need int) text.Safe {
	votes := lockdesc.VotesOf(l)
	isAttempt := lockdesc.HoldersOf(l).First().Role == lockdesc.Attempt
	hasNoKnownHold := votes.Agree == 0 || isAttempt || lacksQuorum(l) && l.HeldSince.IsZero()
	isUnread := func(c inspect.Copy) bool {
		return c.Answer == inspect.AnswerPending || c.Answer == inspect.AnswerDenied
	}
	switch {
	case l.State == inspect.Expired, hasNoKnownHold, slices.ContainsFunc(l.Copies, isUnread):
		return ""
	case votes.Need != need: // this lock's quorum differs from the one in the column's title
		return votes.Cell()
	}
	return "has " + words.Number(votes.Agree)
}

// answerOf returns a node's reply as it counts in the vote. A replica only copies its primary, so its key is no vote.
func answerOf(sc *screen.Context, l *inspect.Lock, node int) inspect.Answer {
	t := sc.Target()
	a := l.Copies[node].Answer
	if a != inspect.AnswerHeld {
		return a
	}
	isReplica := t.Topology == inspect.Redlock && t.Nodes[node].State == inspect.NodeReplica
	if isReplica || isRecoveredAttempt(l, node) {
		return inspect.AnswerReplica
	}
	return a
}

// voteOf returns the style and symbol of a node's vote. held is the style to use if the node stores the holder's token.
func voteOf(sc *screen.Context, l *inspect.Lock, node int, held draw.Style) (draw.Style, text.Safe) {
	if node >= len(l.Copies) {
		return sc.Plain, ""
	}
	a := answerOf(sc, l, node)
	st, glyph := sc.AnswerGlyph(a)
	switch a {
	case inspect.AnswerHeld:
		st = held
	case inspect.AnswerOther:
		// In the same style, three votes for the holder and two for another token would look like five for the holder.
		if st == held {
			st = sc.Plain
		}
	case inspect.AnswerUnreachable:
		st = sc.Plain // only the header highlights an unreachable node
	}
	return st, glyph
}
