package lockview

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
)

// Free locks keep their rows, and could fill the first page, which is what the screen shows without scrolling. A row in
// use below that page therefore swaps positions with a row on the page that has been idle for a while. Each row's
// position, called its seat, is remembered for the next snapshot, so that no other row moves.

// keepsSeatFor is how long a lock that was held only once stays on the page after its hold. A lock that is held
// repeatedly stays for [betweenHolds]. For a group, the time runs from the last snapshot that listed one of its locks.
const keepsSeatFor = 2 * time.Second

// seatNumbers has the positions of rows, counted from 1.
type seatNumbers map[inspect.ID]int

// seating remembers the rows' positions between snapshots, so that a row swapped onto the first page stays there.
type seating struct {
	numbers seatNumbers // each row's last position; nil while no swaps are needed
	// neededAt is when the default order last had an idle row on the first page while a row in use was below that page.
	neededAt time.Time
}

// occupant is a row that may swap seats with another. Problems and suspects never do.
type occupant struct {
	row int
	id  inspect.ID
	// A row with isInUse moves onto the first page if it can, and a row with isIdle may be moved off it. Both are false
	// for a lock that has been free only briefly; see [keepsSeatFor].
	isInUse, isIdle bool
	// recurs says that the row's lock or group is likely to be held again. usedAt is when its last hold ended, or zero.
	recurs bool
	usedAt time.Time
	// isOneOfMany says that the row is a lock of a large group that is not folded. The default order puts such locks
	// below the other healthy locks.
	isOneOfMany bool
	isSelected  bool
}

// seat reorders l.rows, which must be in the default order, so that rows of held or awaited locks replace idle rows on
// the first page. It returns the rows' new positions, or nil if it left the order unchanged.
func (f *folder) seat(o *Arrangement, l *listing) seatNumbers {
	if !o.folds {
		return nil
	}
	above := rowCount(f.sizes[:ofSteadyRows])
	rows := l.rows[above:][:min(mostAssessed, rowCount(f.sizes[ofSteadyRows:ofSpareRows]))]
	room := min(len(rows), max(0, o.room-above))
	occupants := fn.Map(rows, func(row int) occupant { return f.occupantOf(o, l, row) })
	if hidesRowInUse(occupants, room) && !o.isScrolled {
		f.seating.neededAt = f.at
	}
	keepsOrder := o.isScrolled && f.seating.numbers != nil
	if !f.isRecent(f.seating.neededAt) && !keepsOrder {
		f.seating.numbers = nil
		return nil
	}

	f.seating.restore(occupants)
	// While the user has scrolled down, a swap would take rows away from the part of the list that they are reading.
	if !o.isScrolled {
		swapSeats(occupants[:room], occupants[room:])
	}

	seats := make(seatNumbers, len(rows))
	remembered := make(seatNumbers, above+len(rows))
	// Remember the positions of problems and suspects too, so that such a row stays where it is once it is healthy.
	for n, row := range l.rows[:above] {
		remembered[l.idOf(o.Snap.Locks, row)] = 1 + n
	}
	for n, one := range occupants {
		rows[n] = one.row
		seats[one.id] = 1 + n
		remembered[one.id] = 1 + above + n
	}
	f.seating.numbers = remembered
	return seats
}

func rowCount(sizes []int) (rows int) {
	for _, size := range sizes {
		rows += size
	}
	return rows
}

func (f *folder) occupantOf(o *Arrangement, l *listing, row int) occupant {
	one := occupant{row: row, id: l.idOf(o.Snap.Locks, row)}
	one.isSelected = one.id == o.selected
	if row < 0 {
		shared := l.groups[-1-row]
		g := f.groups[shared.Pattern]
		one.isInUse = shared.held > 0
		one.isIdle = f.at.Sub(g.listed) >= keepsSeatFor
		one.recurs = true
		one.usedAt = g.listed
		return one
	}

	lock := o.Snap.Locks[row]
	one.isInUse = words.IsHeld(lock) || lock.Hot() || words.CurrentWaiters(lock) > 0
	one.isOneOfMany = f.members.Values[row].group.unfoldedRow() != nil
	if one.isInUse {
		return one
	}
	one.recurs = recurs(&o.Snap, lock)
	one.usedAt = lockdesc.LastHold(lock).End
	keptFor := keepsSeatFor
	if one.recurs {
		keptFor = betweenHolds
	}
	one.isIdle = f.at.Sub(one.usedAt) >= keptFor
	return one
}

// hidesRowInUse reports whether the first room rows include an idle row, while a later row is in use.
func hidesRowInUse(all []occupant, room int) bool {
	hasIdleRow := slices.ContainsFunc(all[:room], func(one occupant) bool { return one.isIdle })
	return hasIdleRow && slices.ContainsFunc(all[room:], func(one occupant) bool { return one.isInUse })
}

// restore sorts occupants by their positions in the previous snapshot. New rows go to the end, in their present order.
func (s *seating) restore(occupants []occupant) {
	number := func(one occupant) int { return cmp.Or(s.numbers[one.id], len(s.numbers)+1) }
	slices.SortStableFunc(occupants, func(a, b occupant) int { return cmp.Compare(number(a), number(b)) })
}

// swapSeats moves rows that are in use from below, the rows after the first page, into page. Each swaps with the row
// that [seatFor] picks. The locks of large unfolded groups go last, so that other rows have priority.
func swapSeats(page, below []occupant) {
	for _, ofMany := range []bool{false, true} {
		for n, one := range below {
			if !one.isInUse || one.isSelected || one.isOneOfMany != ofMany {
				continue
			}
			at := seatFor(one, page)
			if at < 0 {
				break
			}
			page[at], below[n] = below[n], page[at]
		}
	}
}

// seatFor returns the index of the row in page with which the row one should swap, or -1 if there is none. An idle row
// may be swapped out. So may a lock of a large unfolded group, unless the incoming row is such a lock too.
func seatFor(one occupant, page []occupant) int {
	best := -1
	for at, other := range page {
		yields := other.isIdle || other.isOneOfMany && !one.isOneOfMany
		if yields && !other.isSelected && (best < 0 || compareClaims(other, page[best]) <= 0) {
			best = at
		}
	}
	return best
}

// compareClaims orders rows by which should leave the first page soonest: idle rows, then other rows not in use. Ties
// go to a lock that is unlikely to be held again, and then to the lock that has been free longest.
func compareClaims(a, b occupant) int {
	return cmp.Or(
		fn.TrueFirst(a.isIdle, b.isIdle),
		fn.TrueFirst(!a.isInUse, !b.isInUse),
		fn.TrueFirst(!a.recurs, !b.recurs),
		a.usedAt.Compare(b.usedAt),
	)
}
