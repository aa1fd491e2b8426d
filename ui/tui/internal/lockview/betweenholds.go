package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
)

// A hot lock's row says HELD even if a refresh comes between two holds. The whole row is then about the last hold:
// its holder, how long ago it ended, and its votes.

func isBetweenHolds(l *inspect.Lock) bool {
	return l.State == inspect.Expired && lockdesc.StatusOf(l).Name == inspect.StatusHot
}

// withLastVotes returns a free lock with the votes of its last hold, which may be nil. A node that has failed since
// shows as it is now.
func withLastVotes(l, held *inspect.Lock) *inspect.Lock {
	if held == nil {
		return l
	}
	holder, _ := held.Holder()
	shown := *l
	shown.Owners = held.Owners
	shown.Copies = slices.Clone(l.Copies)
	for i, c := range l.Copies {
		if c.Answer == inspect.AnswerFree && slices.Contains(holder.Votes, c.Node) {
			shown.Copies[i].Answer = inspect.AnswerHeld
			shown.Votes.Agree++
		}
	}
	return &shown
}
