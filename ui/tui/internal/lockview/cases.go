package lockview

import (
	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/tui/internal/fn"
)

// mostAssessed bounds the locks that are assessed for each snapshot. In a longer list those are so many that clients want,
// and so many others with a problem. With one bound for both, a large leak would push a blocking lock down the list.
const mostAssessed = 1000

// rankedCase is a problem or a suspect as it was when it got its place. The order of dlock why goes by the number of
// waiters and refused attempts, so rows would swap with each snapshot while those grow.
type rankedCase struct {
	diagnosis.Case
	harm harm // see [ranking]
	// suspect says that the lock is one in the latest snapshot, and no leader.
	suspect bool
}

// cases has the problems, suspects and quiet locks of a list. It is replaced for each snapshot, and never changed.
type cases map[inspect.ID]*rankedCase

// assess finds the cases of a snapshot. A lock keeps its earlier case until its class, suspicion, status or ranked harm changes.
func (f *folder) assess(s *inspect.Snapshot) {
	before, members := f.cases, f.members.Values
	var wanted, others int
	f.cases = make(cases)
	for i := range members {
		m := &members[i]
		m.isCase, m.isQuiet = false, false
		assessed := fn.If(m.wanted, &wanted, &others)
		if *assessed == mostAssessed || len(members) > mostAssessed && !m.wanted && !m.notable {
			continue
		}
		*assessed++
		l := s.Locks[i]
		now, old := diagnosis.Of(s, l), before[l.ID]
		if now.Class() == diagnosis.Other && now.Suspicion != diagnosis.Quiet && old == nil {
			continue
		}
		c := &rankedCase{now, f.ranking.rank(l.ID, m.demand.harm()), now.Conclusion == inspect.SeemsSuspect}
		if old != nil && old.keepsPlace(c) {
			c.Case = old.Case
		}
		m.isCase, m.isQuiet = c.Class() != diagnosis.Other, c.Suspicion == diagnosis.Quiet
		if m.isCase || m.isQuiet {
			f.cases[l.ID] = c
		}
	}
}

// keepsPlace also keeps a suspect in its place while its waiters come and go.
func (c *rankedCase) keepsPlace(next *rankedCase) bool {
	if c.Class() == diagnosis.Suspect && next.Class() == diagnosis.Other {
		return next.harm.kind != noHarm
	}
	return c.Class() == next.Class() && c.Suspicion == next.Suspicion && c.Status == next.Status && c.harm == next.harm
}

// compareCases puts the rows without a case last.
func compareCases(a, b *rankedCase) int {
	switch {
	case a != nil && b != nil:
		return diagnosis.Compare(a.Case, b.Case)
	case a != nil:
		return -1
	case b != nil:
		return 1
	}
	return 0
}
