package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/tui/internal/lockinfo"
)

// A dead worker may leave more stuck locks than the few that always keep their rows in a folded group. The surplus gets
// the table's free lines before the healthy locks of rows_spare.go do.

// mayGetStuckRow reports whether lock i, which has no row yet, may belong to a dead holder. Other problems, such as a
// missing vote, end with each short hold, so their rows would change too fast to read.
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
	shared := make(map[likeness]bool) // the rows that count the rest
	for _, i := range stuck {
		m := &f.members.Values[i]
		if m.problem {
			shared[likeness{m.group, lockdesc.StatusOf(o.Snap.Locks[i])}] = true
		}
	}
	return max(0, free-len(shared))
}

// reservedLines is how many lines the other rows need. It does not depend on which healthy locks are held just now,
// or rows would come and go with each of their holds.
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

// OnlyFillsLine reports whether the lock in row i is listed only because a line was free, and has no alarm for a stuck
// hold. Its holder may well be running.
func (v *View) OnlyFillsLine(i int) bool {
	l := v.LockAt(i)
	return v.isSpare(l) || slices.Contains(v.stuckRows, v.Rows[i]) && !lockinfo.HasStuckHold(l)
}

// IsSuspect reports whether a lock's row calls it a suspect.
func (v *View) IsSuspect(id inspect.ID) bool {
	c := v.cases[id]
	return c.isSuspect() && !hasProblem(c.Lock.Status())
}
