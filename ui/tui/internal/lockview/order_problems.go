package lockview

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/diagnosis"
)

// mostAssessed limits how many locks of a snapshot are checked for being a problem or a suspect. The limit applies
// separately to each status among the locks that clients want, to each status among the [notable] locks, and to all
// other locks. With a single limit, a large leak could use it up, and other problems would go unranked.
const mostAssessed = 1000

// rankedCase is a problem or a suspect of dlock why, with its position in the default order. A lock that has recovered
// may keep its rankedCase for a while, so that its row does not move; see [rankedCase.keepingPlace].
type rankedCase struct {
	diagnosis.Case
	rank caseRank
	// rankedAt is the last time at which the lock was as severe as its rank says. wantedAt is when clients last wanted
	// it.
	rankedAt, wantedAt time.Time
	// current is false if the lock is no longer a problem or a suspect, and only keeps its row's position. Case then
	// describes the lock as it was.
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

// CaseOf returns a lock's case, if it is a problem or a suspect in the shown snapshot. The case was derived from many
// locks together, so it has facts that the lock alone lacks, such as the size of its leak.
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

// candidates returns the indexes of the locks to assess, and the problems that [mostAssessed] leaves out. It also
// resets isCase and isSuspect of every member.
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

// surveyOf returns the cases that dlock why would list for the locks at indexes. The locks in omitted only count
// towards the sizes of leaks. Suspects whose hold is too young to judge are left out: otherwise each healthy job would
// jump to the top of the table and back.
func surveyOf(s inspect.Snapshot, indexes []int, omitted []*inspect.Lock) cases {
	all := s.Locks
	s.Locks = make([]*inspect.Lock, len(indexes))
	for n, i := range indexes {
		s.Locks[n] = all[i]
	}
	// Tell the survey that a trace has run, even if none has. Otherwise it could list a lock as a suspect only because
	// the lock's waiters are unknown. The summary in the panel says "waiters unknown" instead.
	survey := diagnosis.NewSurvey(s, diagnosis.Run{Began: s.At, Traced: time.Second, OfLiveView: true}, s.Assess)
	survey.CountInLeaks(omitted)

	listed := make(cases)
	for _, c := range slices.Concat(survey.Problems, survey.Suspects) {
		// Without a quorum, a lock of unknown status is left out. The survey lists it only at moments when two clients
		// try to acquire it, so its row would keep jumping to the top and back.
		isInOutage := c.Status.Name == inspect.StatusUnknown && s.Quorum().HidesAllLocks()
		if c.Suspicion == diagnosis.Young || isInOutage {
			continue
		}
		isOnlyAwaited := c.Suspicion == diagnosis.Wanted && !c.OutlastsSimilar && c.SoleWinner == ""
		// Clients wait for the lock, but its holder is known to be running. Rank it as a quiet suspect, not as possibly
		// dead.
		if isOnlyAwaited && hasOwnWatchdog(c) {
			c.Suspicion = diagnosis.Renewing
		}
		listed[c.Lock.ID] = &rankedCase{Case: *c, rankedAt: s.At, current: true}
	}
	return listed
}

// hasOwnWatchdog reports whether the lock was acquired with dlock's own library and is being renewed on time. The
// library's watchdog runs in the holder's process, so that process is alive.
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
