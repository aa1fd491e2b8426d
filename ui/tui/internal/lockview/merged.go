package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// CompareRows orders two locks as the table does.
func (v *View) CompareRows(i int, other screen.Mergeable, j int) int {
	o := other.(*View)
	a, b := rankedAt(v.locks, v.Rows[i], v.By, &v.counts), rankedAt(o.locks, o.Rows[j], v.By, &o.counts)
	a.i, b.i = 0, 1
	return compareRanked([]*inspect.Lock{v.LockAt(i), o.LockAt(j)}, a, b, v.By, v.Reverse)
}

// RenderMerged draws the locks of all deployments.
func (v *View) RenderMerged(sc *screen.Context, m *screen.MergedRows) []string {
	if v.Length() > 0 {
		return v.render(sc, m)
	}
	return m.RenderEmpty(sc, "Locks", v.Filter, func(i, w int) text.Safe {
		own := m.Contexts[i]
		return m.Views[i].(*View).scopeNote(own, searched(own.Snap), w)
	})
}

func mergedLock(m *screen.MergedRows, r screen.RowRef) *inspect.Lock {
	return m.Views[r.Deployment].(*View).LockAt(r.Row)
}

// mergedScan is what the scans of all deployments have in common, and what they leave out together.
func mergedScan(m *screen.MergedRows) inspect.Progress {
	all := inspect.Progress{Match: m.Contexts[m.Focus].Snap.Scan.Match}
	for _, sc := range m.Contexts {
		scan := sc.Snap.Scan
		all.Others, all.Unread = all.Others+scan.Others, all.Unread+scan.Unread
		if len(scan.Match) > 0 && !slices.Equal(scan.Match, all.Match) {
			all.Match = nil
		}
	}
	return all
}

// mergedColumns is the table for the visible rows.
func (v *View) mergedColumns(sc *screen.Context, m *screen.MergedRows) *draw.Table[screen.RowRef] {
	w := sc.Layout.Inner() - sc.Layout.Beside
	left := w - m.NameWidth - 1
	locks := fn.Map(m.Rows, func(r screen.RowRef) *inspect.Lock { return mergedLock(m, r) })
	prefix := fn.If(left < wholeKeys, sharedPrefix(mergedScan(m), locks), "")
	t := screen.MergedTable(sc, m, (*View).LockAt, func(own *screen.Context) []draw.Column[*inspect.Lock] { return lockColumns(own, left, prefix) })
	return fitLocks(t, w, m.Rows, v.By)
}

// mergedLines are the title, the remark and the lines of a table that is w cells wide.
func (v *View) mergedLines(sc *screen.Context, m *screen.MergedRows, w int) (title, remark text.Safe, content []string) {
	t := v.mergedColumns(sc, m)
	markSorted(v, sc, t)
	cursor := fn.If(v.Overview(sc.Snap, &sc.Counts), -1, m.Cursor)
	content = t.Lines(m.Rows, func(i int) *draw.Line {
		return lockRow(m.Contexts[m.Rows[i].Deployment], t.Width, mergedLock(m, m.Rows[i]), i == cursor)
	})
	var all wording.Rows
	for _, own := range m.Contexts {
		r := own.Counts.Rows
		all = wording.Rows{Locks: all.Locks + r.Locks, Possible: all.Possible + r.Possible, Gone: all.Gone + r.Gone}
	}
	title, remark = v.titlesFor(sc, w, mergedScan(m), m.Total, all, m.Position)
	return title, remark, content
}

// mergedPanel is about the lock under the cursor, or else about the deployment in the worst state.
func (v *View) mergedPanel(sc *screen.Context, m *screen.MergedRows) infoPanel {
	of, l := m.Contexts[m.Focus], v.SelectedLock(sc.Snap)
	if v.Overview(sc.Snap, &sc.Counts) {
		of, l = m.Contexts[m.Worst], nil
	}
	p := panelOf(of, l)
	p.title = of.Deployment + ": " + p.title
	return p
}
