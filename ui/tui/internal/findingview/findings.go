// Package findingview lists the findings about locks and nodes, worst first.
package findingview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// View is everything that is worth attention, of locks and nodes, worst
// first, and below it the one under the cursor in full with what to do.
type View struct {
	draw.List[findingID]
	screen.Filtered
	rows []Row // parallel to IDs
}

// findingID is what a finding is, over snapshots: its kind and what it is about. What
// several nodes have in common goes by the first of them.
type findingID struct {
	id   string
	lock inspect.ID
	node string // all its nodes, joined
	// shared is set for what many locks have in common.
	shared rowKind
}

// rowKind is what the findings of locks that share a row have in common.
type rowKind struct {
	lockinfo.FindingKind
	toCheck bool
}

// Row is a finding with what it is about.
type Row struct {
	inspect.Finding
	// toCheck says that the header counts it.
	toCheck bool
	// aboutLock says that it is about a lock, which lock then names.
	aboutLock bool
	lock      inspect.ID
	// locks is how many have the same, if these share the row; lock is then the
	// first of them.
	locks int
	// counted says how many of them are gone, or may be data.
	counted words.Rows
	// Nodes are those it is about, raw; none if it is about a lock or the
	// deployment as a whole.
	Nodes []string
	// Alike are further nodes of which the same is said, if nodes is one.
	Alike []string
}

func (r *Row) kind() rowKind { return rowKind{lockinfo.KindOf(&r.Finding), r.toCheck} }

func (r Row) id() findingID {
	if r.locks > 0 {
		return findingID{shared: r.kind()}
	}
	return findingID{id: r.ID, lock: r.lock, node: strings.Join(r.Nodes, "\x00")}
}

func (v *View) Load(s *inspect.Snapshot, _ time.Time) screen.LoadFunc {
	f := v.Filter.ForSnapshot(s)
	return func() func() {
		rows := loadRows(s, filter.Filter{})
		all := len(rows)
		if !f.Empty() {
			rows = loadRows(s, f)
		}
		ids := fn.Map(rows, func(r Row) findingID { return r.id() })
		return func() {
			v.rows = rows
			v.Unfiltered = max(all, len(rows)) // the filter may have split a shared row
			v.Set(ids)
		}
	}
}

// loadRows are the findings that pass the filter, in the order of the list.
func loadRows(s *inspect.Snapshot, wanted filter.Filter) []Row {
	rows := slices.DeleteFunc(nodeRows(lockinfo.NodeFindings(s)), func(r Row) bool {
		return !matchFinding(wanted, &r, nil)
	})
	listsHot := slices.ContainsFunc(wanted.Terms, namesHot)
	crowds := make(map[rowKind]*crowd)
	for i := range s.Locks {
		l := s.Locks[i]
		for _, f := range l.Findings {
			if f.ID == evidence.FindingHot && !listsHot { // its row would come and go under a steady load
				continue
			}
			r := Row{Finding: f, toCheck: lockinfo.IsToCheck(&f, l), aboutLock: true, lock: l.ID}
			r.counted.Add(l, 1)
			if !matchFinding(wanted, &r, l) {
				continue
			}
			c := crowds[r.kind()]
			if c == nil {
				c = &crowd{first: len(rows)}
				crowds[r.kind()] = c
			}
			c.locks++
			c.counted = c.counted.Plus(r.counted)
			if c.locks <= lockinfo.FewLocks { // any further ones are only counted, since there may be very many
				rows = append(rows, r)
			}
		}
	}
	rows = crowded(rows, crowds)
	// The sort is stable, so it keeps the locks' order, worst first.
	slices.SortStableFunc(rows, func(a, b Row) int { return compare(&a, &b) })
	return rows
}

func namesHot(t filter.Term) bool {
	return t.Contains(evidence.FindingHot) || slices.ContainsFunc(t.Either, namesHot)
}

// compare puts the findings to check first, and then the worst. Those about nodes precede those about locks,
// which they often cause.
func compare(a, b *Row) int {
	return cmp.Or(
		fn.TrueFirst(a.toCheck, b.toCheck),
		a.Severity.Rank()-b.Severity.Rank(),
		fn.TrueFirst(!a.aboutLock, !b.aboutLock),
	)
}

// crowd counts the locks that have one kind of finding.
type crowd struct {
	first   int // the index of its first row
	locks   int
	counted words.Rows
}

// crowded leaves one row of those that say the same of more locks.
func crowded(rows []Row, crowds map[rowKind]*crowd) []Row {
	out := rows[:0]
	for i, r := range rows {
		c := crowds[r.kind()]
		if r.aboutLock && c.locks > lockinfo.FewLocks {
			if i != c.first {
				continue
			}
			r.locks = c.locks
			r.counted = c.counted
		}
		out = append(out, r)
	}
	return out
}

// nodeRows are findings about nodes.
func nodeRows(shared []inspect.SharedFinding) []Row {
	return fn.Map(shared, func(f inspect.SharedFinding) Row {
		f.Text = f.Sentence()
		return Row{Finding: f.Finding, toCheck: lockinfo.IsToCheck(&f.Finding, nil), Nodes: f.Nodes, Alike: f.Alike}
	})
}

// footHeight is how many lines below the list the finding under the cursor
// gets, its rule included.
func footHeight(l screen.Layout) int {
	const leastBody = 6 // with fewer lines, the list would have no row
	if l.Body() < leastBody {
		return 0
	}
	return min(7, l.Body()/2)
}

func (v *View) Resize(l screen.Layout) {
	v.SetHeight(max(1, l.Body()-l.Chrome()-1-footHeight(l)))
}

func (v *View) selectedRow() (Row, bool) { return v.Current(v.rows) }

// checkMark precedes the findings that the header counts.
const checkMark text.Safe = "!"

// checkTitle explains the mark, if a row has it.
func (v *View) checkTitle() text.Safe {
	n := slices.IndexFunc(v.rows, func(r Row) bool { return !r.toCheck })
	if n < 0 {
		n = len(v.rows)
	}
	return fn.OnlyIf(n > 0, ", "+text.Count(n)+" to check ("+checkMark+")")
}

func (v *View) columns(sc *screen.Context) []draw.Column[Row] {
	w := sc.Layout.Inner()
	return []draw.Column[Row]{
		{Title: "SEVERITY", Width: 8, Cell: func(r Row) (draw.Style, text.Safe) {
			st, severity := sc.Severity(r.Severity)
			if r.toCheck {
				return st, checkMark + " " + severity
			}
			return sc.Dim, "  " + severity
		}},
		{Title: "SUBJECT", Width: 14, Most: w * 4 / 10, Align: draw.Middle, Cell: func(r Row) (draw.Style, text.Safe) {
			return sc.Plain, r.about()
		}},
		{Title: "FINDING", From: 94, Width: 17, Cell: func(r Row) (draw.Style, text.Safe) {
			return sc.Dim, words.Prose(cmp.Or(r.ID, "-"))
		}},
		{Title: "DESCRIPTION", Align: draw.Rest, Draw: func(ln *draw.Line, r Row, _ int) {
			ln.Add(sc.Plain, sc.Truncate(r.description(), ln.Room()))
		}},
	}
}

func (v *View) Render(sc *screen.Context) []string {
	h := sc.Layout.Body()
	w := sc.Layout.Inner()
	t := screen.NewTable(sc, v.columns(sc))
	rows, cursor := v.Visible(v.rows)
	content := t.Fit(rows).Lines(rows, sc.CursorAt(cursor))
	if len(v.rows) == 0 {
		content = append(content, sc.Paragraph(w, v.nothing(sc))...)
	}
	foot := footHeight(sc.Layout)
	content = draw.Fill(content, w, h-sc.Layout.Chrome()-foot)
	content = append(content, v.foot(sc, w, foot)...)

	title := "Findings" + v.CountTitle(sc, len(v.rows)) + v.checkTitle()
	remark := v.Position("by severity")
	return sc.Framed(title, remark, content)
}

func (r *Row) about() text.Safe {
	switch {
	case r.locks > 0 && r.counted.Possible == r.locks:
		return words.PossibleLocks(r.locks)
	case r.locks > 0 && r.counted.Gone == r.locks:
		return text.Count(r.locks) + " free locks"
	case r.locks > 0:
		return r.counted.Text()
	case r.aboutLock:
		return screen.Live.Key(r.lock.Key)
	case len(r.Nodes) > 0:
		all := slices.Concat(r.Nodes, r.Alike)
		return words.Verb(len(all), "node ", "nodes ") + words.Listed(all)
	default:
		return "deployment"
	}
}

// foot is the finding under the cursor in full.
func (v *View) foot(sc *screen.Context, w, h int) []string {
	if h == 0 {
		return nil
	}
	out := []string{draw.NewLine(w).Add(sc.Frame, text.Repeat(sc.Glyph.Dash, w)).String()}
	r, ok := v.selectedRow()
	if !ok {
		return draw.Fill(out, w, h)
	}
	about := r.about()
	switch {
	case len(r.Nodes) > 0:
		about = "" // these name their nodes
	case r.locks > 0:
		about += ", including " + screen.Live.Key(r.lock.Key)
	}
	lines := sc.CutOff(sc.FindingLines(w-4, &r.Finding, about), w-4, h-1)
	return draw.Fill(append(out, draw.Indented(w, lines)...), w, h)
}

// nothing says why there is no finding.
func (v *View) nothing(sc *screen.Context) text.Safe {
	if s := cmp.Or(v.NoMatchText(sc, "finding"), sc.WhyIncomplete("Findings")); s != "" {
		return s
	}
	none := "No findings for " + words.HeldLocks(sc.Counts.Held) +
		" on " + words.Plural(len(sc.Target().Nodes), "node", "nodes")
	return words.Join("; ", none, sc.Counts.HiddenWaiters()) + "."
}

// matchFinding reports whether a finding passes; l is the lock it is about, or nil.
func matchFinding(f filter.Filter, r *Row, l *inspect.Lock) bool {
	return f.Match(func(t *filter.Term) bool {
		switch {
		case t.Field == "finding":
			return t.Contains(r.ID)
		case t.Field == "" && r.hasText(t):
			return true
		case l != nil:
			return t.MatchLock(l, &f)
		}
		return t.Field == "node" && (slices.ContainsFunc(r.Nodes, t.Equals) || slices.ContainsFunc(r.Alike, t.Equals))
	})
}

// hasText reports whether a term is in the finding's own text or in the names of its nodes.
func (r *Row) hasText(t *filter.Term) bool {
	inFinding := t.Contains(r.ID, r.Text, evidence.KindOf(r.ID).Title, string(r.Severity))
	return inFinding || t.Contains(r.Nodes...) || t.Contains(r.Alike...)
}

// locksFilter is the filter for the list of locks that leaves those of a row of findings.
func locksFilter(f filter.Filter, r *Row) string {
	terms := []string{"finding:" + r.ID}
	for _, t := range f.Terms {
		isOtherText := t.Field == "" && !t.Contains(r.lock.Key)
		inFinding := t.Contains(r.ID, r.Text, evidence.KindOf(r.ID).Title, string(r.Severity))
		aboutFinding := t.Field == "finding" || isOtherText && inFinding
		if !aboutFinding {
			terms = append(terms, t.Typed)
		}
	}
	return strings.Join(terms, " ")
}

func (v *View) Link() (screen.Link, bool) {
	r, ok := v.selectedRow()
	switch {
	case r.locks > 0:
		return screen.Link{Filter: locksFilter(v.Filter, &r)}, ok
	case r.aboutLock:
		return screen.Link{Lock: r.lock}, ok
	case len(r.Nodes) > 0:
		return screen.Link{Node: r.Nodes[0]}, ok
	}
	return screen.Link{}, false
}

// CompareRows orders the findings of two deployments.
func (v *View) CompareRows(i int, other screen.Mergeable, j int) int {
	return compare(&v.rows[i], &other.(*View).rows[j])
}

// RenderMerged draws the findings of all deployments.
func (v *View) RenderMerged(sc *screen.Context, m *screen.MergedRows) []string {
	t := screen.MergedTable(sc, m, func(v *View, i int) Row { return v.rows[i] }, v.columns)
	return m.Render(sc, "Findings", "by severity", v.Filter, t, v.foot(sc, sc.Layout.Inner(), footHeight(sc.Layout)))
}

// description is the title of a finding, so that all rows of one kind read alike. The selected
// row is shown in full below. A finding from a newer recording may have no title.
func (r *Row) description() text.Safe {
	return words.Prose(cmp.Or(evidence.KindOf(r.ID).Title, r.Text))
}
