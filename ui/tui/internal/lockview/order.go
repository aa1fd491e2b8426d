package lockview

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/lockinfo"
)

// Arrangement has everything that filtering and sorting a snapshot depends on, so that the work can run outside the
// event loop.
type Arrangement struct {
	Snap    inspect.Snapshot
	filter  filter.Filter
	by      Order
	reverse bool
	folding Folding
	// room is the number of rows that the screen has for this list.
	room int
	// folds says that a group may share one row, and that a lock keeps its row for a while after it became free.
	// listsEnded says that every ended lock gets a row, because the filter asks for a state.
	folds, listsEnded bool
	isScrolled        bool
	selected          inspect.ID
	queues            map[inspect.ID]lockinfo.Queue
	// narrated are the keys of the demo's locks, which have a row even while they are free.
	narrated []string
	// before has the IDs of the shown rows, from top to bottom, if those rows must keep their order. Otherwise it is
	// nil.
	before []inspect.ID
	sorter *sorter
}

// listing has the rows of the table, and by-products of choosing them that the view needs, such as the cases. Each row
// is an int: the index of a lock in the snapshot, or -1-n for the group row groups[n].
type listing struct {
	rows       []int
	ids        []inspect.ID
	groups     []*GroupRow
	naming     inspect.Groups  // becomes [View.Folds]: the patterns that decide which group a key belongs to
	matching   []int           // the locks that pass the filter, also those without a row
	quiet      map[string]bool // the patterns of the quiet groups
	stuckRows  []int           // indexes of the stuck locks that got a row only because lines were free
	cases      cases
	worst      worstProblem
	unassessed int                      // how many locks were not checked for being a case; see [mostAssessed]
	arrivals   map[inspect.ID]time.Time // when each lock got its row, for the locks that are sorted by that time
	seats      seatNumbers              // the rows' positions after swaps onto the first page, or nil
	// unfolded has, by pattern, the rows that groups would have if they were folded.
	unfolded map[string]*GroupRow
}

// Arranged is the result of [Arrangement.Arrange]. Counts covers all locks, including those that the filter hides.
type Arranged struct {
	Arrangement
	listing
	Counts lockinfo.Counts
	Lost   words.Loss

	// calm says that the summary has no warning.
	calm bool
}

// Arrangement collects what is needed to filter and sort the locks of s. If keep is true, the rows now shown will keep
// their order, and new rows go to the end.
func (v *View) Arrangement(s inspect.Snapshot, keep bool) Arrangement {
	if v.sorter == nil {
		v.sorter = new(sorter)
	}
	o := Arrangement{
		Snap:    s,
		filter:  v.Filter.ForSnapshot(&s),
		by:      v.By,
		reverse: v.Reverse,
		folding: v.Folding,
		queues:  v.counts.Queues,
		sorter:  v.sorter,
	}
	_, height := v.Place()
	o.room = height / (1 + v.OtherLists)
	o.folds = v.folds()
	o.narrated = v.narratedKeys()
	o.listsEnded = v.Filter.NamesState()
	o.isScrolled = v.Offset > 0
	if !v.NothingChosen() && !v.CursorElsewhere {
		o.selected, _ = v.Selected()
	}
	if keep && len(v.IDs) > 0 {
		o.before = v.IDs
	}
	return o
}

// CursorJustMoved reports whether the cursor moved within the last [cursorRest]. Rows must then keep their order, since
// the user may be about to press a key that acts on the selected row.
func (v *View) CursorJustMoved(now time.Time) bool { return now.Sub(v.MovedAt) < cursorRest }

// Outdated reports whether the filter or the order has changed since the rows were arranged.
func (v *View) Outdated(r Arranged) bool {
	orderChanged := r.by != v.By || r.reverse != v.Reverse
	return r.filter.Source != v.Filter.Source || orderChanged || r.folding != v.Folding
}

// folds reports whether the table may fold groups. It may not while a filter or a non-default sort order is active,
// since the user is then looking for single locks.
func (v *View) folds() bool {
	return v.Folding != FoldNone && v.Filter.Empty() && v.bySeverity()
}

func (v *View) bySeverity() bool { return v.By == ByTrouble && !v.Reverse }

// Arrange filters, counts and sorts. It may run outside the event loop.
func (o Arrangement) Arrange() Arranged {
	o.Snap.Locks = withoutUnverifiedFree(&o.Snap)
	r := Arranged{Arrangement: o, Lost: words.LossOf(&o.Snap)}
	r.listing, r.Counts = o.sorter.arrange(o)
	r.calm = isCalm(words.Briefing{Snapshot: &o.Snap, Now: o.Snap.At}.OfAll(r.Counts.Census, r.Lost))
	return r
}

// SetRows shows the result of an [Arrangement]. If the selected lock has ended and would be sorted further down, its
// row stays where it is until the user moves the cursor. Otherwise the cursor would follow the row to the end of the
// list.
func (v *View) SetRows(r Arranged) {
	locks := r.Snap.Locks
	rows := r.rows
	ids := r.ids
	ended := v.Cursor < len(v.Rows) && v.LockAt(v.Cursor) != nil && words.IsOver(v.LockAt(v.Cursor))
	// The table has more group rows than before. Measure the names again, so that the keys which those rows replace no
	// longer widen LOCK.
	if len(r.groups) > len(v.groups) {
		v.measuredAt = time.Time{}
	}
	// The demo has replaced its workers. Forget the name widths and the row count of the earlier workers' locks.
	if v.at.Before(v.WorkloadBegan) {
		v.measuredAt = time.Time{}
		v.mostRows = highWater{}
	}

	v.locks = locks
	v.counts = r.Counts
	v.groups = r.groups
	v.Matching = r.matching
	v.Folds = r.naming
	v.quiet = r.quiet
	v.unfolded = r.unfolded
	v.cases = r.cases
	v.worst = r.worst
	v.stuckRows = r.stuckRows
	v.unassessed = r.unassessed
	v.at = r.Snap.At
	v.calm = r.calm
	v.arrivals = r.arrivals
	v.seats = r.seats
	v.mostRows.update(len(rows), listShape{r.filter.Source, r.room, len(r.groups)}, r.Snap.At)
	defer v.updateContent()
	if v.measured == nil {
		defer v.Measure()
	}

	left := slices.IndexFunc(rows, func(row int) bool { return v.Opened != "" && row < 0 && r.groups[-1-row].Filter() == v.Opened })
	if left >= 0 && v.Filter.Empty() { // the user has left the opened group, so its row is selected
		v.Rows = rows
		v.Opened = ""
		v.MovedAt = r.Snap.At
		v.Set(ids)
		v.SelectID(ids[left])
		return
	}
	if v.Resorted {
		v.Resorted = false
		v.Rows = rows
		v.IDs = ids
		v.Navigate(draw.Top)
		return
	}

	id, _ := v.Selected()
	to := v.Cursor
	from := slices.Index(ids, id)
	endedRowLeft := from < 0 && ended
	if endedRowLeft && r.before == nil && !v.CursorElsewhere {
		// Drop the selection. Otherwise it would pass to the next row each time that a briefly held lock ends.
		v.MovedAt = time.Time{}
	}
	chosenRowFell := from > to && !v.NothingChosen() && !v.CursorElsewhere
	if chosenRowFell && rows[from] >= 0 && locks[rows[from]].State == inspect.Expired {
		row := rows[from]
		// The sorter reuses rows and ids for the next snapshot, so reorder copies of them.
		rows = slices.Clone(rows)
		ids = slices.Clone(ids)
		copy(rows[to+1:from+1], rows[to:from])
		copy(ids[to+1:from+1], ids[to:from])
		rows[to] = row
		ids[to] = id
	}

	v.Rows = rows
	if v.NothingChosen() { // without old IDs, v.Set does not search the new rows for the selected one
		v.IDs = nil
	}
	v.Set(ids)
	if v.NothingChosen() || v.MovedAt.IsZero() && v.Offset > 0 {
		// The user did not put the cursor on this row. If the cursor followed it down, the worst problems would scroll
		// away.
		v.Navigate(draw.Top)
	}
}
