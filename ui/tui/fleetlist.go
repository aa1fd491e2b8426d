package tui

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/screen"
)

// mergedList merges the sorted lists of all deployments, only as far as rows are needed. The
// selected row is that of the focused deployment, so the cursor follows it as in a single list.
type mergedList struct {
	rows           []screen.RowRef
	taken          []int // how many rows of each App are in rows
	cursor, offset int
	// view is that of the rows. chosen is whose row the user has chosen in a view.
	view   view
	chosen map[view]*App
	// steady says that order and filter are as when the cursor last moved, and toTop
	// that the list was just sorted by another column.
	steady, toTop bool
}

// list is an App's instance of the view that the focus shows, or its locks if that view is not merged.
func (f *fleet) list(a *App) screen.Mergeable {
	if v, ok := a.views[f.focus.view].(screen.Mergeable); ok {
		return v
	}
	return a.locks
}

// compare is the order of the view, between rows of two deployments.
func (f *fleet) compare(x, y screen.RowRef) int {
	return f.list(f.apps[x.Deployment]).CompareRows(x.Row, f.list(f.apps[y.Deployment]), y.Row)
}

func (f *fleet) length() (n int) {
	for _, a := range f.apps {
		n += f.list(a).Length()
	}
	return n
}

// extend merges the first n rows, and reports whether there are so many.
func (f *fleet) extend(n int) bool {
	for len(f.rows) < n {
		best := screen.RowRef{Deployment: -1}
		for i, a := range f.apps {
			s := screen.RowRef{Deployment: i, Row: f.taken[i]}
			if s.Row < f.list(a).Length() && (best.Deployment < 0 || f.compare(s, best) < 0) {
				best = s
			}
		}
		if best.Deployment < 0 {
			return false
		}
		f.take(best.Deployment)
	}
	return true
}

// take appends the next row of an App, if there is one.
func (f *fleet) take(app int) {
	if f.taken[app] < f.list(f.apps[app]).Length() {
		f.rows = append(f.rows, screen.RowRef{Deployment: app, Row: f.taken[app]})
		f.taken[app]++
	}
}

// remerge rebuilds the list after any change, and decides whose row is under the cursor.
func (f *fleet) remerge() {
	a := f.focus
	before := f.rows
	f.rows = f.rows[:0]
	f.taken = make([]int, len(f.apps))
	a.reserveLeaderRows()
	if !f.joint() {
		f.view = 0
		if a.view == viewDetail {
			f.chosen[viewLocks] = a
		}
		return
	}

	dialog := a.dialog.Open()
	if f.view != a.view && !dialog {
		a = cmp.Or(f.chosen[a.view], a)
		before = nil
	}
	f.focus = a
	f.view = a.view
	if f.holdsStill() {
		for _, s := range before {
			f.take(s.Deployment)
		}
	}

	switch own := f.list(a); {
	case dialog && own.Length() == 0:
	case f.length() == 0:
		f.focus = f.worst()
		f.cursor = 0
	case !dialog && f.atTop():
		f.point(0)
	case own.Length() == 0:
		f.point(f.cursor)
	default:
		row, _ := own.Place()
		at := screen.RowRef{Deployment: slices.Index(f.apps, a), Row: row}
		for more := true; more && f.taken[at.Deployment] <= row; {
			more = f.extend(len(f.rows) + 1)
		}
		f.cursor = slices.Index(f.rows, at)
	}

	f.toTop = f.toTop && slices.ContainsFunc(f.apps, func(a *App) bool { return a.arranging })
	if f.view == viewLocks {
		f.chosen[viewLocks] = f.focus
	}
	f.window()
}

// holdsStill reports whether the deployments keep their places in the list of locks: just after the
// cursor has moved, and while the lock under the cursor is gone.
func (f *fleet) holdsStill() bool {
	a := f.focus
	if a.view != viewLocks || a.locks.NothingChosen() {
		return false
	}
	l := a.subject()
	gone := l != nil && l.State == inspect.Expired
	return a.asking() || f.steady && (a.locks.CursorJustMoved(a.now) || gone)
}

// atTop reports that the user has selected no row, so that the cursor is on the first.
func (f *fleet) atTop() bool {
	switch a := f.focus; a.view {
	case viewLocks:
		return f.toTop || a.locks.MovedAt.IsZero()
	case viewEvents:
		return a.events.Follow
	}
	return f.chosen[f.focus.view] == nil
}

// point puts the cursor on a row, or on the nearer end.
func (f *fleet) point(i int) {
	f.extend(max(0, i) + 1)
	if len(f.rows) == 0 {
		return
	}
	f.cursor = max(0, min(i, len(f.rows)-1))
	s := f.rows[f.cursor]
	f.focus = f.apps[s.Deployment]
	row, _ := f.list(f.focus).Place()
	f.list(f.focus).Move(s.Row - row)
}

// choose is point for a move by the user.
func (f *fleet) choose(i int) {
	a := f.focus
	f.point(i)
	f.chosen[a.view] = f.focus
	f.steady = true
	f.toTop = false
	if a.view == viewEvents {
		a.events.Follow = f.cursor == 0
	}
}

func (f *fleet) navigate(m draw.Move) { f.choose(f.cursor + m.Rows(f.height(), f.length())) }

func (f *fleet) height() int {
	if lay := f.focus.lay; f.focus.view == viewEvents {
		foot := eventsFoot
		if f.focus.events.Follow || lay.Short() {
			foot = 0
		}
		return max(1, lay.Body()-lay.Chrome()-1-foot)
	}
	_, h := f.list(f.focus).Place()
	return max(1, h)
}

// eventsFoot is how many lines the event under the cursor gets below the list.
const eventsFoot = 3

// window scrolls to the cursor and returns the rows that can be seen.
func (f *fleet) window() []screen.RowRef {
	h := f.height()
	f.offset = max(0, min(max(f.offset, f.cursor-h+1), f.cursor, f.length()-h))
	f.extend(f.offset + h)
	return f.rows[f.offset:min(len(f.rows), f.offset+h)]
}

// windowOf is the half-open range of an App's locks that can be seen.
func (f *fleet) windowOf(a *App) (from, to int) {
	from = len(a.locks.IDs)
	for _, s := range f.rows[min(f.offset, len(f.rows)):min(len(f.rows), f.offset+f.height())] {
		if f.apps[s.Deployment] == a && s.Row < len(a.locks.IDs) {
			from, to = min(from, s.Row), s.Row+1
		}
	}
	return min(from, to), to
}
