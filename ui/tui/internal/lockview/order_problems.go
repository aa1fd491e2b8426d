package lockview

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/words"
)

// mostAssessed bounds the locks that are assessed for each snapshot. In a longer list those are, for
// each status, so many that clients want and so many other notable ones, and then so many with names of
// their own. With one bound for all, a large leak would push other problems down the list.
const mostAssessed = 1000

// rankedCase is a problem or a suspect of dlock why, or a lock that keeps the place of one.
type rankedCase struct {
	diagnosis.Case
	rank caseRank
	// rankedAt is when it last had the severity of its rank, and wantedAt when clients last wanted it.
	rankedAt, wantedAt time.Time
	// current is false for a lock that only keeps its place. Its Case is then outdated.
	current bool
}

// isSuspect reports whether c, which may be nil, is a suspect that looks like neither a leader nor a long job.
func (c *rankedCase) isSuspect() bool { return c != nil && c.current && c.Suspicion < diagnosis.Quiet }

// isQuiet reports whether c is a suspect that may well be a leader or a long job.
func (c *rankedCase) isQuiet() bool {
	return c.Class() != diagnosis.Problem && c.Suspicion >= diagnosis.Quiet
}

// cases has the problems and suspects of a list. It is replaced for each snapshot, and never changed.
type cases map[inspect.ID]*rankedCase

// CaseOf returns a lock as the survey of the shown snapshot lists it, which knows more than the lock
// alone, such as the size of its leak.
func (v *View) CaseOf(l *inspect.Lock) (c diagnosis.Case, listed bool) {
	ranked := v.cases[l.ID]
	if ranked == nil || !ranked.current {
		return c, false
	}
	return ranked.Case, true
}

// assess finds the cases of a snapshot. selected is the index of the lock that the user has chosen, or -1.
func (f *folder) assess(s *inspect.Snapshot, selected int) {
	before := f.cases
	indexes, omitted := f.candidates(s.Locks, selected)
	f.unassessed = len(s.Locks) - len(indexes)
	f.cases = surveyOf(*s, indexes, omitted)
	f.leads = f.leads.after(f.cases)
	f.ranked = nil
	for _, i := range indexes {
		l := s.Locks[i]
		c := f.cases[l.ID]
		old := before[l.ID]
		if c != nil {
			c.rankListed(old, f.leads)
			c.updateWantedAt(old, s.At)
		}
		c = old.keepingPlace(c, l, s.At, selected >= 0)
		if c != nil {
			f.cases[l.ID] = c
			f.ranked = append(f.ranked, i)
			f.members.Values[i].isCase = true
			f.members.Values[i].isSuspect = c.isSuspect()
		}
	}

	slices.SortFunc(f.ranked, func(i, j int) int {
		return compareCases(f.cases[s.Locks[i].ID], f.cases[s.Locks[j].ID])
	})
}

// candidates returns the indexes of the locks to assess and the problems beyond the bound. It forgets which were cases.
func (f *folder) candidates(locks []*inspect.Lock, selected int) (indexes []int, omitted []*inspect.Lock) {
	wanted := make([]int, len(inspect.Statuses()))
	notable := make([]int, len(wanted))
	others := 0
	members := f.members.Values
	for i := range members {
		m := &members[i]
		count := &others
		m.isCase = false
		m.isSuspect = false
		switch {
		case i == selected:
			indexes = append(indexes, i)
			continue
		case m.wanted:
			count = &wanted[m.statusRank]
		case m.notable:
			count = &notable[m.statusRank]
		case len(members) > mostAssessed && len(m.group.keys) > handful:
			continue
		}
		if *count < mostAssessed {
			*count++
			indexes = append(indexes, i)
		} else if m.problem {
			omitted = append(omitted, locks[i])
		}
	}
	return indexes, omitted
}

// surveyOf returns what dlock why lists of some locks, except for the young holds: those of healthy
// jobs would move to the top and back.
func surveyOf(s inspect.Snapshot, indexes []int, omitted []*inspect.Lock) cases {
	all := s.Locks
	s.Locks = make([]*inspect.Lock, len(indexes))
	for n, i := range indexes {
		s.Locks[n] = all[i]
	}
	assess := func(l *inspect.Lock) inspect.Assessment {
		a := s.Assess(l)
		a.Status = lockdesc.StatusOf(l)
		return a
	}
	// The summary says that waiters are unknown without a trace, so no lock is a suspect for that alone.
	survey := diagnosis.NewSurvey(s, diagnosis.Run{Began: s.At, Traced: time.Second, OfLiveView: true}, assess)
	survey.CountInLeaks(omitted)

	listed := make(cases)
	for _, c := range slices.Concat(survey.Problems, survey.Suspects) {
		// Without a quorum, a survey lists a lock only at the moments when two clients try to acquire it.
		isInOutage := c.Status.Name == inspect.StatusUnknown && words.QuorumLost(s.Target)
		if c.Suspicion == diagnosis.Young || isInOutage {
			continue
		}
		isOnlyAwaited := c.Suspicion == diagnosis.Wanted && !c.OutlastsSimilar && c.SoleWinner == ""
		if isOnlyAwaited && hasOwnWatchdog(c) { // it must not look like the lock of a dead holder
			c.Suspicion = diagnosis.Renewing
		}
		listed[c.Lock.ID] = &rankedCase{Case: *c, rankedAt: s.At, current: true}
	}
	return listed
}

// hasOwnWatchdog reports whether dlock renews the lock on time, which it does only while the holder's process runs.
func hasOwnWatchdog(c *diagnosis.Case) bool {
	return c.Lock.Library == dialect.Dlock && c.Holder.Renews()
}

// updateWantedAt sets when clients last wanted the lock. old is nil for a new case.
func (c *rankedCase) updateWantedAt(old *rankedCase, now time.Time) {
	if c.Demand.Any() {
		c.wantedAt = now
	} else if old != nil {
		c.wantedAt = old.wantedAt
	}
}
