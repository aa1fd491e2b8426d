package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/tui/internal/lockinfo"
)

// In a folded group, only the first [fewKeys] locks with the same problem always get their own rows, but a dead worker
// may leave more stuck locks than that. The others get rows if the table has free lines, and take those lines before
// the spare rows of healthy locks do.

// mayGetStuckRow reports whether lock i, which has no row yet, is in a folded group and may belong to a dead holder.
// Locks with other problems, such as a missing vote, do not qualify: those problems end with each short hold, so their
// rows would change too fast to read.
func (f *folder) mayGetStuckRow(o *Arrangement, i int) bool {
	m := &f.members.Values[i]
	if o.folding != FoldUnreadable || !m.group.folded || m.over || !m.certain {
		return false
	}
	l := o.Snap.Locks[i]
	if !m.problem {
		return m.isSuspect
	}
	isStuck := lockinfo.HasStuckHold(l) || l.Status().Name == inspect.StatusNoExpiry
	return isStuck && !hasLapsed(l, o.Snap.At)
}

// fittingStuckRows is how many of the stuck locks get a row without pushing another off the screen.
func (f *folder) fittingStuckRows(o *Arrangement, rows, stuck []int) int {
	if len(stuck) == 0 {
		return 0
	}
	free := o.room - f.reservedLines(rows)
	if len(stuck) <= free {
		return len(stuck)
	}
	// The stuck locks that do not fit share one row for each combination of group and status. Those rows need lines
	// too.
	shared := make(map[likeness]bool)
	for _, i := range stuck {
		m := &f.members.Values[i]
		if m.problem {
			shared[likeness{m.group, o.Snap.Locks[i].Status()}] = true
		}
	}
	return max(0, free-len(shared))
}

// reservedLines returns how many lines to keep for rows other than the extra stuck locks. For an unfolded group it uses
// the recent peak number of locks. With the present number, rows of stuck locks would come and go with each healthy
// hold.
func (f *folder) reservedLines(rows []int) (n int) {
	for _, g := range f.groups {
		if !g.folded && !g.isQuiet {
			n += g.peakSize
		}
	}
	for _, row := range rows {
		if row < 0 || f.members.Values[row].standsOutOfFoldedGroup() {
			n++
		}
	}
	return n
}

func (m *member) standsOutOfFoldedGroup() bool { return m.group.folded && (m.problem || m.isCase) }

// OnlyFillsLine reports whether the lock in row i has a row only because a line was free, and dlock does not report its
// hold as stuck. Its holder may well be running.
func (v *View) OnlyFillsLine(i int) bool {
	l := v.LockAt(i)
	return v.isSpare(l) || slices.Contains(v.stuckRows, v.Rows[i]) && !lockinfo.HasStuckHold(l)
}

// IsSuspect reports whether a lock's row calls it a suspect.
func (v *View) IsSuspect(id inspect.ID) bool {
	c := v.cases[id]
	return c.isSuspect() && !hasProblem(c.Lock.Status())
}
