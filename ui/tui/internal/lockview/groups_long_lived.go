package lockview

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/lockinfo"
)

// Applications store data such as account lockouts under names that sound like locks, and hundreds of such keys would
// bury the real locks. Many long-lived keys of one group, found outside the patterns that dlock was told to scan, are
// therefore a quiet group: they get one row, which comes last.
//
// This changes only the layout. The keys keep their status and are included in all counts, since they could also be
// real locks that were never released.

// A group is quiet once leastQuietKeys of its keys have more than quietTTL left.
const (
	leastQuietKeys = 20
	quietTTL       = 2 * time.Hour
)

// mayBeQuiet reports whether a key may belong to a quiet group. The key must still exist, lie outside the patterns that
// dlock was told to scan, and have no stated limit, no problem, no known waiter and no renewals.
func mayBeQuiet(l *inspect.Lock) bool {
	if !l.OnlyFound || l.Stated != nil || words.IsOver(l) {
		return false
	}
	return !hasProblem(l.Status()) && !l.Demand().Certain() && !l.Renewing()
}

// isLongLived reports whether a key counts towards [leastQuietKeys]. Once a group is quiet, its row also stands for the
// keys that expire sooner.
func isLongLived(l *inspect.Lock) bool {
	left, isKnown := l.Expiry.Remaining(lockinfo.ReadAt(l))
	return isKnown && left > quietTTL && mayBeQuiet(l)
}

// decideQuiet sets whether the group is quiet. Once quiet, it stays quiet until only [handful] long-lived keys are
// left, so that it does not flip back and forth around [leastQuietKeys]. A group with short holds is never quiet.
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

// isFoldedAsQuiet reports whether the shown table counts a key in the row of a quiet group. It applies the rule of
// [member.isInQuietGroup] to the view's own data.
func (v *View) isFoldedAsQuiet(l *inspect.Lock) bool {
	return v.folds() && v.InQuietGroup(l) && !v.cases[l.ID].isSuspect()
}
