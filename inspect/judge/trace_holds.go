package judge

import (
	"slices"
	"time"

	"dlock/inspect/internal/holds"
)

// Traced is the recent past of a lock as MONITOR samples have shown it. Unlike [TraceResult], it outlasts the
// present hold. It is immutable.
type Traced struct {
	// Holds has the latest ones, oldest first, and Waits the clients that waited at the last sample.
	Holds []TracedHold
	Waits []TracedWait
	// TakenOver is when a waiter last overwrote a hold that had kept clients waiting, or zero. Recordings do not keep it.
	TakenOver time.Time
}

// TracedHold is one acquisition. What is unknown is zero.
type TracedHold struct {
	Addr, TokenHash string
	// Start is when it was first seen, unless StartSeen is set. End is when the key lost the token.
	Start, End time.Time
	StartSeen  bool
	Ending     holds.Ending
	// Forced says that an operator released it with dlock. Its ending is then Deleted.
	Forced bool
	// Constant says that other holders may store the same value.
	Constant bool
	// Unreleased says that it expired although it was meant to be released, and ByDesign that it was meant to expire.
	Unreleased, ByDesign bool
	// MayBeEvicted and Overwritten are those of [holds.Hold]. Recordings keep neither.
	MayBeEvicted, Overwritten bool
	// LateRelease is when its client tried to release it after End.
	LateRelease time.Time
	// Refused counts the attempts of other clients that failed during the hold.
	Refused                   int
	FirstRefused, LastRefused time.Time

	// Recordings keep neither.
	failover holds.FailoverEffect
	endsHang bool
}

// DeletedByClient reports whether a client other than its holder has deleted it.
func (h TracedHold) DeletedByClient() bool { return h.Ending == holds.Deleted && !h.Forced }

// TracedWait is the time for which a connection has tried to acquire a lock. Count is a lower bound of its
// waiters, and zero if one is only likely.
type TracedWait struct {
	Addr        string
	First, Last time.Time
	Count       int
}

// NewTracedHold returns a hold with the verdict on its ending. The group may be nil.
func NewTracedHold(h holds.Hold, g *Group) TracedHold {
	out := TracedHold{
		Addr:         h.Addr,
		TokenHash:    h.TokenHash,
		Start:        h.Start,
		End:          h.End,
		StartSeen:    h.StartSeen,
		Ending:       h.Ending,
		Constant:     h.Constant,
		MayBeEvicted: h.MayBeEvicted,
		Overwritten:  h.Overwritten,
		LateRelease:  h.LateRelease,
		Refused:      h.Refused.Count,
		FirstRefused: h.Refused.First,
		LastRefused:  h.Refused.Last,
	}
	switch {
	case h.Ending == holds.Released && h.Forced:
		out.Ending = holds.Deleted
		out.Forced = true
	case h.Ending == holds.Expired:
		out.failover = h.Failover
		out.endsHang = h.EndsHang
		out.Unreleased = !h.LateRelease.IsZero() || g.ExpiryIsAlarm(h)
		out.ByDesign = !out.Unreleased && g.ExpiresByDesign(h.Refused.Count > 0)
	}
	return out
}

// wasJustReleased decides [Assessment.JustReleased].
func (l *Lock) wasJustReleased(now time.Time) bool {
	return l.Traced != nil && slices.ContainsFunc(l.Traced.Holds, func(h TracedHold) bool {
		return h.Ending == holds.Released && now.Sub(h.End) < time.Minute
	})
}

// unreleasedShown is for how long a hold that kept clients waiting, and was not released, makes its lock a suspect.
const unreleasedShown = time.Minute

// expiredWanted decides [Assessment.ExpiredWanted]. A throttle refuses clients until it expires too, but is never released.
func (l *Lock) expiredWanted(u holds.Usual, now time.Time) bool {
	if l.Traced == nil {
		return false
	}
	return l.Traced.showsReleases(u) && slices.ContainsFunc(l.Traced.Holds, func(h TracedHold) bool {
		isExplained := h.ByDesign || h.failover == holds.CutOff || h.endsHang
		wasWanted := holds.Attempts{First: h.FirstRefused, Last: h.LastRefused}.LastedUntil(h.End)
		return h.Ending == holds.Expired && !isExplained && wasWanted && now.Sub(h.End) < unreleasedShown
	})
}

// wasTakenOver decides [Assessment.TakenOver]. A leader may store each new deadline with the commands of a waiter, but
// it does not release.
func (l *Lock) wasTakenOver(u holds.Usual, now time.Time) bool {
	if l.Traced == nil || l.Traced.TakenOver.IsZero() {
		return false
	}
	return l.Traced.showsReleases(u) && now.Sub(l.Traced.TakenOver) < unreleasedShown
}

// showsReleases reports whether the lock's holds are meant to be released.
func (t *Traced) showsReleases(u holds.Usual) bool {
	return u.Released > 0 || slices.ContainsFunc(t.Holds, func(h TracedHold) bool {
		return h.Ending == holds.Released || h.Unreleased
	})
}
