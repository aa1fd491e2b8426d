// Package nodeview is the table of nodes, with the state of the quorum and the findings about
// nodes.
package nodeview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/findingview"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// View is the table of nodes, what their number means for the quorum, and
// what about them can lose locks.
type View struct {
	draw.List[string]
	screen.Filtered
	room  int         // lines inside the pane
	short bool        // see [screen.Layout.Short]
	agree []agreement // parallel to the nodes of the snapshot
}

// agreement is how a node's answers compare with the verdicts.
type agreement struct {
	agree, differ int
	missing       int // locks that are held and that it does not have
}

func (v *View) Load(s *inspect.Snapshot, _ time.Time) screen.LoadFunc {
	v.Unfiltered = len(s.Target.Nodes)
	ids := fn.Map(v.listed(s), func(n inspect.NodeStatus) string { return n.Name })
	v.Set(ids)
	v.share()
	return func() func() {
		agree := compareNodes(s)
		return func() { v.agree = agree }
	}
}

// compareNodes counts for each node the locks on which it says what the others
// say.
func compareNodes(s *inspect.Snapshot) []agreement {
	out := make([]agreement, len(s.Target.Nodes))
	if s.Target.Topology == inspect.Cluster {
		return out // a lock is on one of its nodes only
	}
	for i := range s.Locks {
		l := s.Locks[i]
		if l.State == inspect.Expired {
			continue
		}
		for j := range l.Copies {
			if j >= len(out) {
				break
			}
			switch l.Copies[j].Answer {
			case inspect.AnswerHeld:
				out[j].agree++
			case inspect.AnswerOther:
				out[j].differ++
			case inspect.AnswerFree:
				if l.State == inspect.Held {
					out[j].missing++
				}
			}
		}
	}
	return out
}

func (v *View) Resize(l screen.Layout) {
	v.room = l.Body() - l.Chrome()
	v.short = l.Short()
	v.share()
}

// share gives the table its lines. The rest of the pane needs some as well, so
// with many nodes the table scrolls; a few are shown in full before what is
// found about them is, since one that is down may be the last of them.
func (v *View) share() {
	if v.short {
		v.SetHeight(max(1, v.room-2)) // without the headings and one sentence
		return
	}
	v.SetHeight(max(1, v.room-8, min(len(v.IDs), v.room-6)))
}

// listed are the nodes that pass the filter, parallel to IDs.
func (v *View) listed(s *inspect.Snapshot) []inspect.NodeStatus {
	return filter.Keep(v.Filter, s.Target.Nodes, matchNode)
}

// SelectedNode is the node under the cursor.
func (v *View) SelectedNode(s *inspect.Snapshot) (inspect.NodeStatus, bool) {
	return draw.Current(&v.List, v.listed(s))
}

func (v *View) Render(sc *screen.Context) []string {
	h := sc.Layout.Body() - sc.Layout.Chrome()
	w := sc.Layout.Inner()
	t := sc.Target()
	out := v.table(sc, w)
	p := v.statusPage(sc, w, h)

	// HIGH findings stand first and take their room first; the sentences above are kept.
	high, lesser := v.sortedFindings(sc)
	room := h - len(out) - len(p.Lines)
	first := v.findings(sc, high, w-4, max(1, room-min(1, len(lesser))))
	room -= len(first)
	gap := 1
	if room < 3 {
		gap = 0 // the text needs the line
	}
	room -= gap
	cost := probeCost(sc, w-4)
	if room-1-len(cost) < 4 {
		cost = nil // what is wrong comes first
	}
	room -= len(cost) + min(1, len(cost))
	if found := v.findings(sc, lesser, w-4, room-gap); len(found) > 0 {
		if gap > 0 {
			p.Gap()
		}
		p.Add(found...)
	}
	p.Block(cost)
	if gap > 0 {
		out = append(out, draw.NewLine(w).String())
	}
	out = append(out, draw.Indented(w, append(first, p.Lines...))...)

	members, _, _ := words.Members(t)
	count := cmp.Or(members, words.Number(t.Up())+"/"+words.Number(len(t.Nodes))+" up")
	title := "Nodes[" + count + "]" + v.Filter.Title()
	return sc.Framed(title, v.Position(""), out)
}

// statusPage describes the quorum, the nodes that have a problem, and the selected node.
func (v *View) statusPage(sc *screen.Context, w, h int) *draw.Page {
	t := sc.Target()
	p := sc.NewPage(w - 4)
	nodes := v.listed(sc.Snap)
	if none := v.NoMatchText(sc, "node"); len(nodes) == 0 && none != "" {
		p.Text(sc.Plain, none)
	}
	st := sc.Strong
	if words.QuorumLost(t) || sc.NoNewLocks() != "" {
		st = sc.Alarm
	}
	p.Text(st, sc.Counts.Quorum(sc.Snap))
	// Unreachable nodes matter most. A small screen has room
	// for one: that under the cursor, or else the first.
	described := 0
	few := screen.FewNodes
	if h < 16 {
		few = 1
		if v.Cursor < len(nodes) && nodeSentence(sc, &nodes[v.Cursor]) != "" {
			few = 0
		}
	}
	for i := range nodes {
		if s := nodeSentence(sc, &nodes[i]); s != "" && (i == v.Cursor || described < few) {
			p.Text(sc.Plain, s)
			described++
		}
	}

	if n, ok := v.SelectedNode(sc.Snap); ok {
		if s := nodeFacts(&n); s != "" {
			p.Text(sc.Dim, s)
		}
		if len(n.Denied) > 0 && len(n.Removed) == len(n.Denied) {
			lacks := text.CleanMax(n.Name, 40) + " lacks " + words.Listed(n.Removed)
			p.Text(sc.Dim, lacks+", as is usual on managed Redis; see dlock doctor")
		} else if len(n.Denied) > 0 {
			p.Text(sc.Plain, words.Listed(n.Denied)+words.Verb(len(n.Denied), " is", " are")+
				" not available on "+text.CleanMax(n.Name, 40)+", so some details are missing")
		}
	}
	return p
}

// isAboutCursor reports whether a finding is about the node under the cursor.
func (v *View) isAboutCursor(r *findingview.Row) bool {
	name, _ := v.Selected()
	return slices.Contains(r.Nodes, name) || slices.Contains(r.Alike, name)
}

// sortedFindings are the HIGH findings about nodes and the others: worst first, and of
// the same severity what is about the node under the cursor.
func (v *View) sortedFindings(sc *screen.Context) (high, lesser []findingview.Row) {
	all := findingview.NodeRows(inspect.Shared(sc.Snap.Findings))
	slices.SortStableFunc(all, func(a, b findingview.Row) int {
		return cmp.Or(a.Severity.Rank()-b.Severity.Rank(), fn.TrueFirst(v.isAboutCursor(&a), v.isAboutCursor(&b)))
	})
	n := 0
	for n < len(all) && all[n].Severity == inspect.High {
		n++
	}
	return all[:n], all[n:]
}

// findings shows findings in at most h lines. If there is no room for all in full, the
// advice goes first, and the later ones get a line each.
func (v *View) findings(sc *screen.Context, all []findingview.Row, w, h int) []string {
	if h < 1 {
		return nil
	}
	var out []string
	for _, r := range all {
		out = append(out, sc.FindingLines(w, &r.Finding, "")...)
	}
	if len(out) <= h {
		return out
	}

	out = nil
	left := len(all)
	cut := false
	// Each finding that is still to come gets a line, or one for all.
	for _, r := range all {
		left--
		reserve := min(1, left)
		full := sc.FindingLines(w, &r.Finding, "")
		brief := sc.FindingLines(w, &inspect.Finding{Severity: r.Severity, Text: r.Text}, "")
		switch {
		case !cut && len(out)+len(full)+reserve <= h:
			out = append(out, full...)
		case !cut && len(out)+len(brief)+reserve <= h:
			out = append(out, brief...)
			cut = true
		case len(out)+1+reserve <= h, len(out) == 0 && r.Severity == inspect.High:
			cut = true
			st, word := sc.Severity(r.Severity)
			sentence := sc.Truncate(words.Prose(r.Text), max(0, w-draw.LabelWidth))
			out = append(out,
				draw.NewLine(w).Add(st, word).To(draw.LabelWidth).Add(sc.Plain, sentence).String())
		case len(out) == h:
			return out
		case len(out) == 0:
			kind := text.Safe("node ")
			if len(all) < len(findingview.NodeRows(inspect.Shared(sc.Snap.Findings))) {
				kind = "more node "
			}
			return []string{
				draw.NewLine(w).Add(sc.Weak, words.Plural(len(all), kind+"finding", kind+"findings")).Add(sc.Plain,
					"; press 4 to view all").String(),
			}
		default:
			more := "and " + words.Plural(left+1, "more finding", "more findings")
			return append(out, draw.NewLine(w).To(draw.LabelWidth).Add(sc.Dim, more).String())
		}
	}
	return out
}

// nodeRow is a node with its agreement, which follows later where there are many locks.
type nodeRow struct {
	*inspect.NodeStatus
	agreement
	replied, compared bool
}

// nodeColumns are the columns of the table of nodes, for an inner width.
func nodeColumns(sc *screen.Context, w int) []draw.Column[nodeRow] {
	t := sc.Target()
	voting := len(t.Nodes) > 1 && t.Topology != inspect.Cluster
	replicasFrom := 120
	if len(t.Nodes) == 1 || t.Topology == inspect.Cluster {
		replicasFrom = 94
	}
	nameW := draw.Widest(t.Nodes, 4, 14, func(n inspect.NodeStatus) text.Safe { return text.CleanMax(n.Name, 40) })
	count := func(title text.Safe, width int, st draw.Style, of func(nodeRow) int) draw.Column[nodeRow] {
		return draw.Column[nodeRow]{
			Title: title,
			From:  94,
			Hide:  !voting,
			Width: width,
			Align: draw.Right,
			Cell: func(n nodeRow) (draw.Style, text.Safe) {
				style := st
				if of(n) == 0 {
					style = sc.Dim
				}
				return sc.CellOr("?", n.replied && n.compared, style, text.Count(of(n)))
			},
		}
	}
	addressWidth := 26
	if w < 70 {
		addressWidth = w - 47 - nameW
	}
	return []draw.Column[nodeRow]{
		{Title: "NODE", Width: nameW, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			return sc.Plain, text.CleanMax(n.Name, 40)
		}},
		{
			Title: "ADDRESS",
			Width: 8,
			Most:  addressWidth,
			Align: draw.Middle,
			Cell: func(n nodeRow) (draw.Style, text.Safe) {
				return sc.Plain, text.CleanMax(n.Addr, 80)
			},
		},
		{Title: "STATE", Width: 9, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			glyph, st := sc.NodeGlyph(n.State)
			return st, glyph + " " + words.NodeState(n.State)
		}},
		{Title: "SINCE", Width: 6, Most: 8, Align: draw.Right, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			return sc.Dim, sc.NodeAge(n.NodeStatus)
		}},
		{Title: "LATENCY", Width: 7, Align: draw.Right, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			return sc.CellOr("-", n.replied, sc.Plain, words.RTT(n.RTT))
		}},
		{Title: "SKEW", Width: 7, Align: draw.Right, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			st := about(sc, n, evidence.FindingClockOffset, evidence.FindingClockJump)
			return sc.CellOr("?", n.replied, st, words.Offset(n.ClockOffset))
		}},
		{Title: "LOCKS", Width: 6, Align: draw.Right, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			return sc.CellOr("?", n.replied && n.Locks.Known, sc.Plain, text.Count(n.Locks.Value))
		}},
		count("AGREE", 6, sc.Plain, func(n nodeRow) int { return n.agree }),
		count("DIFFER", 6, sc.Weak, func(n nodeRow) int { return n.differ }),
		count("MISSING", 7, sc.Weak, func(n nodeRow) int { return n.missing }),
		{Title: "ROLE", From: 94, Width: 7, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			st := about(sc, n, evidence.FindingReplicaVoter, evidence.FindingSameServer, evidence.FindingClusterShard)
			return st, screen.OrUnknown(wording.Role(n.Role))
		}},
		{
			Title: "REPLICAS",
			From:  replicasFrom,
			Hide:  !t.OnRedis(),
			Width: 8,
			Align: draw.Right,
			Cell: func(n nodeRow) (draw.Style, text.Safe) {
				st := about(sc, n, evidence.FindingNoReplicas)
				return sc.CellOr("?", n.Replicas.Known, st, words.Number(n.Replicas.Value))
			},
		},
		{
			Title: "LAG",
			From:  replicasFrom,
			Hide:  !t.OnRedis(),
			Width: 6,
			Align: draw.Right,
			Cell: func(n nodeRow) (draw.Style, text.Safe) {
				known := n.ReplicaLag.Known && n.Replicas.Value != 0
				return sc.CellOr("-", known, sc.Plain, text.Duration(n.ReplicaLag.Value))
			},
		},
		{Title: "VERSION", From: 94, Width: 7, Most: 8, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			return about(sc, n, evidence.FindingOldVersion), screen.OrUnknown(n.Version)
		}},
		{
			Title: "EVICTION",
			From:  94,
			Hide:  !t.OnRedis(),
			Width: 8,
			Align: draw.Rest,
			Cell: func(n nodeRow) (draw.Style, text.Safe) {
				return about(sc, n, evidence.FindingEviction, evidence.FindingOutOfMemory), screen.OrUnknown(n.Eviction)
			},
		},
	}
}

// about is the style of what one of these findings about the node is about.
func about(sc *screen.Context, n nodeRow, ids ...string) draw.Style {
	for i := range sc.Snap.Findings {
		if f := &sc.Snap.Findings[i]; slices.Contains(ids, f.ID) && slices.Contains(f.Nodes, n.Name) {
			return sc.Weak
		}
	}
	return sc.Plain
}

func (v *View) table(sc *screen.Context, w int) []string {
	rows := fn.Map(sc.Target().Nodes, func(n inspect.NodeStatus) nodeRow {
		return nodeRow{NodeStatus: &n, replied: n.State != inspect.NodeDown && n.State != inspect.NodePending}
	})
	for i := range min(len(rows), len(v.agree)) {
		rows[i].agreement = v.agree[i]
		rows[i].compared = true
	}
	rows = filter.Keep(v.Filter, rows, func(t *filter.Term, n *nodeRow) bool { return matchNode(t, n.NodeStatus) })
	t := screen.NewTable(sc, nodeColumns(sc, w))
	t.Apart = true
	shown, cursor := draw.Visible(&v.List, rows)
	return t.Fit(rows).Lines(shown, sc.CursorAt(cursor))
}

// nodeSentence says what is wrong with a node: of one that does not answer, why
// and when it is asked again. It is "" for one that answers.
func nodeSentence(sc *screen.Context, n *inspect.NodeStatus) text.Safe {
	name := text.CleanMax(n.Name, 40)
	switch n.State {
	case inspect.NodeDown:
		s := name + " unreachable for " + sc.NodeAge(n)
		if n.Error != "" {
			s += ": " + words.Prose(n.Error)
		}
		if sc.Replay != nil {
			return s
		}
		canRetrySooner := n.NextTry.IsZero() || n.NextTry.Sub(sc.Now) >= time.Second
		return words.Join("; ", s, screen.RetryText(sc, n), fn.OnlyIf(canRetrySooner, "press r to retry now"))
	case inspect.NodeDenied:
		cause := words.Prose(strings.TrimRight(n.Error, ". "))
		return words.Join("; ", "dlock cannot read "+name+": "+cause, words.Remedy(sc.Target(), n))
	case inspect.NodePending:
		return name + " has not been queried yet"
	}
	if n.Error != "" {
		return name + " replied: " + words.Prose(n.Error)
	}
	return ""
}

// nodeFacts says how many replicas a node has, "" if it has none.
func nodeFacts(n *inspect.NodeStatus) text.Safe {
	if !n.Replicas.Known || n.Replicas.Value < 1 {
		return ""
	}
	s := words.Plural(n.Replicas.Value, "replica of ", "replicas of ") + text.CleanMax(n.Name, 40)
	if n.ReplicaLag.Known {
		lag := wording.Bound(n.ReplicaLag.Value)
		s += ", " + words.Verb(n.Replicas.Value, "", "up to ") + lag + " behind"
	}
	return s
}

// probeCost says what looking costs each node, in two lines.
func probeCost(sc *screen.Context, w int) []string {
	commands := draw.NewLine(w)
	took := draw.NewLine(w)
	const label = 21
	commands.Add(sc.Dim, text.Fit("commands per refresh", label))
	took.Add(sc.Dim, text.Fit("time per refresh", label))
	some := false
	for _, n := range sc.Target().Nodes {
		const cell = 11
		if commands.Used+cell > w {
			break
		}
		some = some || n.Commands > 0
		name := sc.Truncate(text.CleanMax(n.Name, 24), 4)
		c := text.Safe("-")
		d := text.Safe("-")
		if n.Commands > 0 {
			c = text.Count(n.Commands)
			d = text.Latency(n.LookTime)
		}
		commands.Add(sc.Dim, text.FitRight(name+": ", max(0, cell-1-text.Width(c)))).Add(sc.Plain, c+" ")
		took.Add(sc.Plain, text.FitRight(d, cell-1)+" ")
	}
	if !some {
		return nil
	}
	return []string{commands.String(), took.String()}
}

func matchNode(t *filter.Term, n *inspect.NodeStatus) bool {
	state := string(words.NodeState(n.State))
	switch t.Field {
	case "":
		return t.Contains(n.Name, n.Addr, state, n.Role, wording.Role(n.Role), n.Version, n.Eviction, n.Error)
	case "node":
		return t.Equals(n.Name)
	case "state":
		return t.Contains(state, string(n.State))
	case "is":
		return strings.HasPrefix("problem", t.Value) && (n.State != inspect.NodeUp || n.Error != "")
	}
	return false
}
