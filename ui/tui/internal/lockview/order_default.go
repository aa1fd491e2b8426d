package lockview

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
)

// The default order. Problems and suspects come first, as order_problems_rank.go ranks them. The other rows keep their
// positions: the locks that the first scan found are sorted by name, and later locks are added below them. If the list
// is longer than the screen, order_first_page.go may swap a held lock onto the screen in place of a free lock.

// section is a run of consecutive rows in the default order. The constants list the sections from top to bottom.
type section uint8

const (
	ofProblems section = iota
	ofSuspects
	// ofEndedProblems has locks whose problem has ended, but for which clients are still waiting.
	ofEndedProblems
	ofSteadyRows
	ofUnfoldedGroups
	ofGroupsWithSpareRows
	ofSpareRows
	ofPossibleLocks
	ofQuietGroups
	ofQuietKeys  // the keys of quiet groups, which fill free lines
	ofEndedLocks // only in a list that does not fold groups
	numSections
)

func (s section) goesByArrival() bool { return ofSteadyRows <= s && s <= ofSpareRows }

// place is the sort key of a row in the default order; see [comparePlaces]. Rows with equal places are ordered by their
// locks' status and key.
type place struct {
	section section
	whyCase *rankedCase // the row's case, or nil if the row is not sorted as a problem or a suspect
	seat    int         // the row's position after swaps onto the first page, or 0; see [seatNumbers]
	arrived time.Time   // when the lock or group appeared; zero if the first scan found it
	pattern string      // the group's pattern; "" for the row of a lock
}

func comparePlaces(a, b place) int {
	return cmp.Or(
		cmp.Compare(a.section, b.section),
		compareCases(a.whyCase, b.whyCase),
		cmp.Compare(a.seat, b.seat),
		a.arrived.Compare(b.arrived),
		compareNames(a.pattern, b.pattern),
	)
}

// place returns a lock's sort key in the default order. c is nil unless the lock is a problem or a suspect. unfolded is
// nil unless the lock's group is large enough to be folded, but is not; see [group.unfoldedRow].
func (m *member) place(c *rankedCase, unfolded *GroupRow, folds bool) place {
	switch {
	case m.certain && m.problem && !m.over:
		return place{section: ofProblems, whyCase: c}
	case c.standsOutOf(unfolded):
		return place{section: c.rank.section, whyCase: c}
	case m.over && !folds:
		return place{section: ofEndedLocks}
	case !m.certain:
		return place{section: ofPossibleLocks}
	// The locks of a large unfolded group come and go. They are listed below the other healthy locks, so that the rows
	// of those other locks do not shift.
	case unfolded != nil && folds:
		return place{section: ofUnfoldedGroups}
	}
	return place{section: ofSteadyRows}
}

// standsOutOf reports whether case c is listed above the other locks of its group. unfolded is the group's
// [group.unfoldedRow]; both c and unfolded may be nil. If the group has more than [handful] quiet suspects, those are
// not listed above: their long holds are probably intended, and would push other suspects off the screen.
func (c *rankedCase) standsOutOf(unfolded *GroupRow) bool {
	if c == nil {
		return false
	}
	return unfolded == nil || unfolded.quiet <= handful || !c.isQuiet()
}

func (g *GroupRow) place() place {
	switch {
	case g.problem.Known:
		return place{section: ofProblems, whyCase: g.firstCase}
	case g.isQuiet:
		return place{section: ofQuietGroups, pattern: g.Pattern}
	case g.firstCase != nil:
		return place{section: ofSuspects, whyCase: g.firstCase}
	case g.hasSpareRoom:
		return place{section: ofGroupsWithSpareRows, arrived: g.arrived, pattern: g.Pattern}
	}
	return place{section: ofSteadyRows, arrived: g.arrived, pattern: g.Pattern}
}

// placed is a row of a [listing] with its place.
type placed struct {
	row int
	place
}

// namedRows are the rows of a section that are sorted by name, as most rows of a long list are. The sorter supplies the
// held locks in that order already, so only the free locks need sorting.
type namedRows struct{ held, free []int }

// recordArrivals records in f.arrivals when each lock got its row. A key that may be data is listed in a separate
// section, so its time is recorded only once it is known to be a lock.
func (f *folder) recordArrivals(locks []*inspect.Lock, rows []int) {
	before := f.arrivals
	if len(rows) > mostAssessed || before == nil && !f.isScanned {
		f.arrivals = nil
		return
	}
	f.arrivals = make(map[inspect.ID]time.Time, len(rows))
	for _, row := range rows {
		if row < 0 || !f.members.Values[row].certain {
			continue
		}
		arrived, hadRow := before[locks[row].ID]
		if !hadRow && before != nil {
			arrived = f.at
		}
		f.arrivals[locks[row].ID] = arrived
	}
}

// inSections returns the rows of a listing in the default order, and the arrival times of the locks that are ordered by
// arrival. The rows are valid until the next call.
func (f *folder) inSections(o *Arrangement, l *listing) ([]int, map[inspect.ID]time.Time) {
	if o.folds {
		f.recordArrivals(o.Snap.Locks, l.rows)
	}

	for s, named := range f.named {
		f.named[s] = namedRows{held: named.held[:0]}
	}
	var others []placed
	arrivals := make(map[inspect.ID]time.Time)
	for _, row := range l.rows {
		if row < 0 {
			others = append(others, placed{row, l.groups[-1-row].place()})
			continue
		}
		m := &f.members.Values[row]
		var c *rankedCase
		if m.isCase {
			c = f.cases[o.Snap.Locks[row].ID]
		}
		p := m.place(c, m.group.unfoldedRow(), o.folds)
		if p.section == ofSteadyRows && o.folds && m.group.folded {
			p.section = ofSpareRows
		}
		if o.folds && m.isInQuietGroup() {
			p = place{section: ofQuietKeys}
		}
		goesByArrival := p.section.goesByArrival()
		if goesByArrival && o.folds && f.arrivals != nil {
			p.arrived = f.arrivals[o.Snap.Locks[row].ID]
			arrivals[o.Snap.Locks[row].ID] = p.arrived
		}
		named := &f.named[p.section]
		switch {
		case p.section < ofSteadyRows, p.section == ofSpareRows, p.whyCase != nil, !p.arrived.IsZero():
			others = append(others, placed{row, p})
		case goesByArrival && o.folds && m.gone:
			named.free = append(named.free, row)
		default:
			named.held = append(named.held, row)
		}
	}

	for s, named := range f.named {
		f.sizes[s] = len(named.held) + len(named.free)
	}
	for _, p := range others {
		f.sizes[p.section]++
	}
	slices.SortStableFunc(others, func(a, b placed) int {
		order := comparePlaces(a.place, b.place)
		// The two rows have equal sort keys. Break the tie by the locks' names and not by their status, so that a row
		// does not move when its lock becomes free.
		if order == 0 && a.section.goesByArrival() {
			return compareNames(o.Snap.Locks[a.row].ID.Key, o.Snap.Locks[b.row].ID.Key)
		}
		return order
	})
	return f.joinSections(o.Snap.Locks, others), arrivals
}

// joinSections merges the rows in f.named with the others, which must be sorted by place.
func (f *folder) joinSections(locks []*inspect.Lock, others []placed) []int {
	rowOf := func(p placed) int { return p.row }
	rows := f.sorted[:0]
	for s, named := range f.named {
		above, _ := slices.BinarySearchFunc(others, place{section: section(s)}, func(p placed, to place) int {
			return comparePlaces(p.place, to)
		})
		rows = append(rows, fn.Map(others[:above], rowOf)...)
		rows = append(rows, withFree(locks, named.held, named.free)...)
		others = others[above:]
	}
	f.sorted = append(rows, fn.Map(others, rowOf)...)
	return f.sorted
}

// rankedAsHeld ranks lock i for the default order, in which an ended lock keeps the place of a healthy held one.
func rankedAsHeld(locks []*inspect.Lock, i int) ranked {
	if words.IsOver(locks[i]) {
		return ranked{i: int32(i), rank: lockinfo.HealthyRank}
	}
	return rankedAt(locks, i, ByTrouble)
}

// withFree merges the rows of locks that have ended into the sorted rows of those that are held.
func withFree(locks []*inspect.Lock, held, free []int) []int {
	compare := func(a, b int) int {
		return compareRanked(locks, rankedAsHeld(locks, a), rankedAsHeld(locks, b), ByTrouble, false)
	}
	slices.SortFunc(free, compare)
	at := make([]int, len(free))
	for n, row := range free {
		before, _ := slices.BinarySearchFunc(held, row, compare)
		at[n] = before + n
	}
	rows := inspect.InsertAt(held, at)
	for n, row := range free {
		rows[at[n]] = row
	}
	return rows
}

// placeOf returns the sort key of row i in the default order. It is used to interleave the rows of several deployments.
func (v *View) placeOf(i int) place {
	seat := v.seats[v.IDs[i]]
	if seat > 0 {
		return place{section: ofSteadyRows, seat: seat}
	}
	if g := v.groupAt(i); g != nil {
		return g.place()
	}
	l := v.LockAt(i)
	if v.isFoldedAsQuiet(l) {
		return place{section: ofQuietKeys}
	}
	m := memberOf(l)
	p := m.place(v.cases[l.ID], v.unfoldedRowOf(l), v.folds())
	if v.isSpare(l) {
		p.section = ofSpareRows
	}
	p.arrived = v.arrivals[l.ID]
	return p
}
