package lockdesc

import (
	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Votes counts the nodes that store the first holder's token.
type Votes struct {
	Agree, Of int
	// Need is the quorum, and Unread counts the nodes that are unreachable or reject the read.
	Need, Unread int
	// Apply is false in other stores than Redis. Unknown says that only unread nodes can have the lock.
	Apply, Unknown bool
}

// VotesOf returns the votes of a lock.
func VotesOf(l *inspect.Lock) Votes {
	return Votes{
		Agree:   l.Votes.Agree,
		Of:      l.Votes.Of,
		Need:    l.Votes.Need,
		Unread:  l.Votes.Unreachable,
		Apply:   l.OnRedis(),
		Unknown: l.Votes.Agree == 0 && l.State == inspect.Unknown,
	}
}

// Cell is "4/5" or "?/5".
func (v Votes) Cell() text.Safe {
	switch {
	case !v.Apply:
		return "-"
	case v.Unknown:
		return "?/" + number(v.Of)
	}
	return number(v.Agree) + "/" + number(v.Of)
}

// Text is the votes in a sentence: "4 of 5 nodes".
func (v Votes) Text() text.Safe { return number(v.Agree) + " of " + number(v.Of) + " nodes" }

// Quorum follows the cell or the text: "(quorum 3)".
func (v Votes) Quorum() text.Safe { return "(quorum " + number(v.Need) + ")" }

// IsUnverifiable reports whether no node can be read, so that all facts of the lock are from earlier reads.
func IsUnverifiable(l *inspect.Lock) bool {
	return l.State == inspect.Unknown && l.Votes.Unreachable > 0 && l.Votes.Unreachable >= l.Votes.Of
}
