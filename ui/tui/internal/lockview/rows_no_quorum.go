package lockview

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// The row of a lock without a quorum. If a hold may still be running, the row has its holder and TTL. Otherwise HOLDER
// says "no quorum", and the cells that cannot be known are blank.

const noQuorum text.Safe = "no quorum"

// lacksQuorum reports whether a lock's state is unknown because too few nodes are reachable. It is false if no node is
// reachable at all, since the fault may then be in dlock's own connection.
func lacksQuorum(l *inspect.Lock) bool { return l.LacksQuorum() && l.Votes.Unreachable < l.Votes.Of }

// saysNoQuorum reports whether a lock has no quorum, and no hold that may still be running.
func saysNoQuorum(sc *screen.Context, l *inspect.Lock) bool {
	return lacksQuorum(l) && !slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool {
		return mayStillHold(sc, l, &o)
	})
}

func mayStillHold(sc *screen.Context, l *inspect.Lock, o *inspect.Owner) bool {
	if l.MayBeAttempt(o) {
		return len(o.Votes) > 0 && !lockinfo.IsFailedAttempt(sc.Snap, l, o)
	}
	end, _ := l.LeaseEnd()
	left, expires := end.Remaining(sc.Now)
	mayHaveTimeLeft := !expires || left > 0
	return len(o.Votes) > 0 || !l.IsFormerHolder(o) && mayHaveTimeLeft
}

// hasLapsed reports whether a lock without a quorum has probably ended: its last known TTL has passed, no reachable
// node has it, and no client wants it. Its status stays unknown, since its holder may reach nodes that dlock cannot. In
// a folded group it needs no row of its own.
func hasLapsed(l *inspect.Lock, now time.Time) bool {
	if !lacksQuorum(l) || l.Votes.Agree > 0 || l.Demand().Any() {
		return false
	}
	end, _ := l.LeaseEnd()
	left, expires := end.Remaining(now)
	return expires && left <= 0
}

// withoutUnverifiedFree returns a snapshot's locks, except the free ones for which too few nodes are readable. A client
// that reaches the other nodes may have acquired such a lock, so no row may call it free.
func withoutUnverifiedFree(s *inspect.Snapshot) []*inspect.Lock {
	if s.Quorum().MayRead() {
		return s.Locks
	}
	return slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool {
		isFree := l.State == inspect.Expired && (ended(l) || lockinfo.IsFree(l))
		return isFree && lockinfo.HasTooFewNodes(s, l)
	})
}

// withoutEmptyGroups drops a group's row of healthy locks if that row counts no lock, and the group also has a row of
// problems in more. It is called while the quorum is lost, when no lock is healthy.
func withoutEmptyGroups(rows []int, groups []*GroupRow, more map[likeness]*GroupRow) []int {
	empty := make(map[*GroupRow]bool)
	for k := range more {
		empty[k.group.row] = k.group.row.held+k.group.row.possible == 0
	}
	return slices.DeleteFunc(rows, func(row int) bool { return row < 0 && empty[groups[-1-row]] })
}

// isRecoveredAttempt reports whether the token that a node stores is only an attempt to acquire the lock: the lock is
// not held, has one token, and the node is not among that token's votes. That happens when a waiting client writes its
// token to a restarted node that may not vote yet.
func isRecoveredAttempt(l *inspect.Lock, node int) bool {
	if l.State == inspect.Held || len(l.Owners) != 1 {
		return false
	}
	return !slices.Contains(l.Owners[0].Votes, l.Copies[node].Node)
}
