package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// A leader is missing if the user has stated that a lock should always be held, and it is not. The key may not exist,
// so the snapshot may have no lock to show. A missing leader therefore gets a special row above the locks. That row
// cannot be selected; the summary says what to do.

// mostLeaderRows bounds these rows, so that a small screen keeps room for locks. The header counts all missing leaders.
const mostLeaderRows = 3

// missingLeaders returns the missing leaders that get a special row. A leader is left out if the table's first row is
// that leader's lock, which still exists but is no longer renewed: the panel then already says what to do.
func (v *View) missingLeaders(s *inspect.Snapshot) []inspect.Leadership {
	if !v.Filter.Empty() {
		return nil
	}
	isFirstRow := func(one inspect.LapsedLeader) bool { return len(v.IDs) > 0 && v.IDs[0].Key == one.Key }
	return slices.DeleteFunc(words.MissingLeaders(s), func(l inspect.Leadership) bool {
		return slices.ContainsFunc(l.Lapsed, isFirstRow)
	})
}

// LeaderRows describes the missing leaders of all deployments that share a table.
type LeaderRows struct {
	count int
	// hasProblem says that a leader has been missing for too long.
	hasProblem bool
}

// Add counts the missing leaders of a view. s is the snapshot that the view shows.
func (r *LeaderRows) Add(v *View, s *inspect.Snapshot) {
	missing := v.missingLeaders(s)
	r.count += len(missing)
	r.hasProblem = r.hasProblem || len(missing) > 0 && missing[0].IsProblem(s.At)
}

// SetLeaderRows reserves lines for the missing leaders, which leaves fewer for the locks.
func (v *View) SetLeaderRows(r LeaderRows) {
	v.leaders = r
	v.SetHeight(v.height - v.leaderRowCount())
}

func (v *View) leaderRowCount() int { return min(v.leaders.count, mostLeaderRows, v.height/2) }

// leaderLayout is the width of a table, and where its second column begins.
type leaderLayout struct{ width, nameAt int }

func leaderLayoutOf[R any](t *draw.Table[R]) leaderLayout {
	state := t.Columns[0]
	return leaderLayout{width: t.Width, nameAt: t.Indent + state.Width + state.Pad + t.Columns[1].Before}
}

// leaderRows draws this view's missing leaders: those that are problems if problems is set, and otherwise the rest.
// deployment may be "".
func (v *View) leaderRows(sc *screen.Context, lay leaderLayout, deployment text.Safe, problems bool) (rows []string) {
	for _, l := range v.missingLeaders(sc.Snap) {
		if l.IsProblem(sc.Snap.At) == problems {
			rows = append(rows, leaderRow(sc, lay, deployment, l))
		}
	}
	return rows
}

func leaderRow(sc *screen.Context, lay leaderLayout, deployment text.Safe, l inspect.Leadership) string {
	style := sc.Warn
	label := words.NoLeader
	var action text.Safe = "start its service"
	if !l.IsProblem(sc.Snap.At) {
		style = sc.Plain
		label = "no leader"
		action = "may be a deploy"
	} else if len(l.Lapsed) > 0 {
		action = "check its holder"
	}

	ln := draw.NewLine(lay.width).To(rowIndent).Add(style, sc.Glyph.Stuck+" "+label+" ").To(lay.nameAt)
	name := words.Join(": ", deployment, text.Name(l.Glob))
	ln.Add(sc.Strong, sc.TruncateMiddle(name, ln.Room()*2/3))
	length := "  for " + fn.OnlyIf(l.MissingIsMinimum, sc.Glyph.AtLeast) + text.Steady(l.MissingFor(sc.Snap.At))
	return ln.Add(sc.Plain, screen.Fitting(ln.Room(), length+": "+action, length)).String()
}

// ownLeaderRows draws the missing leaders of a single deployment, problems first. It is nil for an empty table, where
// [putMissingLeadersFirst] reports them.
func (v *View) ownLeaderRows(sc *screen.Context, lay leaderLayout) []string {
	if len(v.Rows) == 0 {
		return nil
	}
	rows := slices.Concat(v.leaderRows(sc, lay, "", true), v.leaderRows(sc, lay, "", false))
	return rows[:min(len(rows), v.leaderRowCount())]
}

func (v *View) mergedLeaderRows(m *screen.MergedRows, lay leaderLayout) (rows []string) {
	for _, problems := range []bool{true, false} {
		for i, own := range m.Contexts {
			rows = append(rows, m.Views[i].(*View).leaderRows(own, lay, own.Deployment, problems)...)
		}
	}
	return rows[:min(len(rows), v.leaderRowCount())]
}
