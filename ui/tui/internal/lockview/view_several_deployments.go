package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
)

// CompareRows compares row i of this view with row j of another deployment's view, in the order of the table.
func (v *View) CompareRows(i int, other screen.Mergeable, j int) int {
	o := other.(*View)
	if c := comparePlaces(v.placeOf(i), o.placeOf(j)); c != 0 && v.bySeverity() {
		return c
	}
	pair := []*inspect.Lock{v.sortedAs(i), o.sortedAs(j)}
	if pair[0] == nil || pair[1] == nil {
		return 0
	}
	if v.folds() {
		return compareRanked(pair, rankedAsHeld(pair, 0), rankedAsHeld(pair, 1), v.By, v.Reverse)
	}
	return compareRanked(pair, rankedAt(pair, 0, v.By), rankedAt(pair, 1, v.By), v.By, v.Reverse)
}

// RenderMerged draws the locks of all deployments.
func (v *View) RenderMerged(sc *screen.Context, m *screen.MergedRows) []string {
	if v.Length() > 0 {
		return v.render(sc, m)
	}
	return m.RenderEmpty(sc, "Locks", v.Filter, func(i, w int) text.Safe {
		own := m.Contexts[i]
		return m.Views[i].(*View).scopeNote(own, searched(own.Snap), "", w)
	})
}

// mergedScan combines the scans of all deployments. It keeps the key patterns only if the deployments scan the same
// patterns, and adds up their counts of keys that are not listed.
func mergedScan(m *screen.MergedRows) inspect.Progress {
	all := inspect.Progress{Match: m.Contexts[m.Focus].Snap.Scan.Match}
	for _, sc := range m.Contexts {
		scan := sc.Snap.Scan
		all.Others += scan.Others
		all.BeyondMatch = all.BeyondMatch || scan.BeyondMatch
		all.Unread += scan.Unread
		if len(scan.Match) > 0 && !slices.Equal(scan.Match, all.Match) {
			all.Match = nil
		}
	}
	return all
}

// mergedColumns fits the columns of the table that shows several deployments. Like [View.columns], it also returns the
// prefix that the table omits from the keys, or "".
func (v *View) mergedColumns(sc *screen.Context, m *screen.MergedRows) (*draw.Table[screen.RowRef], string) {
	w := sc.Layout.Inner() - sc.Layout.Beside
	left := w - m.NameWidth - 1
	var measured []row
	var seen content
	for _, own := range m.Views {
		measured = append(measured, own.(*View).measured...)
		seen = seen.or(own.(*View).content())
	}
	prefix := sharedPrefix(mergedScan(m))
	optional := optionalPrefix(prefix, left)
	want := needsOf(sc, measured, optional)
	return withWholeKeys(m.Rows, prefix, func(omitted string) *draw.Table[screen.RowRef] {
		t := screen.MergedTable(sc, m, (*View).rowAt, func(own *screen.Context) []draw.Column[row] {
			return lockColumns(own, left, omitted, seen)
		})
		// Deployments have different nodes, so the title of VOTES has no node names.
		return fitLocks(sc, t, w, want, len(optional), seen, v.By, screen.VoteColumn{})
	})
}

// mergedLines draws the table of several deployments, w cells wide. title and remark are the two texts in its top
// border.
func (v *View) mergedLines(
	sc *screen.Context, m *screen.MergedRows, w int,
) (title, remark text.Safe, content []string) {
	t, omitted := v.mergedColumns(sc, m)
	t.Shorten(m.Rows)
	v.markSorted(sc, t)
	cursor := m.Cursor
	if v.Overview(sc.Snap, &sc.Counts) {
		cursor = -1
	}
	content = append([]string{t.Head().String()}, v.mergedLeaderRows(m, leaderLayoutOf(t))...)
	for i, r := range m.Rows {
		id := m.Views[r.Deployment].(*View).IDs[r.Row]
		content = append(content, rowLine(m.Contexts[r.Deployment], t, id, r, i == cursor))
	}
	var all titleCounts
	for i, own := range m.Contexts {
		r := m.Views[i].(*View).countedRows(own)
		all.Rows = all.Plus(r.Rows)
		all.held += r.held
	}
	title, remark = v.titlesFor(sc, w, mergedScan(m), omitted, m.Total, all, m.Position)
	return title, remark, content
}

// mergedPanel is about the lock under the cursor, or else about the deployment in the worst state.
func (v *View) mergedPanel(sc *screen.Context, m *screen.MergedRows) infoPanel {
	for _, own := range m.Contexts {
		own.OffersTrace = sc.OffersTrace
	}
	of := m.Contexts[m.Focus]
	p := v.panel(m.Contexts[m.Focus])
	if v.Overview(sc.Snap, &sc.Counts) {
		of = m.Contexts[m.Worst]
		p = m.Views[m.Worst].(*View).summaryPanel(m.Contexts[m.Worst])
	}
	p.pointTo(m.Views[m.Worst].(*View).troubleOf(m.Contexts[m.Worst]))
	p.title = of.Deployment + ": " + p.title
	return p
}
