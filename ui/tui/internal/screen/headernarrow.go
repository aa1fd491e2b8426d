package screen

import (
	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
)

// CountsAndNodes is both on one line, for screens with a header of two. The nodes give way to the alarms.
func (sc *Context) CountsAndNodes() (line string) {
	w := sc.Layout.Width
	most := -1
	for _, right := range sc.nodeForms() {
		left := draw.NewLine(max(0, w-right.Used-1)).Add(sc.Plain, " ")
		shown := sc.addAlarms(left)
		if shown > most {
			most = shown
			line = draw.Ends(w, left, right)
		}
	}
	return line
}

// addAlarms adds the counts, or what follows from a lost quorum. It returns how many of those facts had room.
func (sc *Context) addAlarms(l *draw.Line) (shown int) {
	if !sc.addNoQuorum(l) {
		return sc.addCounts(l)
	}
	t := sc.Target()
	short := fn.OnlyIf(t.Up() > 0 && t.Unreadable() == 0, ": no lock can be acquired")
	effect := Fitting(l.Room(), ": "+words.Outage(sc.Snap), short)
	if effect == "" {
		return 0
	}
	l.Add(sc.Plain, effect)
	return 1
}

// nodeForms are the forms of the line's right end, the longest first.
func (sc *Context) nodeForms() []*draw.Line {
	w := sc.Layout.Width
	if !sc.Loaded {
		return []*draw.Line{draw.NewLine(w)}
	}
	if sc.behindSentinel() {
		return []*draw.Line{sc.primaryForm()}
	}

	t := sc.Target()
	up, full := sc.nodesUpTexts()
	_, down, _ := words.Members(t)
	st := sc.Plain
	if t.Up() < len(t.Nodes) && !words.Pending(t) || len(down) > 0 {
		st = sc.Look
	}
	strip := draw.NewLine(w)
	for i := 0; i < len(t.Nodes) && len(t.Nodes) <= MaxStrip; i++ {
		sc.addNode(strip, &t.Nodes[i], 0)
	}
	ending := func(l *draw.Line, s text.Safe) *draw.Line { return l.Add(sc.Plain, " ").Add(st, s).Add(sc.Plain, " ") }
	return []*draw.Line{ending(strip, full), ending(draw.NewLine(w), full), ending(draw.NewLine(w), up)}
}

// nodesUpTexts count the nodes that are up. The full form has the quorum, if the nodes vote.
func (sc *Context) nodesUpTexts() (short, full text.Safe) {
	t := sc.Target()
	members, _, _ := words.Members(t)
	if members != "" {
		members = Fitting(sc.Layout.Width/2, members)
		return members, members
	}

	share := words.Number(t.Up()) + "/" + words.Number(len(t.Nodes))
	short = share + " up"
	full = share + fn.OnlyIf(sc.Layout.Width >= UsualTable, " nodes") + " up"
	if t.Unreadable() > 0 {
		short = share + " readable"
		full = short
	}
	if len(t.Nodes) > 1 && t.Topology != inspect.Cluster {
		full = short + ", quorum " + words.Number(t.Quorum)
	}
	return short, full
}

// primaryForm names the primary behind Sentinel, in the room that the alarms leave.
func (sc *Context) primaryForm() *draw.Line {
	w := sc.Layout.Width
	counts := draw.NewLine(w)
	if sc.Counts.Trouble > 0 || sc.NoNewLocks() != "" || len(words.MissingLeaders(sc.Snap)) > 0 {
		sc.addCounts(counts)
	}
	l := draw.NewLine(w)
	sc.addPrimary(l, w-max(w*2/5, counts.Used+3))
	return l.Add(sc.Plain, " ")
}
