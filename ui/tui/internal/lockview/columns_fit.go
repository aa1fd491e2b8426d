package lockview

import (
	"math"
	"slices"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
)

// Widths for the column to the right of TTL. ttlMark is the renewal symbol and a space. The other three are the whole
// column: without the bar that shows the remaining TTL, with a short bar, and with a full-length bar.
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

// A key of up to longKey cells is normally shown in full, even if optional columns must be hidden for that. emptyLock
// is the width of LOCK in a table without rows.
const longKey, emptyLock = 40, 20

// Minimum widths of LOCK and HOLDER. Each step of [fitLocks] that shows or widens another column passes one of these
// pairs, and is skipped if LOCK and HOLDER would become narrower than that. If all keys or holder names are shorter
// than the minimum, only their actual width is reserved.
var (
	// Nine cells of HOLDER fit the abbreviated form of a holder's token.
	namesBeforeAll     = nameWidths{8, 9}
	cutNames           = nameWidths{14, 12}
	namesBeforeColumns = nameWidths{longKey, 12}
	namesBeforeDetails = nameWidths{longKey, 16} // an IPv4 address stays whole
	wholeNames         = nameWidths{math.MaxInt, math.MaxInt}
)

// nameNeeds has the widths that LOCK and HOLDER need to show the keys and holder names of the measured rows.
type nameNeeds struct {
	// usual has the widths of the longest key and the longest holder name. It ignores keys longer than [longKey] if
	// there are few of them, so that such keys neither narrow HOLDER nor push out another column.
	usual nameWidths
	// longestKey is the width of the longest key, without exceptions. LOCK grows to it only if room is left over.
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

// fitter divides a table's width among its columns, and decides which optional columns are shown.
type fitter[R any] struct {
	*draw.Table[R]
	want         nameWidths
	lock, holder *draw.Column[R]
	// wholeHolder is the width at which HOLDER cuts no name. Unlike want.holder, it may exceed [longestHolder].
	wholeHolder int
	// prefixWidth is the width of the prefix that the keys may be shown without; see [optionalPrefix].
	prefixWidth int
	// hasSparse says that a mostly empty column is shown. Further columns then get room only if LOCK and HOLDER can
	// still show their names in full.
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

// displacesPrefix reports whether the table is narrower than [wideTable], and adding so many cells to its columns would
// leave no room for the keys' shared prefix, such as "lock:".
func (f *fitter[R]) displacesPrefix(cells int, keep nameWidths) bool {
	return f.Width < wideTable && !f.fits(cells+f.prefixWidth, keep)
}

// offer unhides a column if hasContent is set and LOCK and HOLDER would still have the widths in keep.
func (f *fitter[R]) offer(id draw.ColumnID, hasContent bool, keep nameWidths) {
	c := f.Column(id)
	if c != nil && c.Hide && hasContent {
		c.Hide = !f.fits(c.Before+c.Width+f.Gap, keep)
	}
}

// offerSparse is [fitter.offer] for WAITERS and REFUSED. While most rows have no value in the column, it is shown only
// if LOCK and HOLDER can still show their names in full.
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

// nameNodes widens VOTES, if there is room, so that its title lists the nodes' names with each vote below its node.
func (f *fitter[R]) nameNodes(votes screen.VoteColumn, keep nameWidths) {
	c := f.Column(votesColumn)
	if c == nil || f.displacesPrefix(votes.Width()-c.Width, keep) {
		return
	}
	if votes.Named && f.widen(votesColumn, votes.Width(), keep) {
		c.Title = votes.Title()
	}
}

// leastHolder is the width to which HOLDER may shrink so that a key stays whole. address is the width of the longest
// name of a traced client, or 0.
func leastHolder(address int) int {
	if address > 0 {
		return max(namesBeforeAll.holder, address)
	}
	return cutNames.holder
}

// shareNames gives LOCK and HOLDER the width that the other columns leave. LOCK gets room for the keys' shared prefix,
// such as "lock:", only after HOLDER has the width it wants. address is the width of the longest name of a traced
// client, or 0.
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
		// Holder names longer than usualHolder consist mostly of a random ID, so truncating them loses little.
		holder := min(want.holder, max(usualHolder, address))
		width := min(want.lock, max(room*58/100, room-holder), room-min(want.holder, namesBeforeAll.holder))
		if want.lock <= room-min(want.holder, leastHolder(address)) {
			width = want.lock
		}
		f.lock.Width = max(width, min(room, namesBeforeAll.lock))
	}
	f.holder.Width = room - f.lock.Width
}

// shareWithBar calls shareNames with a full, a short and then no TTL bar, until LOCK and HOLDER reach the widths in
// whole. It first tries to fit the keys with their shared prefix. If that fails even without a bar, it starts over for
// the keys without the prefix.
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

// widenLock moves the cells that HOLDER does not need to LOCK, until LOCK is at most width cells wide.
func (f *fitter[R]) widenLock(width int) {
	spare := f.holder.Width - max(f.wholeHolder, f.want.holder)
	more := max(0, min(width-f.lock.Width, spare))
	f.lock.Width += more
	f.holder.Width -= more
}

// fitLocks decides which columns are shown, and how wide they are. It uses remembered widths and content instead of the
// present rows, so that columns hold still.
//
// Each call of offer or widen below takes room if enough is left, so earlier calls have priority. WAITERS is offered
// several times: early if many rows have waiters, and late if few do. The calls cannot be a table of priorities,
// because some depend on whether an earlier call succeeded.
func fitLocks[R any](
	sc *screen.Context, t *draw.Table[R], w int, needs nameNeeds, prefixWidth int,
	seen content, by Order, votes screen.VoteColumn,
) *draw.Table[R] {
	t.Width = w
	t.Apart = true
	t.Fit(nil)
	want := needs.usual
	whole := nameWidths{want.lock, min(want.holder, longestHolder)}
	// HOLDER's width is rounded up to a multiple of step, so that slightly longer names fit later without a change.
	const step = 4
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
	f.want.holder = max(f.want.holder, seen.address+len("?")) // a "?" follows the address of an unconfirmed holder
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
	// If LOCK and HOLDER already lack the widths in keyAndAddress, the next columns may shrink them down to cutNames.
	keep := keyAndAddress
	if !f.fits(0, keep) {
		keep = cutNames
	}
	// A table that has the room always shows WAITERS, or the column would come and go with the waiters.
	hasRoom := w >= wholeKeys || w >= wideTable && f.Column(votesColumn) == nil
	f.offer(waitersColumn, hasRoom || seen.use[waitersColumn] == inMostRows, keep)
	f.offer(nodeColumn, true, keep)
	// In a narrow table, WAITERS for a lock's queue gets room before the TTL's bar does.
	if w < wideTable && seen.waitTimes {
		f.offerSparse(waitersColumn, seen.use[waitersColumn], keyAndAddress)
	}
	f.widen(ttlNoteColumn, shortTTLNote, keep)

	// During a trace, the node names in the title of VOTES get room before a mostly empty WAITERS. Otherwise those
	// names would vanish as soon as the trace finds a waiter.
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
	// If WAITERS has values but did not fit, leave out REFUSED too, although it may be narrower: waiters matter more.
	hidesWaiters := seen.use[waitersColumn] > unused && f.Column(waitersColumn).Hide
	if !hidesWaiters {
		f.offerSparse(refusedColumn, seen.use[refusedColumn], namesBeforeDetails)
	}
	// A narrow table gets no full-length bar. It keeps the room for longer names that may appear, so that its columns
	// need not move then.
	if w >= wideTable {
		f.widen(ttlNoteColumn, fullTTLNote, wholeNames)
	}

	// In a wide table, the TTL's bar is shortened to fit a holder's name only for locks with one holder. A list of
	// several holders is abbreviated instead, as in "web-1 +2".
	if w >= wideTable {
		whole.holder = min(whole.holder, seen.soleHolder)
	} else { // in a narrow table, a long key matters more than the bars
		whole.lock = needs.longestKey
	}
	f.shareWithBar(whole, seen.address)
	f.widenLock(needs.longestKey + prefixWidth)
	t.Columns = slices.DeleteFunc(t.Columns, func(c draw.Column[R]) bool { return c.Hide })
	return t
}
