package lockview

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/lockinfo"
)

// Applications keep loans, lockouts and the like under names with a lock word, and hundreds of them would bury the
// locks. So a large group of long-lived keys outside the chosen ones is one row, which comes last. That is only layout:
// its keys keep their status and are counted, since a large leak can look the same.

// A group is quiet once so many of its keys have more than so much time left.
const (
	leastQuietKeys = 20
	quietTTL       = 2 * time.Hour
)

// mayBeQuiet reports whether only a search has found a key, which has no problem, no known waiter and no renewals.
func mayBeQuiet(l *inspect.Lock) bool {
	if !l.OnlyFound || l.Stated != nil || words.IsOver(l) {
		return false
	}
	return !hasProblem(l.Status()) && !l.Demand().Certain() && !l.Renewing()
}

// isLongLived reports whether a key counts for [leastQuietKeys]. The row also stands for those that are near their end.
func isLongLived(l *inspect.Lock) bool {
	left, isKnown := l.Expiry.Remaining(lockinfo.ReadAt(l))
	return isKnown && left > quietTTL && mayBeQuiet(l)
}

// decideQuiet lets a group stay quiet while it shrinks, so that its rows do not come and go.
func (g *group) decideQuiet(hasShortHolds bool) {
	isLarge := g.longLived >= leastQuietKeys || g.isQuiet && g.longLived > handful
	g.isQuiet = isLarge && !hasShortHolds
	g.row.isQuiet = g.isQuiet
}

// isInQuietGroup reports whether the row of a quiet group stands for a key. A suspect keeps its own row.
func (m *member) isInQuietGroup() bool { return m.group.isQuiet && m.mayBeQuiet && !m.isSuspect }

func (f *folder) quietPatterns() map[string]bool {
	patterns := make(map[string]bool)
	for _, g := range f.groups {
		if g.isQuiet {
			patterns[g.pattern] = true
		}
	}
	return patterns
}

// InQuietGroup reports whether a key is a member of a quiet group, and so may well be data. That does not depend on
// the filter, the order or the folding.
func (v *View) InQuietGroup(l *inspect.Lock) bool {
	return len(v.quiet) > 0 && mayBeQuiet(l) && v.quiet[v.patternOf(l)]
}

// isFoldedAsQuiet is [member.isInQuietGroup] for the rows that are shown.
func (v *View) isFoldedAsQuiet(l *inspect.Lock) bool {
	return v.folds() && v.InQuietGroup(l) && !v.cases[l.ID].isSuspect()
}
