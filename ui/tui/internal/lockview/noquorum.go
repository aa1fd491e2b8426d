package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// The row of a lock without a quorum. As in the demo, it has the holder and the TTL of a hold that may still be running,
// and otherwise says once why there is none. What cannot be known is left blank.

const noQuorum text.Safe = "no quorum"

// lacksQuorum is false if no node is reachable at all, since the fault may then be dlock's own connection.
func lacksQuorum(l *inspect.Lock) bool { return l.LacksQuorum() && l.Votes.Unreachable < l.Votes.Of }

// saysNoQuorum reports whether a row has no hold to show.
func saysNoQuorum(sc *screen.Context, l *inspect.Lock) bool {
	return lacksQuorum(l) && !slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool { return mayStillHold(sc, l, &o) })
}

func mayStillHold(sc *screen.Context, l *inspect.Lock, o *inspect.Owner) bool {
	if l.MayBeAttempt(o) {
		return len(o.Votes) > 0 && !lockinfo.IsFailedAttempt(sc.Snap, l, o)
	}
	end, _ := l.LeaseEnd()
	left, expires := end.Remaining(sc.Now)
	return len(o.Votes) > 0 || !l.IsFormerHolder(o) && (!expires || left > 0)
}
