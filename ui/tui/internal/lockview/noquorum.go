package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/tui/internal/screen"
)

// The row of a lock without a quorum. As in the demo, it has the holder and the TTL of a hold that may still be running,
// and otherwise says once why there is none. What cannot be known is left blank.

const noQuorum text.Safe = "no quorum"

// lacksQuorum is false if no node is reachable at all, since the fault may then be dlock's own connection.
func lacksQuorum(l *inspect.Lock) bool { return l.LacksQuorum() && l.Votes.Unreachable < l.Votes.Of }

// withLastHolder returns the lock with only the owner that the nodes' last replies give a quorum, if an attempt on the
// remaining nodes has taken that owner's place.
func withLastHolder(l *inspect.Lock) *inspect.Lock {
	if !lacksQuorum(l) || l.Shared || !slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool { return l.MayBeAttempt(&o) }) {
		return l
	}
	candidates := slices.Clone(l.Owners)
	for _, c := range l.Copies {
		if c.HasToken {
			candidates = append(candidates, inspect.Owner{Token: c.Token, Name: nameInHistory(l, c.Token)})
		}
	}
	i := slices.IndexFunc(candidates, func(o inspect.Owner) bool { return !l.MayBeAttempt(&o) && !l.IsFormerHolder(&o) })
	if i < 0 {
		return l
	}
	held := *l
	held.Owners, held.Expiry = candidates[i:i+1], candidates[i].Expiry
	return &held
}

func nameInHistory(l *inspect.Lock, token string) string {
	for i := range l.History {
		if l.History[i].Token == token {
			return l.History[i].Owner
		}
	}
	return ""
}

// saysNoQuorum reports whether a row has no hold to show.
func saysNoQuorum(sc *screen.Context, l *inspect.Lock) bool {
	return lacksQuorum(l) && !slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool { return mayStillHold(sc, l, &o) })
}

func mayStillHold(sc *screen.Context, l *inspect.Lock, o *inspect.Owner) bool {
	if l.MayBeAttempt(o) {
		return len(o.Votes) > 0 && !writtenDuringOutage(sc, l, o.Token)
	}
	end, _ := l.LeaseEnd()
	left, expires := end.Remaining(sc.Now)
	return len(o.Votes) > 0 || !l.IsFormerHolder(o) && (!expires || left > 0)
}

func writtenDuringOutage(sc *screen.Context, l *inspect.Lock, token string) bool {
	// A poll finds a token some time after it was written.
	lost := wording.LostQuorumWith(sc.Target()).Since.Add(2 * sc.Snap.Interval)
	return slices.ContainsFunc(l.Copies, func(c inspect.Copy) bool {
		return c.Stores(token) && (c.Change == inspect.Taken || c.Change == inspect.HandedOver) && c.ChangedAt.After(lost)
	})
}
