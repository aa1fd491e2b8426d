package lockview

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// Folding says which locks share the row of their group.
type Folding uint8

const (
	// FoldUnreadable is the default. It folds a group if its holds are so short that their rows would vanish before the
	// user can read them. If the screen is full, it also folds a group's locks with the same problem, beyond the first
	// few. Other locks keep their rows, since a group's row shows no holder, TTL or votes.
	FoldUnreadable Folding = iota
	FoldAll
	FoldNone
	numFoldings
)

// Next returns the mode that follows f when the user presses the key that cycles through the modes of folding.
func (f Folding) Next() Folding { return (f + 1) % numFoldings }

const (
	// In a table that overflows the screen, a group's locks with problems are folded if that saves leastSaved rows or
	// more.
	leastSaved = 3
	// A group whose locks are usually held for less than shortHold is folded.
	shortHold = 15 * time.Second
)

// hasShortHolds reports whether the rows of a foldable group's locks would come and go too fast to be read.
func (g *group) hasShortHolds(hasQuorum bool) bool {
	stats := g.row.stats
	if stats == nil || stats.Holds() < fewKeys {
		return false
	}
	// The statistics cover only holds that have ended, so a few manual releases could make a group of long holds look
	// short. The group therefore counts as short only if new holds also keep replacing its locks. Without a quorum no
	// lock can be acquired, so this extra condition is skipped.
	if hasQuorum && !g.activity.replacesLocksWithin(2*shortHold) {
		return false
	}
	if stats.Expired > stats.Released {
		return stats.TTL > 0 && stats.TTL < shortHold
	}
	return stats.P50 < shortHold
}

// chooseFolded decides for each foldable group whether its healthy locks share a row, whether its problems do, and
// whether it is a quiet group. It returns the rows of the folded and the quiet groups, sorted by pattern.
func (f *folder) chooseFolded(foldable []*group, o *Arrangement) (rows []*GroupRow) {
	hasQuorum := !o.Snap.Quorum().HidesAllLocks()
	needed := 0
	for _, g := range f.groups {
		needed += g.live
		if g.isQuiet {
			needed -= g.longLived
		}
	}
	for _, g := range foldable {
		if g.hasShortHolds(hasQuorum) {
			g.shortAt = f.at
		}
		saved := g.live - g.held - fewKeys - 1
		if needed > o.room && saved >= leastSaved {
			g.crowdedAt = f.at
		} else if o.room != f.room {
			g.crowdedAt = time.Time{}
		}

		g.decideQuiet(f.isRecent(g.shortAt))
		wantsOneRow := o.folding == FoldAll || f.isRecent(g.shortAt)
		// A quiet group is not marked as folded. Otherwise even its locks with waiters or renewals would lose their own
		// rows, and be counted only in the group's row at the end of the table.
		g.folded = wantsOneRow && !g.isQuiet
		g.foldsProblems = wantsOneRow || f.isRecent(g.crowdedAt)
		if g.folded || g.isQuiet {
			rows = append(rows, g.row)
		}
	}
	f.room = o.room
	slices.SortFunc(rows, compareGroups)
	return rows
}

// isRecent reports whether t is at most [keepsRowFor] before the current snapshot. Callers use it to keep a decision,
// such as folding a group, for that long after its condition was last true, so that rows do not come and go.
func (f *folder) isRecent(t time.Time) bool { return !t.IsZero() && f.at.Sub(t) <= keepsRowFor }

// isFolded reports whether a lock may be counted in a row of its group.
func (m *member) isFolded() bool { return m.group.folded || m.problem && m.group.foldsProblems }

// unfoldedRow returns the row that the group would have if it were folded. It is nil if the group already has a row, or
// is too small to be folded.
func (g *group) unfoldedRow() *GroupRow {
	if g.folded || g.isQuiet {
		return nil
	}
	return g.row
}

// unfoldedRows returns each group's [group.unfoldedRow], by pattern.
func unfoldedRows(foldable []*group) map[string]*GroupRow {
	rows := make(map[string]*GroupRow)
	for _, g := range foldable {
		rows[g.pattern] = g.unfoldedRow()
	}
	return rows
}

// unfoldedRowOf is the row that would stand for a healthy lock if its group were folded, or nil.
func (v *View) unfoldedRowOf(l *inspect.Lock) *GroupRow {
	row := v.unfolded[v.patternOf(l)]
	if hasProblem(l.Status()) || !l.IsCertain() || v.cases[l.ID].standsOutOf(row) {
		return nil
	}
	return row
}

// patternOf names the group of a lock.
func (v *View) patternOf(l *inspect.Lock) string {
	wider := v.Folds.Of(l.ID.Key)
	if wider != nil {
		return wider.Pattern
	}
	return dialect.GroupOf(l.ID.Key)
}
