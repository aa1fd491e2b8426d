package release

import (
	"time"

	"dlock/inspect"
)

// Shortfall is what a lock lacks that looks old enough for a release by age, and is left out only for lack of proof.
// A cleanup that kept such a lock in silence would look like one that had nothing to do.
type Shortfall struct {
	// HeldFor is the age that a [Watch] has to prove.
	HeldFor time.Duration
	// CanWatch says that a Watch can prove it.
	CanWatch bool
}

// Shortfall takes a lock of the group g, which may be nil, that is left out for a reason. looksOld is false unless
// some estimate says that it meets the conditions, and for a lock that expires before a watch would end.
func (c Conditions) Shortfall(l *inspect.Lock, g *inspect.Group, why Reason, at time.Time) (s Shortfall, looksOld bool) {
	since := l.LikelySince()
	isOldEnough := c.HeldFor == 0 || !since.IsZero() && at.Sub(since) >= c.HeldFor
	if !c.NeedsAge() || !why.needsProof() || !isOldEnough {
		return s, false
	}
	excluded := c.Exclusion(l, g, at)
	if excluded != Selected && !excluded.needsProof() {
		return s, false
	}

	s.HeldFor = max(c.HeldFor, c.overdueAge(l, g, at))
	isProvable := provable(l, s.HeldFor, at) == AgeUnproven
	s.CanWatch = isProvable && s.HeldFor > 0 && why != Unprovable && why != Unguarded
	return s, true
}

// overdueAge is the age that proves a lock overdue, or zero. A group's limit is rounded up, since it moves.
func (c Conditions) overdueAge(l *inspect.Lock, g *inspect.Group, at time.Time) time.Duration {
	limit, isLimited := l.OverdueLimit(g, at)
	switch {
	case !c.Overdue || !isLimited:
		return 0
	case l.Stated != nil:
		return limit
	}
	return (limit + time.Minute - 1).Truncate(time.Minute)
}
