package tui

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
)

func formatInt(n int64) string { return strconv.FormatInt(n, 10) }

// nodesView is the table of nodes, what their number means for the quorum, and
// what about them can lose locks.
type nodesView struct {
	list[string]
	room  int         // lines inside the pane
	agree []agreement // parallel to list.ids
}

// agreement is how a node's answers compare with the verdicts.
type agreement struct {
	agree, differ int
	missing       int // locks that are held and that it does not have
}

func (v *nodesView) gather(s *inspect.Snapshot, _ time.Time) gathering {
	ids := make([]string, len(s.Target.Nodes))
	for i, n := range s.Target.Nodes {
		ids[i] = n.Name
	}
	v.list.set(ids)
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

func (v *nodesView) setSize(l layout) {
	v.room = l.body() - l.chrome()
	v.share()
}

// share gives the table its lines. The rest of the pane needs some as well, so
// with many nodes the table scrolls; a few are shown in full before what is
// found about them is, since one that is down may be the last of them.
func (v *nodesView) share() {
	v.list.setHeight(max(1, v.room-8, min(len(v.list.ids), v.room-6)))
}

func (v *nodesView) selected(s *inspect.Snapshot) (inspect.NodeStatus, bool) {
	name, ok := v.list.selected()
	if !ok || v.list.cur >= len(s.Target.Nodes) {
		return inspect.NodeStatus{}, false
	}
	n := s.Target.Nodes[v.list.cur]
	return n, n.Name == name
}

func (v *nodesView) view(sc *scene) []string {
	h, w := sc.lay.body()-sc.lay.chrome(), sc.lay.inner()
	t := target(sc)
	out := v.table(sc, w)
	p := &page{sc: sc, w: w - 4}
	st := sc.strong
	if quorumLost(t) {
		st = sc.alarm
	}
	p.text(st, quorumText(t))
	// Those that do not answer are what people come for. A small screen has room
	// for one: that under the cursor, or else the first.
	told, few := 0, fewNodes
	if h < 16 {
		few = 1
		if v.list.cur < len(t.Nodes) && nodeSentence(sc, &t.Nodes[v.list.cur]) != "" {
			few = 0
		}
	}
	for i := range t.Nodes {
		if s := nodeSentence(sc, &t.Nodes[i]); s != "" && (i == v.list.cur || told < few) {
			p.text(sc.plain, s)
			told++
		}
	}
	if n, ok := v.selected(sc.snap); ok {
		if s := nodeFacts(&n); s != "" {
			p.text(sc.dim, s)
		}
		if len(n.Denied) > 0 {
			p.text(sc.plain, text.CleanMax(n.Name, 40)+" does not permit us "+names(n.Denied)+", so what these tell is not shown")
		}
	}
	cost := probeCost(sc, w-4)
	gap := 1
	if h-len(out)-gap-len(p.lines) < 3 {
		gap = 0 // words are worth more than air
	}
	room := h - len(out) - gap - len(p.lines)
	if room-1-len(cost) < 4 {
		cost = nil // what is wrong comes first
	}
	room -= len(cost) + min(1, len(cost))
	if found := v.findings(sc, w-4, room-gap); len(found) > 0 {
		if gap > 0 {
			p.gap()
		}
		p.add(found...)
	}
	p.block(cost)
	if gap > 0 {
		out = append(out, newLine(w).String())
	}
	out = append(out, indented(w, p.lines)...)
	title := "Nodes " + itoa(t.Up()) + "/" + itoa(len(t.Nodes)) + " up"
	return sc.framed(title, v.list.position("each node has its own deadline and its own retry"), out)
}

// findings says what is found about the nodes in at most h lines, worst first,
// and of the same weight what is about the one under the cursor; if there is no
// room for all of it, what is about the others in a line each.
func (v *nodesView) findings(sc *scene, w, h int) []string {
	if h < 1 {
		return nil
	}
	name, _ := v.list.selected()
	var mine, others []findingRow
	isMine := func(r *findingRow) bool { return slices.Contains(r.nodes, name) || slices.Contains(r.alike, name) }
	for _, r := range aboutNodes(sc.snap.Findings) {
		if isMine(&r) {
			mine = append(mine, r)
		} else {
			others = append(others, r)
		}
	}
	var out []string
	all := slices.Concat(mine, others)
	slices.SortStableFunc(all, func(a, b findingRow) int { return a.Severity.Rank() - b.Severity.Rank() })
	for _, r := range all {
		out = append(out, sc.finding(w, &r.Finding, "")...)
	}
	if len(out) <= h {
		return out
	}
	out = nil
	left := len(all)
	// Each finding that is still to come gets a line, or one for all.
	for _, r := range all {
		left--
		reserve := min(1, left)
		full := sc.finding(w, &r.Finding, "")
		switch {
		case (isMine(&r) || left == 0) && len(out)+len(full)+reserve <= h:
			out = append(out, full...)
		case len(out)+1+reserve <= h:
			st, word := sc.severity(r.Severity)
			out = append(out, newLine(w).add(st, word).to(labelWidth).add(sc.plain, sc.g.fit.Truncate(cleanText(r.Text), max(0, w-labelWidth))).String())
		case len(out) == 0:
			return []string{newLine(w).add(sc.weak, plural(len(all), "finding", "findings")).add(sc.plain, ": 6 lists them").String()}
		default:
			return append(out, newLine(w).to(labelWidth).add(sc.dim, "and "+plural(left+1, "more finding", "more findings")).String())
		}
	}
	return out
}

// nodeColumn is one column of the table of nodes.
type nodeColumn struct {
	title text.Safe
	width int
	right bool
	cell  func(i int, n *inspect.NodeStatus) (style, text.Safe)
}

// columns chooses what of the nodes is shown in a width; the last one gets what
// the others leave.
func (v *nodesView) columns(sc *scene, w int) []nodeColumn {
	t := target(sc)
	nodeW, addrW := 4, 8
	for i := range t.Nodes {
		nodeW = max(nodeW, min(14, text.Width(text.CleanMax(t.Nodes[i].Name, 40))))
		addrW = max(addrW, min(26, text.Width(text.CleanMax(t.Nodes[i].Addr, 80))))
	}
	silent := func(n *inspect.NodeStatus) bool {
		return n.State == inspect.NodeDown || n.State == inspect.NodePending
	}
	count := func(title text.Safe, width int, st style, f func(i int) int) nodeColumn {
		return nodeColumn{title, width, true, func(i int, n *inspect.NodeStatus) (style, text.Safe) {
			switch {
			case silent(n) || i >= len(v.agree):
				return sc.dim, "?"
			case f(i) == 0:
				return sc.dim, "0"
			default:
				return st, text.Count(f(i))
			}
		}}
	}
	cols := []nodeColumn{
		{"NODE", nodeW, false, func(_ int, n *inspect.NodeStatus) (style, text.Safe) { return sc.plain, text.CleanMax(n.Name, 40) }},
		{"ADDRESS", addrW, false, func(_ int, n *inspect.NodeStatus) (style, text.Safe) { return sc.plain, text.CleanMax(n.Addr, 80) }},
		{"STATE", 9, false, func(_ int, n *inspect.NodeStatus) (style, text.Safe) {
			glyph, st := sc.nodeGlyph(n.State)
			return st, glyph + " " + nodeWord(n.State)
		}},
		{"SINCE", 6, true, func(_ int, n *inspect.NodeStatus) (style, text.Safe) { return sc.dim, coarse(sc.now, n.Since) }},
		{"RTT", 6, true, func(_ int, n *inspect.NodeStatus) (style, text.Safe) {
			if silent(n) {
				return sc.dim, "-"
			}
			return sc.plain, rtt(n.RTT)
		}},
		{"CLOCK", 7, true, func(_ int, n *inspect.NodeStatus) (style, text.Safe) {
			if silent(n) {
				return sc.dim, "?"
			}
			return sc.about(n, "clock-offset", "clock-jump"), offset(n.ClockOffset)
		}},
		{"LOCKS", 6, true, func(_ int, n *inspect.NodeStatus) (style, text.Safe) {
			if silent(n) || !n.Locks.Known {
				return sc.dim, "?"
			}
			return sc.plain, text.Count(n.Locks.Value)
		}},
	}
	if w < 94 {
		if w < 70 {
			cols[1].width = min(addrW, max(8, w-47-nodeW))
		}
		return cols
	}
	if len(t.Nodes) > 1 && t.Topology != inspect.Cluster {
		cols = append(cols,
			count("AGREE", 6, sc.plain, func(i int) int { return v.agree[i].agree }),
			count("DIFFER", 6, sc.weak, func(i int) int { return v.agree[i].differ }),
			count("MISSING", 7, sc.weak, func(i int) int { return v.agree[i].missing }))
	}
	cols = append(cols, nodeColumn{"ROLE", 7, false, func(_ int, n *inspect.NodeStatus) (style, text.Safe) {
		return sc.about(n, "replica-voter", "same-server", "cluster-shard"), orUnknown(n.Role)
	}})
	if w >= 120 || len(t.Nodes) == 1 || t.Topology == inspect.Cluster {
		cols = append(cols, nodeColumn{"REPLICAS", 8, true, func(_ int, n *inspect.NodeStatus) (style, text.Safe) {
			if !n.Replicas.Known {
				return sc.dim, "?"
			}
			return sc.about(n, "no-replicas"), itoa(n.Replicas.Value)
		}}, nodeColumn{"LAG", 6, true, func(_ int, n *inspect.NodeStatus) (style, text.Safe) {
			if !n.ReplicaLag.Known || n.Replicas.Value == 0 {
				return sc.dim, "-"
			}
			return sc.plain, text.Duration(n.ReplicaLag.Value)
		}})
	}
	cols = append(cols, nodeColumn{"VERSION", 8, false, func(_ int, n *inspect.NodeStatus) (style, text.Safe) {
		return sc.about(n, "old-version"), orUnknown(n.Version)
	}}, nodeColumn{"EVICTION", 0, false, func(_ int, n *inspect.NodeStatus) (style, text.Safe) {
		return sc.about(n, "eviction", "out-of-memory"), orUnknown(n.Eviction)
	}})
	used := 2
	for i, c := range cols {
		if used+cmp.Or(c.width, 8) > w {
			return cols[:i] // half a column tells nothing
		}
		used += c.width + 1
	}
	return cols
}

// about is the look of what one of these findings about the node is about.
func (sc *scene) about(n *inspect.NodeStatus, ids ...string) style {
	for i := range sc.snap.Findings {
		if f := &sc.snap.Findings[i]; slices.Contains(ids, f.ID) && slices.Contains(f.Nodes, n.Name) {
			return sc.weak
		}
	}
	return sc.plain
}

func (v *nodesView) table(sc *scene, w int) []string {
	t := target(sc)
	cols := v.columns(sc, w)
	head := newLine(w).add(sc.plain, "  ")
	for _, c := range cols {
		switch {
		case c.width == 0:
			head.add(sc.dim, c.title)
		case c.right:
			head.add(sc.dim, text.FitRight(c.title, c.width)).add(sc.plain, " ")
		default:
			head.add(sc.dim, text.Fit(c.title, c.width)).add(sc.plain, " ")
		}
	}
	out := []string{head.String()}
	from, to := v.list.window()
	for i := from; i < to && i < len(t.Nodes); i++ {
		ln := sc.row(w, i == v.list.cur)
		for _, c := range cols {
			st, s := c.cell(i, &t.Nodes[i])
			switch {
			case c.width == 0:
				s = sc.g.fit.Truncate(s, max(0, w-ln.used))
			case c.right:
				s = sc.g.fit.FitRight(s, c.width)
			case c.title == "ADDRESS":
				s = sc.g.fit.FitMiddle(s, c.width)
			default:
				s = sc.g.fit.Fit(s, c.width)
			}
			ln.add(st, s).add(sc.plain, " ")
		}
		out = append(out, ln.String())
	}
	return out
}

func orUnknown(s string) text.Safe {
	if s == "" {
		return "?"
	}
	return cleanText(s)
}

// nodeSentence says what is wrong with a node: of one that does not answer, why
// and when it is asked again. It is "" for one that answers.
func nodeSentence(sc *scene, n *inspect.NodeStatus) text.Safe {
	name := text.CleanMax(n.Name, 40)
	switch n.State {
	case inspect.NodeDown:
		s := name + " has not answered for " + coarse(sc.now, n.Since)
		if n.Error != "" {
			s += ": " + cleanText(n.Error)
		}
		if sc.replay != nil {
			return s
		}
		try := tryText(sc, n)
		if try != tryingNow {
			try = join("; ", try, "r tries now")
		}
		return join("; ", s, try)
	case inspect.NodeDenied:
		return name + " is there and refuses us: " + cleanText(strings.TrimRight(n.Error, ". ")) + "; " + refusalAdvice
	case inspect.NodePending:
		return name + " has not been asked yet"
	}
	if n.Error != "" {
		return name + " answers: " + cleanText(n.Error)
	}
	return ""
}

const tryingNow text.Safe = "trying now"

// tryText is when a silent node is asked again, which over a recording it is
// not.
func tryText(sc *scene, n *inspect.NodeStatus) text.Safe {
	switch d := n.NextTry.Sub(sc.now); {
	case n.NextTry.IsZero(), sc.replay != nil:
		return ""
	case d >= time.Second:
		return "next try in " + itoa(int(d/time.Second)) + "s"
	default:
		return tryingNow
	}
}

// nodeFacts says how many replicas a node has, "" if it has none.
func nodeFacts(n *inspect.NodeStatus) text.Safe {
	if !n.Replicas.Known || n.Replicas.Value < 1 {
		return ""
	}
	s := plural(n.Replicas.Value, "replica follows ", "replicas follow ") + text.CleanMax(n.Name, 40)
	if n.ReplicaLag.Known {
		s += ", " + verb(n.Replicas.Value, "", "the last of them ") + text.Duration(n.ReplicaLag.Value) + " behind"
	}
	return s
}

// probeCost says what looking costs each node, in two lines.
func probeCost(sc *scene, w int) []string {
	commands, took := newLine(w), newLine(w)
	const label = 26
	commands.add(sc.dim, text.Fit("LOOKING  commands a look", label))
	took.add(sc.dim, text.Fit("         time on the wire", label))
	some := false
	for _, n := range target(sc).Nodes {
		const cell = 10
		if commands.used+cell > w {
			break
		}
		some = some || n.Commands > 0
		name := sc.g.fit.Truncate(text.CleanMax(n.Name, 24), 4)
		c, d := text.Safe("-"), text.Safe("-")
		if n.Commands > 0 {
			c, d = text.Count(n.Commands), text.Latency(n.LookTime)
		}
		commands.add(sc.dim, text.FitRight(name, 4)+" ").add(sc.plain, text.Fit(c, cell-5))
		took.add(sc.plain, text.FitRight(d, cell-1)+" ")
	}
	if !some {
		return nil
	}
	return []string{commands.String(), took.String()}
}
