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

// Free locks keep their rows, and could fill the first page. A row in use below that page therefore swaps with one
// that has been idle for a while. Both then keep their seats, so that no other row moves.

// keepsSeatFor is how long a lock that was held only once stays on the page after its hold. One that recurs stays for
// [betweenHolds]. A group counts from when snapshots last listed a lock of it, held or ended.
const keepsSeatFor = 2 * time.Second

// seatNumbers has the positions of rows, counted from 1.
type seatNumbers map[inspect.ID]int

// seating is what the list remembers of its first page.
type seating struct {
	numbers seatNumbers // nil while the default order applies
	// neededAt is when the default order last had an idle row on the page, and one in use below it.
	neededAt time.Time
}

// occupant is a row that is no problem or suspect.
type occupant struct {
	row int
	id  inspect.ID
	// isInUse says that it claims a seat on the page, and isIdle that it gives one up. A lock between two holds does
	// neither.
	isInUse, isIdle bool
	// recurs says that it is likely to be used again. usedAt is the end of its last hold, or zero.
	recurs bool
	usedAt time.Time
	// isOneOfMany says that it is a lock of a large group, which the default order puts below the others.
	isOneOfMany bool
	isSelected  bool
}

// seat reorders the rows of a listing that has the default order, and returns the seats that apply, or nil.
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
	if !o.isScrolled { // otherwise rows would vanish from the page that the user reads
		swapSeats(occupants[:room], occupants[room:])
	}

	seats := make(seatNumbers, len(rows))
	remembered := make(seatNumbers, above+len(rows))
	for n, row := range l.rows[:above] { // a suspect that is cleared stays where it is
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

// hidesRowInUse reports whether a page of so many rows has an idle one, although one below it is in use.
func hidesRowInUse(all []occupant, room int) bool {
	hasIdleRow := slices.ContainsFunc(all[:room], func(one occupant) bool { return one.isIdle })
	return hasIdleRow && slices.ContainsFunc(all[room:], func(one occupant) bool { return one.isInUse })
}

// restore sorts rows by the seats that they had. New rows follow in their order.
func (s *seating) restore(occupants []occupant) {
	number := func(one occupant) int { return cmp.Or(s.numbers[one.id], len(s.numbers)+1) }
	slices.SortStableFunc(occupants, func(a, b occupant) int { return cmp.Compare(number(a), number(b)) })
}

// swapSeats gives the rows in use below the page the seats that are to be had on it. The many locks of a large group
// get only those that the others leave.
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

// seatFor returns the seat on the page that a row in use may take, or -1.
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

// compareClaims puts the row first that is least likely to be missed on the page.
func compareClaims(a, b occupant) int {
	return cmp.Or(
		fn.TrueFirst(a.isIdle, b.isIdle),
		fn.TrueFirst(!a.isInUse, !b.isInUse),
		fn.TrueFirst(!a.recurs, !b.recurs),
		a.usedAt.Compare(b.usedAt),
	)
}
