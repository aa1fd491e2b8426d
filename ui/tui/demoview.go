package tui

import (
	"slices"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// demoView is the other side of the demo's locks: what each worker does and
// did, what the ways to lock made of it, and what is broken.
type demoView struct {
	draw.List[string]
	latest demo.Status
	known  bool
}

func (v *demoView) setData(s demo.Status) {
	v.latest, v.known = s, true
	ids := each(s.Workers, func(w demo.Worker) string { return w.Name })
	v.Set(ids)
}

func (v *demoView) setSize(l layout) { v.SetHeight(max(1, l.body()/3)) }

// panel is one part of the demo's screen.
type panel struct {
	title, remark text.Safe
	// want is how many lines it would fill, and least how many it is worth
	// having with, the title excluded.
	want, least int
	// rank is the order in which panels get that: the first ones surely do.
	rank int
	draw func(h int) []string
}

func (v *demoView) view(sc *scene) []string {
	h, w := sc.lay.body(), sc.lay.w
	if sc.lab == nil {
		return draw.Fill([]string{draw.NewLine(w).Add(sc.Dim, "  Asking the demo.").String()}, w, h)
	}
	out := v.summary(sc, w)
	panels := v.panels(sc, sc.lay.inner())
	room := shareLines(panels, h-len(out), sc.lay.chrome())
	for i, p := range panels {
		if room[i] == 0 {
			continue
		}
		lines := p.draw(room[i] - sc.lay.chrome())
		if i == 0 {
			p.remark = v.Position(p.remark)
		}
		out = append(out, sc.framedIn(room[i], p.title, p.remark, lines)...)
	}
	return draw.Fill(out, w, h)
}

// shareLines divides h lines among panels, each with chrome lines of its own:
// first each gets what it is worth having with, by rank, then what it wants,
// and the last gets what is left. A panel that gets nothing is left out.
func shareLines(panels []panel, h, chrome int) []int {
	room := make([]int, len(panels))
	order := make([]int, len(panels))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int { return panels[i].rank - panels[j].rank })
	last := -1
	for _, i := range order {
		if need := min(panels[i].least, panels[i].want) + chrome; need <= h {
			room[i], last = need, max(last, i)
			h -= need
		}
	}
	for i, p := range panels {
		if room[i] > 0 {
			more := max(0, min(h, p.want+chrome-room[i]))
			room[i] += more
			h -= more
		}
	}
	if last >= 0 {
		room[last] += h
	}
	return room
}

// panels are the parts of the screen, the workers first.
func (v *demoView) panels(sc *scene, w int) []panel {
	s := sc.lab
	signs := sc.Glyph.Hold + " inside  " + sc.Glyph.Stopped + " stopped  ! past its lease  2 two at once"
	if w < 100 {
		signs = sc.Glyph.Stopped + " stopped  ! past lease  2 two inside"
	}
	table := v.tallies(s)
	faults := v.faultLines(sc, w)
	told := 0
	if sc.lay.boxed {
		told = 1
	}
	rows := 1
	if sc.lay.h >= 22 {
		rows = 3
	}
	out := []panel{{
		title: "Workers " + words.Number(len(s.Workers)), remark: signs, want: 1 + len(s.Workers) + told, least: 4,
		draw: func(h int) []string { return v.workers(sc, w, h, told) },
	}}
	if len(table) > 0 {
		out = append(out, panel{
			title: "Ways to lock", remark: "m another way  s another scenario", want: 1 + len(table), least: 1 + min(rows, len(table)), rank: 1,
			draw: func(h int) []string { return v.modesTable(sc, table, w, h) },
		})
	}
	out = append(out, panel{
		title: "Faults", remark: "F breaks and mends", want: len(faults) + min(3, len(s.Events)) + 1, least: len(faults),
		draw: func(h int) []string { return append(faults, v.doneLines(sc, w, h-len(faults))...) },
	})
	return out
}

// summary is what is played, and what the checker has seen.
func (v *demoView) summary(sc *scene, w int) []string {
	s := sc.lab
	left := draw.NewLine(w).Add(sc.Plain, " ").Add(sc.Strong, words.Prose(s.Scenario.Name))
	if s.Mode != "" {
		left.Add(sc.Plain, " by ").Add(sc.Strong, words.Prose(string(s.Mode)))
	}
	right := draw.NewLine(w)
	v.checker(sc, right, w >= 80)
	right.Add(sc.Plain, " ")
	for _, more := range []text.Safe{"  ttl " + text.Duration(s.TTL), "  " + words.Prose(string(s.Kind)) + " nodes"} {
		if left.Used+text.Width(more)+2+right.Used <= w {
			left.Add(sc.Dim, more)
		}
	}
	out := []string{draw.Ends(w, left, right)}
	if !sc.lay.boxed {
		return out
	}
	does := draw.NewLine(w).Add(sc.Plain, " ").Add(sc.Dim, words.Prose(s.Scenario.Does))
	return append(out, draw.Ends(w, does, draw.NewLine(w).Add(sc.Dim, "running "+words.Coarse(sc.now, s.Started)+" ")))
}

// checker says what the checker and the store's audit make of the present mode.
func (v *demoView) checker(sc *scene, l *draw.Line, long bool) {
	s := sc.lab
	i := slices.IndexFunc(s.Table, func(t demo.ModeTally) bool { return t.Scenario == s.Scenario.Name && t.Mode == s.Mode })
	if i < 0 {
		l.Add(sc.Dim, "checker: changing over")
		return
	}
	t := &s.Table[i]
	info, _ := t.Mode.Info()
	inside, store, by := text.Safe("one inside at a time"), text.Safe("store "), text.Safe("wrong by ")
	if long {
		l.Add(sc.Dim, "checker: ")
	} else {
		inside, store, by = "one inside", "", "wrong "
	}
	switch {
	case len(t.Broken) > 0:
		l.Add(sc.Alarm, " PROMISE BROKEN ")
		return
	case t.DoubleEntries > 0 && info.Excludes:
		l.Add(sc.Weak, "two inside: "+text.Count(t.DoubleEntries))
	case info.Excludes:
		l.Add(sc.Calm, inside)
	default:
		l.Add(sc.Dim, "all may enter")
	}
	l.Add(sc.Plain, ", ")
	switch damage := wrong(t); {
	case damage > 0:
		l.Add(sc.Weak, store+by+text.Count(damage))
	case t.Store.Damaged():
		l.Add(sc.Weak, store+"wrong")
	default:
		l.Add(sc.Calm, store+"exact")
	}
}

// faultLines shows the nodes as the demo has them, and everything that is
// broken.
func (v *demoView) faultLines(sc *scene, w int) []string {
	s := sc.lab
	f := flow{sc: sc, w: w}
	if !sc.lay.boxed {
		f.indent = " "
	}
	node := func(n lab.Status, more text.Safe) {
		said := nodeWords(s, n)
		st, glyph := sc.Calm, sc.Glyph.This
		switch {
		case n.State == lab.Down:
			st, glyph = sc.Weak, sc.Glyph.Silent
		case said != labWord(lab.Up):
			st, glyph = sc.Weak, sc.Glyph.Stuck
		}
		piece := draw.NewLine(w).Add(sc.Plain, text.CleanMax(n.Name, 16)+" ").Add(st, glyph+" "+said)
		f.add(piece.Add(sc.Strong, more))
	}
	if sc.lay.h >= 22 { // where it is short, the header must do
		for _, n := range s.Nodes {
			node(n, "")
		}
	}
	if len(s.Pair) > 0 {
		f.end()
		for _, n := range s.Pair {
			if n.Name == s.Primary {
				node(n, " primary")
			} else {
				node(n, " replica")
			}
		}
	}
	f.end()
	if s.Scenario.Weather != "" {
		f.add(draw.NewLine(w).Add(sc.Dim, "weather: "+words.Prose(s.Scenario.Weather)))
		f.end()
	}
	if len(s.Faults) == 0 {
		f.add(draw.NewLine(w).Add(sc.Dim, "nothing is broken").Add(sc.Dim, hintOfFaults(s)))
	} else {
		f.add(draw.NewLine(w).Add(sc.Weak, "on now:"))
	}
	for _, a := range s.Faults {
		name := words.Prose(a.Name)
		if a.Target != "" {
			name += " " + text.CleanMax(a.Target, 40)
		}
		if a.By != 0 {
			name += " " + words.Prose(a.By.String())
		}
		piece := draw.NewLine(w).Add(sc.Strong, name)
		if a.Pending {
			f.add(piece.Add(sc.Dim, " once inside"))
		} else {
			f.add(piece.Add(sc.Dim, " for "+words.Coarse(sc.now, a.Since)))
		}
	}
	f.end()
	return f.lines
}

// hintOfFaults suggests what to look at first.
func hintOfFaults(s *demo.Status) text.Safe {
	switch len(s.Nodes) {
	case 1:
		return "; F k 1 kills the only node: nobody can take a lock"
	case 2:
		return "; F k 1 kills a node: neither can decide alone"
	default:
		return "; F k 1 kills a node, F g 0 stops a holder past its lease"
	}
}

// flow puts pieces beside one another, and below where there is no room.
type flow struct {
	sc     *scene
	w      int
	indent text.Safe
	line   *draw.Line
	lines  []string
}

func (f *flow) add(piece *draw.Line) {
	const gap = 3
	if f.line != nil && f.line.Used+gap+piece.Used > f.w {
		f.end()
	}
	if f.line == nil {
		f.line = draw.NewLine(f.w).Add(f.sc.Plain, f.indent)
		// One that is too long alone is cut.
		room := f.w - f.line.Used
		f.line.Raw(text.PadStyled(piece.Piece(), min(room, piece.Used)), min(room, piece.Used))
		return
	}
	f.line.Add(f.sc.Plain, draw.Blanks(gap)).Raw(piece.Piece(), piece.Used)
}

func (f *flow) end() {
	if f.line != nil {
		f.lines = append(f.lines, f.line.String())
		f.line = nil
	}
}

// doneLines is what was done lately, newest first.
func (v *demoView) doneLines(sc *scene, w, h int) []string {
	var out []string
	for _, e := range slices.Backward(sc.lab.Events) {
		if len(out) >= h {
			break
		}
		ln := draw.NewLine(w)
		if !sc.lay.boxed {
			ln.Add(sc.Plain, " ")
		}
		ln.Add(sc.Dim, words.Clock(e.At, false)+"  ")
		out = append(out, ln.Add(sc.Plain, sc.Truncate(words.Prose(e.Text), ln.Room())).String())
	}
	return out
}
