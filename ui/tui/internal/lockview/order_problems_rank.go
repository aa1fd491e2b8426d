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
	// own is the case as it was when it got its severity.
	own *diagnosis.Case
	// lead is the case by which the row is sorted. It is own, except that all locks of a leak share one.
	lead *diagnosis.Case
}

// severity has the facts about a case whose change may move its row.
type severity struct {
	class     diagnosis.Class
	problem   inspect.Status // zero for any other status, such as held and released
	suspicion diagnosis.Suspicion
	outlasts  bool // a suspect outlasts similar holds
	leak      string
}

func severityOf(c *diagnosis.Case) severity {
	s := severity{class: c.Class(), suspicion: c.Suspicion, leak: c.LeakGroup()}
	s.outlasts = s.class == diagnosis.Suspect && c.OutlastsSimilar
	if c.Status.Problem() {
		s.problem = c.Status
	}
	return s
}

// ranksByName reports whether a problem is ranked without regard to its waiters. While nodes fail, clients join and
// leave the queue with each attempt.
func ranksByName(s inspect.Status) bool {
	return s.Name == inspect.StatusUnknown || s.Name == inspect.StatusPartial || s.Name == inspect.StatusLost
}

// keptCase returns the case to rank by: earlier if the severity is unchanged, and otherwise a copy of latest. earlier
// may be nil. A quiet suspect always gets the copy, so that it is ranked by its age once that is known.
func keptCase(earlier *diagnosis.Case, latest diagnosis.Case) *diagnosis.Case {
	isRanked := earlier != nil && latest.Class() != diagnosis.Other
	if isRanked && severityOf(earlier) == severityOf(&latest) {
		return earlier
	}
	kept := latest
	if ranksByName(kept.Status) {
		kept.Demand = inspect.Demand{}
	}
	return &kept
}

// leakLeads has the case that gives each leak its place, by group. It is kept apart from the leak's locks, which change
// as they expire.
type leakLeads map[string]*diagnosis.Case

// after returns the leads of the leaks that a survey lists.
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

// rankListed gives a place to a case that the latest survey lists. old is nil for a new one.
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

// keepingPlace lets a lock that has become less severe keep its row's place while clients still want it. It returns the
// case with the old rank if so, and otherwise c, which is nil if the latest survey does not list the lock.
//
// isChoosing says that the user has selected a row. If not, the panel is about the first row, which must then be the
// worst.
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
	// Once a suspect's long hold has ended, short waits behind the next holders are normal. The row stays if the user
	// has selected one, since they may have just released this lock.
	if was == diagnosis.Suspect && !isChoosing && old.longHoldHasEnded(l, now) {
		return c
	}

	stays := waitersReturn
	if was == diagnosis.Problem { // its queue may take long to drain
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

// compareCases puts the rows without a case last.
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
