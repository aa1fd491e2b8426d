package lockview

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/eventview"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// View is the table of locks: its rows, their order and the selection. The selection is kept by ID, so it follows its
// row when the order changes.
type View struct {
	// Folds has the groups that were formed by merging many similar patterns into one wider pattern. It also has the
	// groups with so many holds that they were not merged. [View.patternOf] looks up a key's group here first.
	Folds inspect.Groups

	Extras
	// WorkloadBegan is when the demo last replaced its workers, or zero. A lock that ended earlier has no row.
	WorkloadBegan time.Time

	draw.List[inspect.ID]
	// locks, counts and at are those of the shown snapshot.
	locks  []*inspect.Lock
	counts lockinfo.Counts
	at     time.Time
	calm   bool // the summary has no warning or alarm
	sorter *sorter

	groups     []*GroupRow
	unfolded   map[string]*GroupRow // by pattern, the row that each unfolded group would have if it were folded
	quiet      map[string]bool      // the patterns of the quiet groups
	cases      cases
	worst      worstProblem
	unassessed int // how many locks were not checked for being a case; see [mostAssessed]
	arrivals   map[inspect.ID]time.Time
	seats      seatNumbers
	mostRows   highWater
	axis       lanes.Axis
	legend     lanes.SteadyLegend
	// measured are the rows whose names decide the widths of the columns; see [View.Measure].
	measured   []row
	measuredAt time.Time
	seen       content
	filledAt   [numColumns]time.Time // when a sparse column last had a value in most rows

	Rows            []int // for each row, the index of its lock in the snapshot, or -1-n for groups[n]
	Matching        []int // indexes of the locks that pass the filter, even those without a row
	Folding         Folding
	Opened          string // the filter that was applied when the user opened a group's row, or ""
	OtherLists      int    // how many other deployments have their rows in the same table
	Resorted        bool   // the sort column has just changed, so the cursor goes to the top
	CursorElsewhere bool   // the cursor is in the rows of another deployment
	Filter          filter.Filter
	By              Order
	Reverse         bool
	MovedAt         time.Time           // when the cursor last moved; zero while no row is chosen
	SearchAll       inspect.Maybe[bool] // whether to search all keys; unknown until the user toggles it

	stuckRows []int // indexes of the stuck locks that got a row only because lines were free
	// height is the number of lines for all rows, including those of missing leaders.
	height  int
	leaders LeaderRows
}

// tableHeight is how many rows of the table a screen has room for.
func tableHeight(l screen.Layout) int { return max(0, l.Body()-l.Below-l.Chrome()-1) }

func (v *View) Resize(l screen.Layout) {
	v.height = tableHeight(l)
	v.SetLeaderRows(v.leaders)
}

// SelectedLock is the lock under the cursor, nil if there is none.
func (v *View) SelectedLock(s *inspect.Snapshot) *inspect.Lock {
	if v.Cursor >= len(v.Rows) || v.Rows[v.Cursor] < 0 {
		return nil
	}
	return s.Locks[v.Rows[v.Cursor]]
}

// SelectedGroup is the group under the cursor, nil if there is none.
func (v *View) SelectedGroup() *GroupRow { return v.groupAt(v.Cursor) }

// Step moves to the next (d = 1) or previous (d = -1) lock that has its own row.
func (v *View) Step(d int) {
	for i := v.Cursor + d; i >= 0 && i < len(v.Rows); i += d {
		if v.LockAt(i) != nil {
			v.Move(i - v.Cursor)
			return
		}
	}
}

// NothingChosen reports whether the user has neither selected a row nor typed a filter. A filter that was applied by
// opening a group's row does not count as typed. While nothing is chosen, the panel describes the worst problem, or
// shows the summary.
func (v *View) NothingChosen() bool {
	return v.MovedAt.IsZero() && (v.Filter.Empty() || v.Filter.Source == v.Opened)
}

// Overview reports whether the panel shows the summary or the narrator's text instead of a row. No row is then
// highlighted.
func (v *View) Overview(s *inspect.Snapshot, all *lockinfo.Counts) bool {
	problemsComeFirst := v.Filter.Empty() && v.bySeverity()
	firstRowIsProblem := len(v.Rows) > 0 && v.Problem(0)
	beginsWithProblem := all.Trouble > 0 && (problemsComeFirst || firstRowIsProblem)
	worst := beginsWithProblem || v.beginsWithCase()
	return v.IsNarrated() || v.NothingChosen() && (!worst || v.summaryComesFirst(s))
}

// summaryComesFirst reports whether the deployment has a problem that outranks any single lock's: the quorum is lost,
// restarted nodes may not vote yet, or a leader has been missing for too long.
func (v *View) summaryComesFirst(s *inspect.Snapshot) bool {
	isQuarantined := !words.QuarantineEnd(s).IsZero() || words.IsQuarantinedInOutage(s)
	return s.Quorum().HidesAllLocks() || isQuarantined || v.leaders.hasProblem
}

// beginsWithCase reports whether the first row is a problem or a suspect that the panel should explain. A warning in
// the summary takes priority over a suspect, unless the suspect's lock has been traced.
func (v *View) beginsWithCase() bool {
	if len(v.Rows) == 0 || v.LockAt(0) == nil {
		return false
	}
	c := v.cases[v.IDs[0]]
	if c != nil && c.current && c.Class() == diagnosis.Problem {
		return true
	}
	return c.isSuspect() && (v.calm || c.Lock.TraceResult != nil)
}

// ClearChoice forgets that the user has selected a row, and moves the cursor to the top.
func (v *View) ClearChoice() {
	v.MovedAt = time.Time{}
	v.Navigate(draw.Top)
}

// Measure fits the columns to the rows on the screen. Call it for the first rows, and after a key press or a resize.
// Between those calls, only [View.remeasureNames] changes the widths of names.
func (v *View) Measure() {
	v.measured = v.rowsBetween(v.Window())
	v.measuredAt = v.at
	v.updateContent()
}

// rowIndent is the number of cells at the start of a row, for the cursor and the mark.
const rowIndent = 2

// table draws the title, the column heads and the visible rows into w by h cells. m is nil for a single deployment, and
// below is nil if there are no lanes.
func (v *View) table(sc *screen.Context, m *screen.MergedRows, below *laneSection, w, h int) []string {
	var title, remark text.Safe
	var content []string
	if m != nil {
		title, remark, content = v.mergedLines(sc, m, w)
	} else {
		title, remark, content = v.lines(sc, w, h)
	}
	if below != nil {
		content = append(content, below.fill(v.innerWidth(sc), h-sc.Layout.Chrome()-len(content))...)
	}
	if w < sc.Layout.Width {
		return sc.Pane(w, h, title, remark, content)
	}
	return sc.FramedIn(h, title, remark, content)
}

// lockRow returns a new line of width w with the first two cells of a row: the cursor if the row is selected, and a "*"
// if the user has marked the row.
func lockRow(sc *screen.Context, w int, id inspect.ID, selected bool) *draw.Line {
	if !selected {
		return sc.MarkedRow(w, false, mark(sc, id))
	}
	return draw.NewLine(w).Add(sc.Strong, sc.Glyph.Cursor+mark(sc, id))
}

// rowLine draws a row of the table. In the selected row only the name is highlighted, because a filled vote dot on the
// highlight's background would look like an empty one.
func rowLine[R any](sc *screen.Context, t *draw.Table[R], id inspect.ID, r R, selected bool) string {
	if selected {
		t = new(*t)
		t.Columns = slices.Clone(t.Columns)
		column := t.Column(lockColumn)
		_, name := column.Cell(r)
		column.Cell = func(R) (draw.Style, text.Safe) { return sc.Cursor, name }
	}
	return t.Row(lockRow(sc, t.Width, id, selected), r).String()
}

func (v *View) lines(sc *screen.Context, w, h int) (title, remark text.Safe, content []string) {
	t, omitted := v.columns(sc)
	t.Shorten(v.nearRows())
	v.markSorted(sc, t)
	cursor := v.Cursor
	if v.Overview(sc.Snap, &sc.Counts) {
		cursor = -1
	}
	content = append([]string{t.Head().String()}, v.ownLeaderRows(sc, leaderLayoutOf(t))...)
	for i, to := v.Window(); i < to; i++ {
		content = append(content, rowLine(sc, t, v.IDs[i], v.rowAt(i), i == cursor))
	}
	if len(content) == 1 {
		content = append(content, v.emptyLines(sc, t.Width, h-sc.Layout.Chrome()-1)...)
	}
	title, remark = v.titlesFor(sc, w, searched(sc.Snap), omitted, len(v.Rows), v.countedRows(sc), v.Position)
	return title, remark, content
}

// titleCounts has the numbers of locks and keys for the table's title.
type titleCounts struct {
	words.Rows
	held int
}

// countedRows returns the counts for the table's title. Ended locks are counted only if the filter asks for a state,
// since only then do all of them get a row.
func (v *View) countedRows(sc *screen.Context) titleCounts {
	all := titleCounts{sc.Counts.Rows, sc.Counts.Held}
	if !v.Filter.NamesState() {
		all.Gone = 0
	}
	return all
}

// titlesFor returns the two texts in the table's top border. rows is the number of rows, and all counts the locks
// without the filter. omitted is the prefix that the names are shown without.
func (v *View) titlesFor(
	sc *screen.Context, w int, scan inspect.Progress, omitted string,
	rows int, all titleCounts, position func(text.Safe) text.Safe,
) (title, remark text.Safe) {
	title = v.countTitle(sc, rows, all)
	if len(scan.Match) > 0 && !words.AllKeys(scan) && !scan.BeyondMatch {
		title += " in " + patternsWithin(w*2/5, scan.Match)
	}
	if v.Filter.Empty() && all.Possible > 0 {
		long := ", and " + words.PossibleLocks(all.Possible)
		title += screen.FirstWithin(w*2/5, long, " + "+text.Count(all.Possible)+" possible")
	}
	title += fn.OnlyIf(!v.Filter.Empty(), "   filter: "+words.Prose(v.Filter.Source))
	title += fn.OnlyIf(sc.MutedGroups > 0, ", "+words.Plural(sc.MutedGroups, "group", "groups")+" muted")

	remark = "by " + orderLabels[v.By] + fn.OnlyIf(v.Reverse, ", reversed")
	if v.By == ByTrouble {
		remark = "by severity" + fn.OnlyIf(v.Reverse, ", reversed")
	}

	const frame = 11 // cells of the border around title and remark, and of the gap in the title
	room := w - frame - text.Width(title)
	beyond := v.scopeNote(sc, scan, omitted, room-text.Width(position("")))
	if text.Width(beyond+position(remark)) > room {
		remark = "" // drop "by severity" or the like, to leave room for the note on unlisted keys
	}
	return words.Join(", ", title, beyond), position(remark)
}

// countTitle returns the start of the title. It does not repeat a count that the screen's header shows.
func (v *View) countTitle(sc *screen.Context, rows int, all titleCounts) text.Safe {
	n := max(all.Len(), rows)
	headerHasCounts := sc.Layout.Header > 1 && !sc.Several
	switch {
	case n == 0 && (!sc.Loaded || sc.MayMissLocks()), v.Filter.Empty() && headerHasCounts:
		return "Locks"
	case v.Filter.Empty():
		return sc.HeldText(all.held)
	case n == all.Locks:
		return text.Count(rows) + " of " + all.Text()
	}
	return text.Count(rows) + " of " + words.Plural(n, "key", "keys")
}

// patternsWithin lists all patterns if they fit into w cells. Otherwise it gives the first with a count of the rest, or
// only their number. It never truncates a pattern, since the remainder would look like a different pattern.
func patternsWithin(w int, patterns []string) text.Safe {
	all := screen.CleanAll(patterns)
	first := all[0] + " and " + words.Plural(len(all)-1, "more pattern", "more patterns")
	return screen.FirstWithin(w, text.Join(all, " "), first, words.Plural(len(all), "pattern", "patterns"))
}

// Render draws the table and, where there is room, the panel and the newest events or the votes.
func (v *View) Render(sc *screen.Context) []string { return v.render(sc, nil) }

// render draws the table and the panes around it. m has the merged rows of several deployments, which are drawn instead
// of v's rows; it is nil for a single deployment.
func (v *View) render(sc *screen.Context, m *screen.MergedRows) []string {
	lay := sc.Layout
	w, h := lay.Width, lay.Body()
	var below *laneSection
	if m == nil { // merged rows get no lanes: deployments differ in nodes, and may share keys
		below = v.laneSection(sc, v.innerWidth(sc))
	}
	lacksSubject := len(v.Rows) == 0 && !v.allEnded(sc) && !v.IsNarrated()
	if lacksSubject || !v.hasRoomForPanel(lay, m) {
		return v.table(sc, m, below, w, h) // an empty table needs the room to say why it is empty
	}

	p := v.panel(sc)
	p.pointTo(v.troubleOf(sc))
	rows := len(v.Rows) + v.leaderRowCount() + below.height()
	if below.shows(v.SelectedLock(sc.Snap)) { // the panel need not repeat the lock's lane
		p.chart = nil
	}
	if m != nil {
		p = v.mergedPanel(sc, m)
		rows = m.Total + v.leaderRowCount()
	}

	showsVotes := hasVotes(sc, p.lock) && (v.AlwaysShowsVotes || votesAreInTrouble(p.lock))
	events := func(w, h int) []string {
		listed := fn.Map(v.nearRows(), func(r row) text.Safe { return r.name("") })
		title := "Events" + fn.OnlyIf(sc.Several, " in "+sc.Deployment)
		return sc.Pane(w, h, title, "[3] all", eventview.NewestEvents(sc, w-4, h-2, listed...))
	}
	side := events
	if showsVotes {
		side = func(w, h int) []string { return votesAbove(sc, p.lock, w, h, events) }
	}
	// With hasGuide the pane of events is left out, because the footer or the demo's narrator already reports events.
	hasGuide := lay.Footer > 0 && !showsVotes || v.IsNarrated()
	switch {
	case lay.Beside > 0 && hasGuide:
		return draw.SideBySide(w, v.table(sc, m, below, w-lay.Beside, h), p.boxed(sc, lay.Beside, h))
	case lay.Boxed && hasGuide:
		return append(v.table(sc, m, below, w, h-lay.Below), p.boxed(sc, w, lay.Below)...)
	case lay.Beside > 0:
		upper := max(20, h/2)
		table := v.table(sc, m, below, w-lay.Beside, h)
		return draw.SideBySide(w, table, append(p.boxed(sc, lay.Beside, upper), side(lay.Beside, h-upper)...))
	case lay.Boxed:
		sideWidth := (w*screen.SideShare + 50) / 100
		table := v.table(sc, m, below, w, h-lay.Below)
		return append(table, draw.SideBySide(w, p.boxed(sc, w-sideWidth, lay.Below), side(sideWidth, lay.Below))...)
	}

	// On a small screen the panel is below the table, and may grow into the lines that the table's rows do not fill.
	lines := p.lines(sc, w, lay.Below-1+sc.SpareLines+max(0, tableHeight(lay)-rows))
	out := v.table(sc, m, below, w, h-max(lay.Below, 1+len(lines)-sc.SpareLines))
	return append(append(out, sc.Rule(w, p.title, p.remark)), lines...)
}

// hasRoomForPanel reports whether the panel is shown. On a short screen, the panel needs lines that the table does not
// fill. The table's recent maximum of rows is used for that, so that the panel does not come and go with each lock.
func (v *View) hasRoomForPanel(lay screen.Layout, m *screen.MergedRows) bool {
	const leastLines = 3 // the title, the verdict and the action
	if !lay.PanelIfRoom {
		return lay.Below+lay.Beside > 0
	}
	rows := max(v.mostRows.rows, len(v.Rows))
	if m != nil {
		rows = m.Total
	}
	return len(v.Rows) > 0 && tableHeight(lay)-v.leaderRowCount()-rows >= leastLines
}

func (v *View) ListFilter() *filter.Filter { return &v.Filter }

// mark returns "*" for a row that the user has marked, and otherwise a space. It is drawn next to the cursor's column.
func mark(sc *screen.Context, id inspect.ID) text.Safe {
	if sc.Marks.Has(id) {
		return "*"
	}
	return " "
}

// scopeNote returns the note in the title about what the table leaves out, such as skipped keys, other databases and
// the omitted prefix. It picks the longest form that fits into w cells.
func (v *View) scopeNote(sc *screen.Context, scan inspect.Progress, omitted string, w int) text.Safe {
	// scope and names each list alternative wordings for one part of the note, longest first.
	scope := []text.Safe{""}
	names := []text.Safe{""}
	if words.AllKeys(scan) {
		scope = []text.Safe{"scope: all keys"}
	} else if omitted != "" {
		prefix := `"` + words.Prose(omitted) + `"`
		// The last form is empty: if room is short, the note on the prefix yields to the notes on keys that are not
		// listed.
		scope = []text.Safe{"shown without " + prefix, prefix + " omitted", ""}
	}
	switch {
	case scan.Unread > 0:
		names = []text.Safe{
			"skipped " + words.Plural(scan.Unread, "likely non-lock key", "likely non-lock keys"),
			text.Count(scan.Unread) + " skipped",
		}
	// With a filter, "about 5 more" would be misread as five more locks that match the filter.
	case scan.Others > 0 && !words.AllKeys(scan) && v.Filter.Empty():
		more := "about " + text.Count(scan.Others) + " more"
		names = []text.Safe{more + " elsewhere (a: search all)", more + " (a: search all)"}
	}
	databases := sc.OtherDatabaseTexts()
	if len(databases) == 0 {
		databases = []text.Safe{""}
	}

	var forms []text.Safe
	for _, names := range [][]text.Safe{names, {""}} {
		for _, database := range databases {
			for _, name := range names {
				for _, all := range scope {
					forms = append(forms, words.Join(", ", all, database, name))
				}
			}
		}
	}
	return screen.Fitting(w, append(forms, scope[len(scope)-1])...)
}

// LockAt is the lock in row i, nil for the row of a group.
func (v *View) LockAt(i int) *inspect.Lock {
	if v.Rows[i] < 0 {
		return nil
	}
	return v.locks[v.Rows[i]]
}

func (v *View) rowAt(i int) row {
	if g := v.groupAt(i); g != nil {
		return row{group: g}
	}
	l := v.LockAt(i)
	return row{lock: l, whyCase: v.cases[l.ID]}
}

func (v *View) rowsBetween(from, to int) (rows []row) {
	for i := max(0, from); i < min(to, len(v.Rows)); i++ {
		rows = append(rows, v.rowAt(i))
	}
	return rows
}

// visibleLocks returns the locks that have a row on the screen.
func (v *View) visibleLocks() (locks []*inspect.Lock) {
	for _, r := range v.rowsBetween(v.Window()) {
		if r.lock != nil {
			locks = append(locks, r.lock)
		}
	}
	return locks
}

// nearRows returns the visible rows and up to 30 above and below them. Long keys are abbreviated so that they differ
// from all keys in these rows, not only from the visible keys. Scrolling therefore seldom changes an abbreviation.
func (v *View) nearRows() []row {
	const beyond = 30
	from, to := v.Window()
	return v.rowsBetween(from-beyond, to+beyond)
}

func (v *View) groupAt(i int) *GroupRow {
	if i >= len(v.Rows) || v.Rows[i] >= 0 {
		return nil
	}
	return v.groups[-1-v.Rows[i]]
}
