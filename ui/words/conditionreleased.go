package words

import (
	"slices"

	"dlock/inspect"
)

// Conditions are the ten conditions of the first releases, the worst first. The length is
// part of the exported type, so this list cannot grow.
//
// Deprecated: Use [AllConditions].
var Conditions = [...]Condition{
	AllConditions[isSplit], AllConditions[isBlocking], AllConditions[isEndless], AllConditions[isPartial], AllConditions[isUnknown],
	AllConditions[isDegraded], AllConditions[isExpiring], AllConditions[isHeld], released(isMaybe), AllConditions[isGone],
}

// ConditionOf is the place in [Conditions] of the worst of them that applies to a lock.
//
// Deprecated: Use [ConditionRank].
func ConditionOf(l *inspect.Lock) int {
	rank := isHeld
	switch {
	case l.State == inspect.Expired:
		rank = isGone
	case !l.Sure():
		rank = isMaybe
	case l.State == inspect.Split:
		rank = isSplit
	case l.State != inspect.Held && l.State != inspect.Partial:
		rank = isUnknown
	case l.Blocking():
		rank = isBlocking
	case l.Has(inspect.NoExpiry):
		rank = isEndless
	case l.State == inspect.Partial:
		rank = isPartial
	case l.Has(inspect.Degraded) && slices.ContainsFunc(l.Copies, withholds):
		rank = isDegraded
	case l.Has(inspect.Expiring):
		rank = isExpiring
	}
	return slices.Index(Conditions[:], released(rank))
}

// released is a condition with the word that the first releases had for it.
func released(rank int) Condition {
	c := AllConditions[rank]
	if rank == isMaybe {
		c.Word = Maybe
	}
	return c
}
