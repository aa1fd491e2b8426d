package lockview

import (
	"cmp"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
)

// A problem or a suspect gets its place when it is first listed, and keeps it until its severity changes. The order of
// dlock why would keep moving rows, since it also depends on waiters and ages.

// waitersReturn is how long a former problem or suspect keeps its place after its last waiter, since waiters come and
// go.
const waitersReturn = 30 * time.Second

// caseRank is the place of a case in the default order.
type caseRank struct {
	section section
	// own is a copy of the lock's case from when its severity last changed. Sorting by this copy keeps the row still
	// while waiters and ages change.
	own *diagnosis.Case
	// lead is the case by which the row is sorted. It equals own, except in a leak: all locks of a leak have the same
	// lead, so that their rows stay together.
	lead *diagnosis.Case
}

// severity has the fields of a case that say how serious it is. A row is ranked anew when any of these fields changes.
type severity struct {
	class     diagnosis.Class
	problem   inspect.Status // the lock's status if that status is a problem, and otherwise zero
	suspicion diagnosis.Suspicion
	outlasts  bool // the lock is a suspect, and has been held longer than similar locks
	leak      string
}

func severityOf(c *diagnosis.Case) severity {
	s := severity{class: c.Class(), suspicion: c.Suspicion, leak: c.LeakGroup()}
	s.outlasts = s.class == diagnosis.Suspect && c.OutlastsSimilar
	if c.Hold.Problem() {
		s.problem = c.Hold
	}
	return s
}

// ranksByName reports whether problems with a status are ranked as if they had no waiters. These statuses occur while
// nodes fail. Clients then join and leave a lock's queue with each attempt, which would keep reordering the rows.
func ranksByName(s inspect.Status) bool {
	return s.Name == inspect.StatusUnknown || s.Name == inspect.StatusPartial || s.Name == inspect.StatusLost
}

// keptCase returns the case to rank a lock by: earlier, which may be nil, if the severity is unchanged, and otherwise a
// copy of latest. A quiet suspect always gets a copy of latest, since it is ranked by the age of its hold, which may
// become known only later.
func keptCase(earlier *diagnosis.Case, latest diagnosis.Case) *diagnosis.Case {
	isRanked := earlier != nil && latest.Class() != diagnosis.Other
	if isRanked && severityOf(earlier) == severityOf(&latest) {
		return earlier
	}
	kept := latest
	if ranksByName(kept.Hold) {
		kept.Demand = inspect.Demand{}
	}
	return &kept
}

// leakLeads maps the pattern of each leaking group to the case by which all rows of that leak are sorted. The case is
// stored by group and not by lock, so that the leak keeps its position when single locks expire.
type leakLeads map[string]*diagnosis.Case

// after returns the leakLeads for the leaks in listed. A leak whose severity is unchanged keeps its entry from before.
func (before leakLeads) after(listed cases) leakLeads {
	leads := make(leakLeads)
	for _, c := range listed {
		group := c.LeakGroup()
		if group != "" && leads[group] == nil {
			leads[group] = keptCase(before[group], c.RankedAs())
		}
	}
	return leads
}

// rankListed sets c.rank, the sort position of a case found in the current snapshot. old is the same lock's case from
// the previous snapshot, or nil.
func (c *rankedCase) rankListed(old *rankedCase, leads leakLeads) {
	var earlier *diagnosis.Case
	if old != nil {
		earlier = old.rank.own
	}
	own := keptCase(earlier, c.Case)
	c.rank = caseRank{section: ofSuspects, own: own, lead: cmp.Or(leads[c.LeakGroup()], own)}
	if c.Class() == diagnosis.Problem {
		c.rank.section = ofProblems
	}
}

// keepingPlace keeps a lock's row from moving down when the lock has become less severe, but clients still want it. old
// is the lock's previous case, and c its case in the latest survey; either may be nil. It returns a case with the rank
// of old if the row stays, and otherwise c.
//
// isChoosing says that the user has selected a row. Without a selection the panel describes the first row, so a former
// problem must then move below the current problems and suspects.
func (old *rankedCase) keepingPlace(c *rankedCase, l *inspect.Lock, now time.Time, isChoosing bool) *rankedCase {
	if old == nil || l.Muted {
		return c
	}
	was := old.rank.own.Class()
	is := diagnosis.Other
	if c != nil {
		is = c.Class()
	}
	if is <= was || l.HoldStatus().Problem() || now.Sub(old.wantedAt) >= waitersReturn {
		return c
	}
	// The long hold that made the lock a suspect has ended. Short waits for its next holders are normal, so waiters no
	// longer keep its row in place. They still do while any row is selected: the user may have just released this lock.
	if was == diagnosis.Suspect && !isChoosing && old.longHoldHasEnded(l, now) {
		return c
	}

	stays := waitersReturn
	if was == diagnosis.Problem { // a former problem stays longer, since its waiters may need long to get their turns
		stays = keepsRowFor
	}
	givesWay := was == diagnosis.Problem && !isChoosing
	if now.Sub(old.rankedAt) >= stays || givesWay && is == diagnosis.Suspect {
		return c
	}

	kept := *old
	kept.current = is == diagnosis.Suspect
	if kept.current {
		kept.Case = c.Case
	}
	if l.Demand().Any() {
		kept.wantedAt = now
	}
	if givesWay {
		kept.rank.section = ofEndedProblems
	}
	return &kept
}

// longHoldHasEnded reports whether the case was about one long hold, and the lock is now free or newly acquired.
func (old *rankedCase) longHoldHasEnded(l *inspect.Lock, now time.Time) bool {
	since := old.Lock.HeldSince
	wasLong := old.Lock.State == inspect.Held && !since.IsZero() && old.rankedAt.Sub(since) >= inspect.LongWait
	isNew := !l.HeldSince.IsZero() && now.Sub(l.HeldSince) < inspect.LongWait
	return wasLong && (isNew || l.State == inspect.Expired)
}

// compareCases compares two cases by their position in the default order. A nil case sorts last.
func compareCases(a, b *rankedCase) int {
	switch {
	case a != nil && b != nil:
		return compareRanks(a.rank, b.rank)
	case a != nil:
		return -1
	case b != nil:
		return 1
	}
	return 0
}

func compareRanks(a, b caseRank) int {
	switch {
	case a.section != b.section:
		return cmp.Compare(a.section, b.section)
	case a.lead == b.lead:
		return diagnosis.CompareWith(*a.own, *b.own, compareNames)
	}
	return diagnosis.CompareWith(*a.lead, *b.lead, compareNames)
}
