package lockview

import (
	"math"
	"slices"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
)

// Widths of the column after TTL: the renewal mark with a blank, the column without a bar, and the column with a short
// or a full bar.
const (
	ttlMark      = 2
	bareTTLNote  = 4
	shortTTLNote = ttlMark + 4
	fullTTLNote  = ttlMark + 8
)

// nameWidths are widths for the two columns of names, LOCK and HOLDER.
type nameWidths struct{ lock, holder int }

// When room is short, HOLDER gets up to usualHolder cells before LOCK gets the rest. HOLDER never asks for more than
// longestHolder.
const usualHolder, longestHolder = 20, 32

// longKey is the width up to which a key is whole before any optional column gets room.
// emptyLock is the width of LOCK in a table without rows.
const longKey, emptyLock = 40, 20

// The room that LOCK and HOLDER must keep when another column is offered room. Shorter names keep only what they need.
var (
	namesBeforeAll     = nameWidths{8, 9} // a shortened token stays whole
	cutNames           = nameWidths{14, 12}
	namesBeforeColumns = nameWidths{longKey, 12}
	namesBeforeDetails = nameWidths{longKey, 16} // an IPv4 address stays whole
	wholeNames         = nameWidths{math.MaxInt, math.MaxInt}
)

// nameNeeds has the widths that the names of some rows need.
type nameNeeds struct {
	// usual leaves out a few very long keys, which must neither squeeze the holders nor take a column away.
	usual nameWidths
	// longestKey gets only the room that is left over.
	longestKey int
}

func needsOf(sc *screen.Context, rows []row, prefix string) nameNeeds {
	least := namesBeforeAll.lock
	if len(rows) == 0 {
		least = emptyLock
	}
	name := func(r row) text.Safe { return r.name(prefix) }
	longest := draw.Widest(rows, least, sc.Layout.Width, name)
	needs := nameNeeds{nameWidths{longest, draw.Widest(rows, 0, sc.Layout.Width, row.holderName)}, longest}

	short := slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return text.Width(name(r)) > longKey })
	areFewLong := len(rows)-len(short) <= max(1, len(rows)/4)
	if areFewLong && len(short) > 0 {
		needs.usual.lock = draw.Widest(short, least, longKey, name)
	}
	return needs
}

// fitter gives the room of a table to its optional columns.
type fitter[R any] struct {
	*draw.Table[R]
	want         nameWidths
	lock, holder *draw.Column[R]
	// wholeHolder is the width at which HOLDER cuts no name. Unlike want.holder, it may exceed [longestHolder].
	wholeHolder int
	// prefixWidth is the width of the prefix that the keys may be shown without; see [optionalPrefix].
	prefixWidth int
	// hasSparse says that a mostly empty column is shown. No later offer may then cut a name.
	hasSparse bool
}

// optionalColumns are hidden unless [fitLocks] offers them room, or the table is sorted by them.
var optionalColumns = []draw.ColumnID{nodeColumn, ageColumn, waitersColumn, refusedColumn}

func (f *fitter[R]) hideOptional(sorted draw.ColumnID) {
	for i, c := range f.Columns {
		f.Columns[i].Hide = c.ID != sorted && slices.Contains(optionalColumns, c.ID)
	}
}

// fits reports whether the table can grow by so many cells, and still leave LOCK and HOLDER the widths in keep.
func (f *fitter[R]) fits(cells int, keep nameWidths) bool {
	if f.hasSparse {
		keep = wholeNames
	}
	return f.Spare()-cells >= min(f.want.lock, keep.lock)+min(f.want.holder, keep.holder)
}

// displacesPrefix reports whether growing by so many cells would cost a narrow table the prefix of its keys.
func (f *fitter[R]) displacesPrefix(cells int, keep nameWidths) bool {
	return f.Width < wideTable && !f.fits(cells+f.prefixWidth, keep)
}

// offer shows a column if it has content and room.
func (f *fitter[R]) offer(id draw.ColumnID, hasContent bool, keep nameWidths) {
	c := f.Column(id)
	if c != nil && c.Hide && hasContent {
		c.Hide = !f.fits(c.Before+c.Width+f.Gap, keep)
	}
}

// offerSparse offers a column that may be empty in most rows. While it is, it gets only the room that whole names
// leave.
func (f *fitter[R]) offerSparse(id draw.ColumnID, use usage, keep nameWidths) {
	if use < inMostRows {
		keep = wholeNames
	}
	c := f.Column(id)
	if c != nil && id != waitersColumn && f.displacesPrefix(c.Before+c.Width+f.Gap, keep) {
		return
	}
	f.offer(id, use > unused, keep)
	f.hasSparse = f.hasSparse || use == inFewRows && !f.Column(id).Hide
}

// widen gives a column a greater width if there is room, and reports whether it did.
func (f *fitter[R]) widen(id draw.ColumnID, width int, keep nameWidths) bool {
	c := f.Column(id)
	if c == nil || c.Hide || !f.fits(width-c.Width, keep) {
		return false
	}
	c.Width = max(c.Width, width)
	return true
}

// nameNodes puts each vote under its node's name, if there is room.
func (f *fitter[R]) nameNodes(votes screen.VoteColumn, keep nameWidths) {
	c := f.Column(votesColumn)
	if c == nil || f.displacesPrefix(votes.Width()-c.Width, keep) {
		return
	}
	if votes.Named && f.widen(votesColumn, votes.Width(), keep) {
		c.Title = votes.Title()
	}
}

// leastHolder is the width to which HOLDER may shrink so that a key stays whole. address is [content.address].
func leastHolder(address int) int {
	if address > 0 {
		return max(namesBeforeAll.holder, address)
	}
	return cutNames.holder
}

// shareNames gives the rest of the room to LOCK and HOLDER. The prefix of the keys gets what HOLDER does not need.
func (f *fitter[R]) shareNames(address int) {
	f.lock.Width = 0
	f.holder.Width = 0
	room := f.Spare()
	want := f.want
	want.lock += max(0, min(f.prefixWidth, room-want.lock-want.holder))
	switch spare := room - want.lock - want.holder; {
	case spare >= 0:
		roomy := min(room*55/100, want.lock+spare, room-f.wholeHolder)
		f.lock.Width = max(want.lock, roomy)
	default:
		holder := min(want.holder, max(usualHolder, address)) // a longer name is mostly a random ID
		width := min(want.lock, max(room*58/100, room-holder), room-min(want.holder, namesBeforeAll.holder))
		if want.lock <= room-min(want.holder, leastHolder(address)) {
			width = want.lock
		}
		f.lock.Width = max(width, min(room, namesBeforeAll.lock))
	}
	f.holder.Width = room - f.lock.Width
}

// shareWithBar calls shareNames, and shortens or drops the TTL's bar if that keeps a name whole. It gives up the bar
// for the keys' prefix only if the prefix then fits.
func (f *fitter[R]) shareWithBar(whole nameWidths, address int) {
	note := f.Column(ttlNoteColumn)
	if note == nil {
		f.shareNames(address)
		return
	}
	offered := note.Width
	for _, key := range []int{whole.lock + f.prefixWidth, whole.lock} {
		for _, width := range []int{fullTTLNote, shortTTLNote, bareTTLNote} {
			note.Width = min(offered, width)
			f.shareNames(address)
			if f.lock.Width >= key && f.holder.Width >= whole.holder {
				return
			}
		}
	}
}

// widenLock gives LOCK what HOLDER has to spare, up to a width.
func (f *fitter[R]) widenLock(width int) {
	spare := f.holder.Width - max(f.wholeHolder, f.want.holder)
	more := max(0, min(width-f.lock.Width, spare))
	f.lock.Width += more
	f.holder.Width -= more
}

// fitLocks decides which columns are shown, and how wide they are. It uses remembered widths and content instead of the
// present rows, so that columns hold still.
//
// Columns and their wider forms get room in the order in which they are offered. WAITERS is offered several times
// because its priority depends on its content: the more it has to show, the earlier it comes. Some offers depend on
// whether an earlier one succeeded, so they are steps and not a list of data.
func fitLocks[R any](
	sc *screen.Context, t *draw.Table[R], w int, needs nameNeeds, prefixWidth int,
	seen content, by Order, votes screen.VoteColumn,
) *draw.Table[R] {
	t.Width = w
	t.Apart = true
	t.Fit(nil)
	want := needs.usual
	whole := nameWidths{want.lock, min(want.holder, longestHolder)}
	const step = 4 // leaves room for the holders of later rows
	want.holder = max(namesBeforeColumns.holder, (want.holder+step-1)/step*step)
	f := fitter[R]{Table: t, want: want, wholeHolder: want.holder, prefixWidth: prefixWidth}
	f.want.holder = min(want.holder, longestHolder)
	f.lock = f.Column(lockColumn)
	f.holder = f.Column(holderColumn)
	sorted := f.Column(orderColumns[by])
	if sorted.Width > 0 {
		sorted.Width = max(sorted.Width, text.Width(sorted.Title)+1) // for the arrow of the sort order
	}
	f.hideOptional(sorted.ID)
	if !seen.namedHolders && !seen.holderMatters {
		f.want.holder = namesBeforeAll.holder
	}
	f.want.holder = max(f.want.holder, seen.address+len("?")) // the mark of an unconfirmed holder
	if w >= wholeKeys && seen.address > 0 {                   // in an outage, "last: " precedes the address
		f.want.holder = max(f.want.holder, len(lockdesc.LastLabel)+seen.address)
	}

	keyAndAddress := nameWidths{longKey, max(namesBeforeColumns.holder, seen.address)}
	if seen.queuesFirst {
		f.want.holder = max(namesBeforeAll.holder, seen.address)
		f.wholeHolder = f.want.holder
		whole.holder = f.want.holder
		f.offer(waitersColumn, true, namesBeforeAll)
		f.widen(ttlNoteColumn, shortTTLNote, keyAndAddress)
		f.offer(ageColumn, true, keyAndAddress)
	} else {
		f.offer(ageColumn, true, namesBeforeAll)
	}
	// If the keys would be cut even without the next columns, those columns may cut them further.
	keep := keyAndAddress
	if !f.fits(0, keep) {
		keep = cutNames
	}
	// A table that has the room always shows WAITERS, or the column would come and go with the waiters.
	hasRoom := w >= wholeKeys || w >= wideTable && f.Column(votesColumn) == nil
	f.offer(waitersColumn, hasRoom || seen.use[waitersColumn] == inMostRows, keep)
	f.offer(nodeColumn, true, keep)
	if w < wideTable && seen.waitTimes { // a queue matters more than the bar
		f.offerSparse(waitersColumn, seen.use[waitersColumn], keyAndAddress)
	}
	f.widen(ttlNoteColumn, shortTTLNote, keep)

	// During a trace, the node names get room before a mostly empty WAITERS, so that traced waiters do not displace
	// them.
	isTraced := seen.use[refusedColumn] > unused || seen.address > 0
	if isTraced {
		f.nameNodes(votes, nameWidths{longKey, leastHolder(seen.address)})
	}
	f.offerSparse(waitersColumn, seen.use[waitersColumn], keyAndAddress)
	f.nameNodes(votes, namesBeforeDetails)
	beyondUsual := needs.longestKey - needs.usual.lock
	if seen.tracedWaiters && f.fits(twoNamesWidth(seen)-f.Column(waitersColumn).Width+beyondUsual, wholeNames) {
		f.widen(waitersColumn, twoNamesWidth(seen), wholeNames)
	}
	// REFUSED must not take the room that WAITERS was denied.
	hidesWaiters := seen.use[waitersColumn] > unused && f.Column(waitersColumn).Hide
	if !hidesWaiters {
		f.offerSparse(refusedColumn, seen.use[refusedColumn], namesBeforeDetails)
	}
	if w >= wideTable { // a narrow table keeps that room for later names, so that its columns hold still
		f.widen(ttlNoteColumn, fullTTLNote, wholeNames)
	}

	if w >= wideTable { // a list of holders can end with a count, so it does not displace the bars
		whole.holder = min(whole.holder, seen.soleHolder)
	} else { // in a narrow table, a long key matters more than the bars
		whole.lock = needs.longestKey
	}
	f.shareWithBar(whole, seen.address)
	f.widenLock(needs.longestKey + prefixWidth)
	t.Columns = slices.DeleteFunc(t.Columns, func(c draw.Column[R]) bool { return c.Hide })
	return t
}
