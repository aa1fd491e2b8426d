package lockview

import (
	"cmp"
	"maps"
	"slices"

	"dlock/inspect"
	"dlock/ui/tui/internal/fn"
)

// The row of a group shows no holder, TTL or votes, so lines that would stay empty show some of the group's held locks.
// These spare rows come and go with each hold. To keep other rows from moving, they get no lanes, and come below the
// folded groups and all other keys that are known to be locks.

// spareLocks has the indexes of the locks that may get a spare row, by group.
type spareLocks map[*group][]int

// offer makes lock i, which is in a folded or quiet group, a candidate for a spare row, if it is certain and healthy.
func (s spareLocks) offer(i int, m *member) {
	// The keys of a quiet group may be quiet suspects merely because they last long, so they count as healthy here.
	isHealthy := !m.isCase || m.isInQuietGroup()
	if m.certain && isHealthy && len(s[m.group]) < mostAssessed {
		s[m.group] = append(s[m.group], i)
	}
}

// spareRoom is the number of spare rows that fit beside the other rows. Up to half of the free lines are left
// to the lanes, their legend and the possible locks.
func (f *folder) spareRoom(o *Arrangement, rows []int) int {
	const otherLaneLines = 3 // the axis, the nodes and the legend
	if o.folding != FoldUnreadable {
		return 0
	}
	free := o.room
	for _, row := range rows {
		if row < 0 || f.members.Values[row].certain {
			free--
		}
	}
	return max(0, free-min(free-free/2, len(rows)+otherLaneLines))
}

// spareRows chooses up to n locks for spare rows. Keys of quiet groups are chosen only if the other groups have too
// few.
func (f *folder) spareRows(locks []*inspect.Lock, spare spareLocks, n int) []int {
	quiet := maps.Clone(spare)
	maps.DeleteFunc(quiet, func(g *group, _ []int) bool { return !g.isQuiet })
	maps.DeleteFunc(spare, func(g *group, _ []int) bool { return g.isQuiet })
	rows := f.fromEachGroup(locks, spare, n)
	return append(rows, f.fromEachGroup(locks, quiet, n-len(rows))...)
}

// fromEachGroup chooses up to n locks for spare rows, taking one from each group in turn. Within a group it prefers the
// locks that already had a row, so that rows change as little as possible.
func (f *folder) fromEachGroup(locks []*inspect.Lock, spare spareLocks, n int) (rows []int) {
	hasRow := func(i int) bool {
		_, has := f.arrivals[locks[i].ID]
		return has
	}
	groups := slices.SortedFunc(maps.Keys(spare), func(a, b *group) int { return cmp.Compare(a.pattern, b.pattern) })
	groups = groups[:min(len(groups), n)]
	for _, g := range groups {
		slices.SortStableFunc(spare[g], func(i, j int) int { return fn.TrueFirst(hasRow(i), hasRow(j)) })
	}
	for turn := range n {
		for _, g := range groups {
			if turn < len(spare[g]) && len(rows) < n {
				rows = append(rows, spare[g][turn])
			}
		}
	}
	return rows
}

// isSpare reports whether a lock's row is a spare one.
func (v *View) isSpare(l *inspect.Lock) bool {
	if v.isFoldedAsQuiet(l) {
		return true
	}
	pattern := v.patternOf(l)
	unfolded, isFoldable := v.unfolded[pattern]
	isFolded := isFoldable && unfolded == nil && !v.quiet[pattern] && v.folds()
	return isFolded && l.IsCertain() && !hasProblem(l.Status()) && v.cases[l.ID] == nil
}
