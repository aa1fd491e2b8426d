package diagnosis

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
)

// rank puts the lists of a survey into the order in which an answer has them.
func (s *Survey) rank() {
	s.countQuiet()
	sortCases(s.Problems)
	sortCases(s.Suspects)
	sortCases(s.Degraded)
}

// Compare puts the problems first, the most harmful at the top, and then the suspects, the most unusual at the top. The
// locks of a leak stay together, at the place of the most harmful one.
func Compare(a, b Case) int { return CompareWith(a, b, cmp.Compare[string]) }

// CompareWith orders two cases as [Compare] does, but breaks a tie by calling compareKeys on their locks' keys.
func CompareWith(a, b Case, compareKeys func(a, b string) int) int {
	inOneLeak := a.leak != nil && b.leak != nil && a.leak.group == b.leak.group
	if !inOneLeak {
		a, b = a.RankedAs(), b.RankedAs()
	} else if a.FollowsLeak() != b.FollowsLeak() {
		return firstIf(b.FollowsLeak())
	}
	var first int
	aIsProblem := a.Class() == Problem
	bIsProblem := b.Class() == Problem
	switch {
	case aIsProblem && bIsProblem:
		first = compareProblems(a, b)
	case aIsProblem || bIsProblem:
		first = cmp.Compare(a.Class(), b.Class())
	default:
		first = compareSuspects(a, b)
	}
	return cmp.Or(first, a.Demand.Compare(b.Demand), compareAges(a, b), compareKeys(a.Lock.ID.Key, b.Lock.ID.Key))
}

// compareProblems orders by status, then by waiters, and then by age. It ignores the number of refused attempts, which
// mostly shows how often clients retry.
func compareProblems(a, b Case) int {
	switch {
	case a.Hold.Rank() != b.Hold.Rank():
		return cmp.Compare(a.Hold.Rank(), b.Hold.Rank())
	case a.Demand.Any() != b.Demand.Any():
		return firstIf(a.Demand.Any())
	}
	return cmp.Or(cmp.Compare(b.Demand.Waiters, a.Demand.Waiters), compareAges(a, b))
}

// compareSuspects orders the locks that have no problem, by the first criterion in which they differ. The number of
// refused attempts comes late, since it would put a healthy leader with its standbys on top.
func compareSuspects(a, b Case) int {
	before := func(has func(Case) bool) int {
		if has(a) == has(b) {
			return 0
		}
		return firstIf(has(a))
	}
	return cmp.Or(
		compareSkipped(a.skipped, b.skipped),
		before(Case.isListed),
		-before(Case.isRenewingLeader),
		-before(Case.mayBeMeantToStay),
		before(Case.isUnusual),
		before(Case.isUnrenewed),
		before(Case.isWanted),
		cmp.Compare(b.excess, a.excess),
		a.rankedDemand().Compare(b.rankedDemand()),
		compareAges(a, b),
		cmp.Compare(a.quietInGroup, b.quietInGroup),
	)
}

func (c Case) isListed() bool { return c.Suspicion != NoSuspicion }

// isRenewingLeader reports whether a renewed lock may be a leader's. If it or other locks of its group are released, it
// is more likely a running job's.
func (c Case) isRenewingLeader() bool {
	isReleased := c.Usual.Released > 0 || c.JustReleased
	return c.Suspicion == Renewing && !isReleased && c.Lock.Stated == nil
}

// mayBeMeantToStay reports whether a key is listed only for being held long, which may well be intended: the key may be
// data, or many keys of its group are held as long.
func (c Case) mayBeMeantToStay() bool {
	const many = 5
	return c.isQuiet() && !c.OutlastsSimilar && (!c.Lock.IsCertain() || c.quietInGroup >= many)
}

// isUnusual reports whether the lock differs from the others of its group, or from its own past.
func (c Case) isUnusual() bool { return c.Suspicion == Unusual || c.OutlastsSimilar }

// isUnrenewed reports whether the holder does not renew the lock. It is false for a young hold, whose first renewal may
// not be due yet.
func (c Case) isUnrenewed() bool { return !c.Holder.Renews() && c.Suspicion != Young }

// isWanted reports whether clients wait for the lock. It is false for a [Quiet] lock even after refused attempts. Those
// typically come from the other hosts of a cron job, which try once and do not wait.
func (c Case) isWanted() bool { return c.Demand.Any() && !c.isQuiet() }

func (c Case) rankedDemand() inspect.Demand {
	if !c.isWanted() {
		return inspect.Demand{}
	}
	return c.Demand
}

// compareAges puts the oldest hold first. It compares whole seconds; otherwise the order in which one poll happened to
// read two keys would decide which hold counts as older.
func compareAges(a, b Case) int {
	aSince := a.oldSince()
	bSince := b.oldSince()
	if aSince.IsZero() != bSince.IsZero() {
		return firstIf(bSince.IsZero())
	}
	return cmp.Compare(aSince.Unix(), bSince.Unix())
}

// oldSince is when the hold began, or zero if that was less than youngFor ago. Such a recent time is usually just when
// the scan found the key, and must not decide the order.
func (c Case) oldSince() time.Time {
	if c.at.Sub(c.Age.Since()) < youngFor {
		return time.Time{}
	}
	return c.Age.Since()
}

// firstIf turns "a sorts before b" into the result of a compare function: -1 if isFirst, and otherwise 1.
func firstIf(isFirst bool) int {
	if isFirst {
		return -1
	}
	return 1
}

// sortCases sorts by [Compare], which is slow. It therefore first sorts cheaply by age and key. Most cases of a long
// list differ in nothing else, so the second sort finds them nearly in order, and calls Compare far less often.
func sortCases(cases []*Case) {
	slices.SortFunc(cases, func(a, b *Case) int {
		return cmp.Or(compareAges(*a, *b), strings.Compare(a.Lock.ID.Key, b.Lock.ID.Key))
	})
	slices.SortStableFunc(cases, func(a, b *Case) int { return Compare(*a, *b) })
}

// countQuiet counts the [Quiet] suspects (held, not renewed and not wanted) of each group. It stores the group's count
// in the field quietInGroup of each of these suspects.
func (s *Survey) countQuiet() {
	groups := make([]string, len(s.Suspects))
	sizes := make(map[string]int)
	for i, c := range s.Suspects {
		if c.Suspicion == Quiet {
			groups[i] = s.groupOf(c.Lock)
			sizes[groups[i]]++
		}
	}
	for i, group := range groups {
		s.Suspects[i].quietInGroup = sizes[group]
	}
}
