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

// Free locks keep their rows, and could fill the first page. A row in use below that page therefore swaps with one that
// has been idle for a while. Each row's position, its seat, is remembered, so that no other row moves.

// keepsSeatFor is how long a lock that was held only once stays on the page after its hold. A lock that is held
// repeatedly stays for [betweenHolds]. For a group, the time runs from the last snapshot that listed one of its locks.
const keepsSeatFor = 2 * time.Second

// seatNumbers has the positions of rows, counted from 1.
type seatNumbers map[inspect.ID]int

// seating is what the list remembers of its first page.
type seating struct {
	numbers seatNumbers // nil while the default order applies
	// neededAt is when the default order last had an idle row on the page, and one in use below it.
	neededAt time.Time
}

// occupant is a row that may be swapped, which excludes problems and suspects.
type occupant struct {
	row int
	id  inspect.ID
	// A row that is in use claims a seat on the page, and an idle one gives its seat up. A lock between two holds is
	// neither.
	isInUse, isIdle bool
	// recurs says that it is likely to be used again. usedAt is the end of its last hold, or zero.
	recurs bool
	usedAt time.Time
	// isOneOfMany says that it is a lock of a large group, which the default order puts below the others.
	isOneOfMany bool
	isSelected  bool
}

// seat swaps rows in use onto the first page of a listing in the default order. It returns the rows' seats, or nil if
// the default order applies.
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
	for n, row := range l.rows[:above] { // a row that stops being a suspect stays where it is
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

// swapSeats moves the rows in use from below onto the page, while rows there give way. The locks of a large group get
// only the seats that the other rows leave.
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

// compareClaims sorts first the row that the user is least likely to miss on the page.
func compareClaims(a, b occupant) int {
	return cmp.Or(
		fn.TrueFirst(a.isIdle, b.isIdle),
		fn.TrueFirst(!a.isInUse, !b.isInUse),
		fn.TrueFirst(!a.recurs, !b.recurs),
		a.usedAt.Compare(b.usedAt),
	)
}
