package tui

import (
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
)

// findingsView is everything that is worth attention, of locks and nodes, worst
// first, and below it the one under the cursor in full with what to do.
type findingsView struct {
	list[findingID]
	rows []findingRow // parallel to list.ids
}

// findingID is what a finding is, over snapshots: the remark and its subject. What
// several nodes have in common goes by the first of them.
type findingID struct {
	id   string
	lock inspect.ID
	node string // all its nodes, joined
	// weight is set for what many locks have in common.
	weight inspect.Severity
}

// findingRow is a finding with what it is about.
type findingRow struct {
	inspect.Finding
	// aboutLock says that it is about a lock, which lock then names.
	aboutLock bool
	lock      inspect.ID
	// locks is how many have the same, if these share the row; lock is then the
	// first of them.
	locks int
	// nodes are those it is about, raw; none if it is about a lock or the
	// deployment as a whole. node is the first of them.
	nodes []string
	node  string
	// alike are further nodes of which the same is said, if nodes is one.
	alike []string
}

func (r findingRow) id() findingID {
	if r.locks > 0 {
		return findingID{id: r.ID, weight: r.Severity}
	}
	return findingID{id: r.ID, lock: r.lock, node: strings.Join(r.nodes, "\x00")}
}

func (v *findingsView) gather(s *inspect.Snapshot, _ time.Time) gathering {
	return func() func() {
		rows := gatherFindings(s)
		ids := make([]findingID, len(rows))
		for i, r := range rows {
			ids[i] = r.id()
		}
		return func() {
			v.rows = rows
			v.list.set(ids)
		}
	}
}

// gatherFindings are all findings, worst first; of one severity those about the
// nodes stand first, since they are behind many of those about locks.
func gatherFindings(s *inspect.Snapshot) []findingRow {
	rows := aboutNodes(s.Findings)
	for i := range s.Locks {
		l := s.Locks[i]
		for _, f := range l.Findings {
			rows = append(rows, findingRow{Finding: f, aboutLock: true, lock: l.ID})
		}
	}
	// The locks are sorted by trouble already, which this leaves as it is.
	slices.SortStableFunc(rows, func(a, b findingRow) int { return a.Severity.Rank() - b.Severity.Rank() })
	return crowded(rows)
}

// fewLocks is how many locks may each have a row for the same finding. One cause,
// such as a node that is down, would otherwise hide all others.
const fewLocks = 5

// crowded leaves one row of those that say the same of more locks.
func crowded(rows []findingRow) []findingRow {
	type kind struct {
		id       string
		severity inspect.Severity
	}
	locks := make(map[kind]int)
	for i := range rows {
		if rows[i].aboutLock {
			locks[kind{rows[i].ID, rows[i].Severity}]++
		}
	}
	out := rows[:0]
	for _, r := range rows {
		if n := locks[kind{r.ID, r.Severity}]; r.aboutLock && n > fewLocks {
			r.locks = n
			locks[kind{r.ID, r.Severity}] = 0
		} else if r.aboutLock && n == 0 {
			continue
		}
		out = append(out, r)
	}
	clear(rows[len(out):])
	return out
}

// aboutNodes are findings about nodes. What is said of several in the same words
// is one row.
func aboutNodes(findings []inspect.NodeFinding) []findingRow {
	shared := inspect.Shared(findings)
	rows := make([]findingRow, len(shared))
	for i, f := range shared {
		rows[i] = findingRow{Finding: f.Finding, nodes: f.Nodes, alike: f.Alike}
		rows[i].Text = f.Sentence()
		if len(f.Nodes) > 0 {
			rows[i].node = f.Nodes[0]
		}
	}
	return rows
}

// findingsFoot is how many lines below the list the finding under the cursor
// gets, its rule included.
func (l layout) findingsFoot() int {
	return min(7, l.body()/2)
}

func (v *findingsView) setSize(l layout) {
	v.list.setHeight(max(1, l.body()-l.chrome()-1-l.findingsFoot()))
}

// selected is the finding under the cursor.
func (v *findingsView) selected() (findingRow, bool) {
	if v.list.cur >= len(v.rows) {
		return findingRow{}, false
	}
	return v.rows[v.list.cur], true
}

func (v *findingsView) view(sc *scene) []string {
	h, w := sc.lay.body(), sc.lay.inner()
	const severityW, idW = 8, 17
	wide := w >= 94
	from, to := v.list.window()
	aboutW := 14
	for i := from; i < to; i++ {
		aboutW = max(aboutW, min(w*4/10, text.Width(v.rows[i].about())))
	}
	head := newLine(w).add(sc.dim, "  "+text.Fit("SEVERITY", severityW+1)+text.Fit("ABOUT", aboutW)+" ")
	if wide {
		head.add(sc.dim, text.Fit("FINDING", idW)+" ")
	}
	content := []string{head.add(sc.dim, "WHAT").String()}
	for i := from; i < to; i++ {
		r := &v.rows[i]
		ln := sc.row(w, i == v.list.cur)
		st, word := sc.severity(r.Severity)
		sc.chip(ln, st, text.Fit(word, severityW))
		ln.add(sc.plain, " "+sc.g.fit.FitMiddle(r.about(), aboutW)+" ")
		if wide {
			ln.add(sc.dim, sc.g.fit.Fit(cleanText(r.ID), idW)).add(sc.plain, " ")
		}
		ln.add(sc.plain, sc.g.fit.Truncate(cleanText(r.Text), max(0, w-ln.used)))
		content = append(content, ln.String())
	}
	if len(v.rows) == 0 {
		content = append(content, sc.paragraph(w, v.nothing(sc))...)
	}
	foot := sc.lay.findingsFoot()
	content = fill(content, w, h-sc.lay.chrome()-foot)
	content = append(content, v.foot(sc, w, foot)...)

	title := "Findings " + sc.total(len(v.rows))
	remark := v.list.position("worst first")
	return sc.framed(title, remark, content)
}

// about is the subject of a finding.
func (r *findingRow) about() text.Safe {
	switch {
	case r.locks > 0:
		return text.Count(r.locks) + " locks"
	case r.aboutLock:
		return keyText(r.lock.Key)
	case len(r.nodes) > 0:
		all := slices.Concat(r.nodes, r.alike)
		return verb(len(all), "node ", "nodes ") + listed(all)
	default:
		return "the deployment"
	}
}

// foot is the finding under the cursor in full.
func (v *findingsView) foot(sc *scene, w, h int) []string {
	out := []string{newLine(w).add(sc.frame, text.Repeat(sc.g.dash, w)).String()}
	r, ok := v.selected()
	if !ok {
		return fill(out, w, h)
	}
	about := r.about()
	switch {
	case len(r.nodes) > 0:
		about = "" // these name their nodes
	case r.locks > 0:
		about += ", such as " + keyText(r.lock.Key)
	}
	return fill(append(out, indented(w, sc.cutOff(sc.finding(w-4, &r.Finding, about), w-4, h-1))...), w, h)
}

// nothing says why there is no finding.
func (v *findingsView) nothing(sc *scene) text.Safe {
	if s := sc.unseen(); s != "" {
		return s
	}
	return "Nothing is found wrong with " + plural(sc.counts.locks, "lock", "locks") + " on " + plural(len(target(sc).Nodes), "node", "nodes") + "."

}

// severity is the look and the word of a severity.
func (k *kit) severity(s inspect.Severity) (style, text.Safe) {
	switch s {
	case inspect.High:
		return k.alarm, "HIGH"
	case inspect.Medium:
		return k.weak, "MEDIUM"
	default:
		return k.dim, "NOTE"
	}
}

// finding is a finding in full: its weight and what it says, then what to do.
// about stands before its text, if it is not empty.
func (sc *scene) finding(w int, f *inspect.Finding, about text.Safe) []string {
	st, word := sc.severity(f.Severity)
	said := cleanText(f.Text)
	if about != "" {
		said = sc.g.fit.TruncateMiddle(about, max(16, w-labelWidth)) + ": " + said
	}
	out := hanging(newLine(w).add(st, word), labelWidth, sc.strong, said)
	if f.Advice == "" {
		return out
	}
	return append(out, hanging(newLine(w).add(sc.dim, "  do"), labelWidth, sc.plain, cleanText(f.Advice))...)
}
