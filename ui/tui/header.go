package tui

import (
	"time"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// header draws the lines above every view: what is looked at and how old it
// is, how many locks are in which trouble, and which nodes answer.
func (sc *scene) header() []string {
	lines := []string{sc.headline()}
	switch sc.lay.header {
	case 2:
		lines = append(lines, sc.countsAndNodes())
	case 3:
		lines = append(lines, sc.countsLine(), sc.nodesLine())
	}
	return lines
}

func (sc *scene) headline() string {
	w := sc.lay.w
	right := draw.NewLine(w)
	sc.liveness(right)
	right.Add(sc.Plain, " ")

	left := draw.NewLine(w)
	left.Add(sc.Brand, " dlock ").Add(sc.Plain, " ")
	tags := draw.NewLine(w)
	if sc.env != "" {
		tags.Add(sc.Plain, " ").Add(sc.Tag(sc.envColor), " "+words.Prose(sc.env)+" ")
	}
	if n := sc.marks.len(); n > 0 {
		tags.Add(sc.Plain, " ").Add(sc.Notice, " "+text.Count(n)+" MARKED ")
	}
	if sc.lab != nil && len(sc.lab.Faults) > 0 {
		tags.Add(sc.Plain, " ").Add(sc.Warn, " "+words.Plural(len(sc.lab.Faults), "FAULT", "FAULTS")+" ")
	}
	if sc.readOnly != "" && sc.replay == nil {
		tags.Add(sc.Plain, " ").Add(sc.Notice, " READ-ONLY ")
	}
	if words.QuorumLost(target(sc)) && sc.lay.header == 1 {
		tags.Add(sc.Plain, " ").Add(sc.Alarm, noQuorumTag(target(sc)))
	}
	title := words.Prose(sc.title)
	left.Add(sc.Strong, sc.Truncate(title, max(8, w-left.Used-tags.Used-right.Used-2)))
	left.Raw(tags.Piece(), tags.Used)
	return draw.Ends(w, left, right)
}

func target(sc *scene) inspect.Target {
	if !sc.loaded {
		return inspect.Target{}
	}
	return sc.snap.Target
}

func noQuorumTag(t inspect.Target) text.Safe {
	if len(t.Nodes) == 1 && t.Nodes[0].State == inspect.NodeDenied {
		return " REFUSED "
	}
	if len(t.Nodes) == 1 {
		return " NO ANSWER "
	}
	return " NO QUORUM "
}

// liveness says whether what is shown is now, was now, or stands still.
func (sc *scene) liveness(l *draw.Line) {
	switch {
	case !sc.loaded && sc.broken != "":
		l.Add(sc.Warn, " NO DATA ")
		return
	case !sc.loaded:
		l.Add(sc.Strong, "WAITING").Add(sc.Dim, " for the first answer")
		return
	case sc.replay != nil:
		sc.replayed(l)
		return
	case sc.paused:
		l.Add(sc.Warn, " PAUSED ").Add(sc.Plain, " "+words.Coarse(sc.wall, sc.pausedAt))
		if sc.waiting > 0 {
			l.Add(sc.Plain, ", "+words.Plural(sc.waiting, "change", "changes")+" waiting")
		}
		return
	}
	switch {
	case !answered(sc.snap):
		l.Add(sc.Warn, " NO ANSWER ").Add(sc.Plain, " for "+words.Coarse(sc.now, sc.since))
	case sc.broken != "":
		l.Add(sc.Warn, " STOPPED ").Add(sc.Plain, " data "+words.Coarse(sc.now, dataAt(sc.snap))+" old")
		return
	case sc.stale():
		l.Add(sc.Warn, " STALE ").Add(sc.Plain, " data "+words.Coarse(sc.now, dataAt(sc.snap))+" old")
	default:
		l.Add(sc.Strong, "LIVE")
		l.Add(sc.Dim, " "+words.Coarse(sc.now, dataAt(sc.snap))+" old")
		// What is on screen is asked about each time; the rest takes turns
		// where there is much of it.
		if oldest := sc.snap.Scan.Oldest; !oldest.IsZero() && sc.lay.w >= 100 {
			l.Add(sc.Dim, ", off screen up to "+words.Coarse(sc.now, oldest))
		}
	}
	if sc.snap.Interval > 0 && sc.lay.w >= 80 {
		l.Add(sc.Dim, "  every "+words.Interval(sc.snap.Interval))
	}
}

// replayed says what moment of a recording is shown, and whether it moves.
func (sc *scene) replayed(l *draw.Line) {
	p := sc.replay
	l.Add(sc.Notice, " REPLAY ").Add(sc.Strong, " "+momentText(sc.now))
	switch {
	case p.Following:
		l.Add(sc.Plain, "  follows the end, "+words.Coarse(sc.today, p.To)+" old")
	case p.Playing:
		l.Add(sc.Plain, "  "+speedText(p.Speed))
	case p.From.Equal(p.To):
		l.Add(sc.Plain, "  the only look")
	case !p.Moment.Before(p.To):
		l.Add(sc.Plain, "  end")
	case !p.Moment.After(p.From) && !p.Began.IsZero():
		l.Add(sc.Plain, "  start, older gone")
	case !p.Moment.After(p.From):
		l.Add(sc.Plain, "  start")
	default:
		l.Add(sc.Plain, "  stands still")
	}
	// Where lines cannot be read, or nothing was looked at for a while, what was
	// seen before stays. While it plays the picture comes after the moment.
	late := staleAfter(sc.snap.Interval)
	if p.Playing {
		late += time.Duration(p.Speed * float64(time.Second))
	}
	if sc.now.Sub(sc.snap.At) > late {
		l.Add(sc.Plain, "  ").Add(sc.Warn, " STALE ").Add(sc.Plain, " data "+words.Coarse(sc.now, sc.snap.At)+" old")
		return
	}
	switch {
	case sc.lay.w >= 120:
		l.Add(sc.Dim, "  of "+momentText(p.From)+" to "+momentText(p.To)+text.Clean(p.To.Format(" MST")))
	case sc.lay.w >= 80 && !p.Following && p.From.Before(p.To):
		l.Add(sc.Dim, "  "+text.Duration(sc.now.Sub(p.From))+" of "+text.Duration(p.To.Sub(p.From)))
	}
}

// momentText is a moment of a recording, which may be of any day.
func momentText(t time.Time) text.Safe { return text.Clean(t.Format("Jan _2 15:04:05")) }

// addCounts adds the numbers of locks, worst first. Where the line is short
// the healthy end is left out, never the bad one.
func (sc *scene) addCounts(l *draw.Line) {
	if !sc.loaded {
		if sc.broken != "" {
			l.Add(sc.Weak, sc.broken)
		} else {
			l.Add(sc.Dim, "reading")
		}
		return
	}
	if sc.noneKnown() {
		l.Add(sc.Strong, "locks not known")
		return
	}
	l.Add(sc.Strong, words.Plural(sc.counts.locks, "lock", "locks"))
	for i, n := range sc.counts.by {
		if n == 0 || words.Conditions[i].State == inspect.Expired {
			continue
		}
		st, _ := sc.badge(words.Conditions[i].Word)
		gap, word := text.Safe("  "), text.Count(n)+" "+words.Conditions[i].Word
		if st == sc.Alarm || st == sc.Warn { // a chip
			gap, word = " ", " "+word+" "
		}
		if l.Used+text.Width(gap+word) > l.Width {
			return
		}
		l.Add(sc.Plain, gap).Add(st, word)
	}
	if gone := "  " + text.Count(sc.counts.gone) + " just gone"; sc.counts.gone > 0 && l.Used+text.Width(gone) < l.Width {
		l.Add(sc.Dim, gone)
	}
}

func (sc *scene) countsLine() string {
	left := draw.NewLine(sc.lay.w).Add(sc.Plain, " ")
	sc.addCounts(left)
	// What is at the right end gives way to the counts.
	for detail := 2; detail > 0; detail-- {
		right := draw.NewLine(sc.lay.w)
		if sc.loaded && sc.counts.waiting > 0 {
			right.Add(sc.Plain, words.Plural(sc.counts.waiting, "waiter", "waiters")+"  ")
		}
		if sc.loaded && !sc.noneKnown() {
			sc.addScan(right, detail == 2)
		}
		if left.Used+2+right.Used <= sc.lay.w {
			return draw.Ends(sc.lay.w, left, right)
		}
	}
	return left.String()
}

func (sc *scene) addScan(l *draw.Line, long bool) {
	p := sc.snap.Scan
	missing := sc.unlisted()
	switch {
	case !long && p.Passes > 0 && !p.Cut && !missing:
	case !long:
		l.Add(sc.Weak, "incomplete ")
	case p.Passes == 0 && (!missing || words.Pending(target(sc))):
		l.Add(sc.Strong, "first scan: "+text.Count(p.Keys)+" keys so far ")
	case p.Cut:
		l.Add(sc.Weak, "scan cut short at "+text.Count(p.Keys)+" keys ")
	case missing:
		l.Add(sc.Weak, "incomplete: locks may exist that are not listed ")
	case !sc.snap.Complete && len(sc.silentNodes()) > 0:
		l.Add(sc.Dim, "leftovers on "+words.Listed(sc.silentNodes())+" are not seen ")
	case words.AllKeys(p):
		l.Add(sc.Dim, "looked at all names ")
	case len(sc.snap.Target.Nodes) > 1 && sc.snap.Target.Topology != inspect.Cluster:
		// Each node has other keys, so there is no one number of them.
		l.Add(sc.Dim, "looked for "+words.Names(p.Match)+" ")
	default:
		l.Add(sc.Dim, words.Plural(p.Keys, "key matches ", "keys match ")+words.Names(p.Match)+" ")
	}
}

// unlisted reports whether locks may be held that no node tells of: whoever
// holds one is known to a quorum, so a few silent nodes hide nothing but
// leftovers. A cluster's nodes do not stand in for one another.
func (sc *scene) unlisted() bool {
	t := sc.snap.Target
	if t.Topology == inspect.Cluster {
		return !sc.snap.Complete
	}
	return t.Up() < t.Quorum
}

// nodeTrouble is the worst that is known of the nodes, if it is of high severity.
func (sc *scene) nodeTrouble() text.Safe {
	found := sc.snap.Findings
	if !sc.loaded || len(found) == 0 || found[0].Severity != inspect.High {
		return ""
	}
	return "see 6: " + words.Prose(found[0].Text)
}

// noneKnown reports whether there may be locks and none is known.
func (sc *scene) noneKnown() bool { return sc.counts.locks == 0 && sc.unlisted() }

// silentNodes are the nodes whose locks are not known.
func (sc *scene) silentNodes() []string {
	var out []string
	for _, n := range sc.snap.Target.Nodes {
		if n.State != inspect.NodeUp && n.State != inspect.NodeReplica {
			out = append(out, n.Name)
		}
	}
	return out
}

// nodesLine names each node with its round trip, or how long it has been
// silent; with less detail the more there are.
func (sc *scene) nodesLine() string {
	l := draw.NewLine(sc.lay.w).Add(sc.Plain, " ")
	if !sc.loaded {
		return l.String()
	}
	t := sc.snap.Target
	sc.addQuorum(l, false)
	for detail := 2; detail >= 0; detail-- {
		try := draw.NewLine(sc.lay.w - l.Used)
		need := 0
		for i := range t.Nodes {
			need += sc.addNode(try, &t.Nodes[i], detail)
		}
		if need <= sc.lay.w-l.Used {
			return l.Raw(try.Piece(), try.Used).String()
		}
	}
	return l.String()
}

// addQuorum adds how many nodes answer and how many are needed.
func (sc *scene) addQuorum(l *draw.Line, short bool) {
	t := sc.snap.Target
	if words.QuorumLost(t) && answered(sc.snap) { // else the line above says so
		l.Add(sc.Alarm, noQuorumTag(t)).Add(sc.Plain, " ")
	}
	up := words.Number(t.Up()) + "/" + words.Number(len(t.Nodes))
	if short {
		l.Add(sc.Strong, up)
		return
	}
	l.Add(sc.Plain, "nodes ").Add(sc.Strong, up+" up")
	if len(t.Nodes) > 1 && t.Topology != inspect.Cluster {
		l.Add(sc.Plain, ", quorum "+words.Number(t.Quorum))
	}
}

// addNode adds one node and returns how wide it is, whether or not it fitted.
func (sc *scene) addNode(l *draw.Line, n *inspect.NodeStatus, detail int) int {
	glyph, st := sc.nodeGlyph(n.State)
	pieces := draw.NewLine(80)
	switch detail {
	case 0:
		pieces.Add(st, glyph)
	default:
		pieces.Add(sc.Plain, "   "+text.CleanMax(n.Name, 24)+" ").Add(st, glyph)
	}
	if detail == 2 {
		switch n.State {
		case inspect.NodeUp:
			pieces.Add(sc.Dim, " "+words.RTT(n.RTT))
		case inspect.NodePending:
			pieces.Add(sc.Dim, " asking")
		default:
			pieces.Add(st, " "+words.NodeState(n.State)).Add(sc.Plain, " "+words.Coarse(sc.now, n.Since))
		}
	}
	l.Raw(pieces.Piece(), pieces.Used)
	return pieces.Used
}

// countsAndNodes is both on one line, for screens with a header of two.
func (sc *scene) countsAndNodes() string {
	right := draw.NewLine(sc.lay.w)
	if sc.loaded {
		nodes := sc.snap.Target.Nodes
		if len(nodes) <= maxStrip {
			for i := range nodes {
				sc.addNode(right, &nodes[i], 0)
			}
			right.Add(sc.Plain, " ")
		}
		sc.addQuorum(right, true)
		right.Add(sc.Plain, " up ")
	}
	left := draw.NewLine(max(0, sc.lay.w-right.Used-1))
	left.Add(sc.Plain, " ")
	sc.addCounts(left)
	return draw.Ends(sc.lay.w, left, right)
}
