package tui

import (
	"slices"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/ui/text"
)

// demoView is the other side of the demo's locks: what each worker does and
// did, what the ways to lock made of it, and what is broken.
type demoView struct {
	list[string]
	latest demo.Status
	known  bool
}

func (v *demoView) setData(s demo.Status) {
	v.latest, v.known = s, true
	ids := make([]string, len(s.Workers))
	for i, w := range s.Workers {
		ids[i] = w.Name
	}
	v.list.set(ids)
}

func (v *demoView) setSize(l layout) { v.list.setHeight(max(1, l.body()/3)) }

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
		return fill([]string{newLine(w).add(sc.dim, "  Asking the demo.").String()}, w, h)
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
			p.remark = v.list.position(p.remark)
		}
		out = append(out, sc.framedIn(room[i], p.title, p.remark, lines)...)
	}
	return fill(out, w, h)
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
	g := sc.g.lanes()
	signs := g.held + " inside  " + g.stopped + " stopped  ! past its lease  2 two at once"
	if w < 100 {
		signs = g.stopped + " stopped  ! past lease  2 two inside"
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
		title: "Workers " + itoa(len(s.Workers)), remark: signs, want: 1 + len(s.Workers) + told, least: 4,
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
	left := newLine(w).add(sc.plain, " ").add(sc.strong, cleanText(s.Scenario.Name))
	if s.Mode != "" {
		left.add(sc.plain, " by ").add(sc.strong, cleanText(string(s.Mode)))
	}
	right := newLine(w)
	v.checker(sc, right, w >= 80)
	right.add(sc.plain, " ")
	for _, more := range []text.Safe{"  ttl " + text.Duration(s.TTL), "  " + cleanText(string(s.Kind)) + " nodes"} {
		if left.used+text.Width(more)+2+right.used <= w {
			left.add(sc.dim, more)
		}
	}
	out := []string{ends(w, left, right)}
	if !sc.lay.boxed {
		return out
	}
	does := newLine(w).add(sc.plain, " ").add(sc.dim, cleanText(s.Scenario.Does))
	return append(out, ends(w, does, newLine(w).add(sc.dim, "running "+coarse(sc.now, s.Started)+" ")))
}

// checker says what the checker and the store's audit make of the present mode.
func (v *demoView) checker(sc *scene, l *line, long bool) {
	s := sc.lab
	i := slices.IndexFunc(s.Table, func(t demo.ModeTally) bool { return t.Scenario == s.Scenario.Name && t.Mode == s.Mode })
	if i < 0 {
		l.add(sc.dim, "checker: changing over")
		return
	}
	t := &s.Table[i]
	info, _ := t.Mode.Info()
	inside, store, by := text.Safe("one inside at a time"), text.Safe("store "), text.Safe("wrong by ")
	if long {
		l.add(sc.dim, "checker: ")
	} else {
		inside, store, by = "one inside", "", "wrong "
	}
	switch {
	case len(t.Broken) > 0:
		l.add(sc.alarm, " PROMISE BROKEN ")
		return
	case t.DoubleEntries > 0 && info.Excludes:
		l.add(sc.weak, "two inside: "+text.Count(t.DoubleEntries))
	case info.Excludes:
		l.add(sc.calm, inside)
	default:
		l.add(sc.dim, "all may enter")
	}
	l.add(sc.plain, ", ")
	switch damage := wrong(t); {
	case damage > 0:
		l.add(sc.weak, store+by+text.Count(damage))
	case t.Store.Damaged():
		l.add(sc.weak, store+"wrong")
	default:
		l.add(sc.calm, store+"exact")
	}
}

// workers is one row per worker: what it does, and where it was lately. told
// lines at the end say more of the one under the cursor.
func (v *demoView) workers(sc *scene, w, h, told int) []string {
	s := sc.lab
	v.list.setHeight(h - 1 - told)
	nameW, lockW := 6, 4
	for i := range s.Workers {
		nameW = max(nameW, min(20, text.Width(text.CleanMax(s.Workers[i].Name, 60))))
	}
	letters := lettersOf(s.Locks)
	// A row's lock, but what it is called may change at every look: the width
	// is that of the longest of all.
	for _, name := range s.Locks {
		lockW = max(lockW, min(w/4, text.Width(cleanKey(name))))
	}
	wide := w >= 94
	win, span := v.span(sc)
	head := newLine(w).add(sc.dim, "  "+text.Fit("WORKER", nameW)+" "+text.Fit("DOES", 9)+"   "+text.Fit("LOCK", lockW)+" ")
	if wide {
		head.add(sc.dim, text.FitRight("FENCE", 7)+" ")
	}
	if w >= 72 {
		head.add(sc.dim, text.FitRight("FOR", 6)+"  ")
	}
	win.cells = max(0, w-head.used)
	inside := "WHO WAS INSIDE, " + spanText(span)
	if text.Width(inside) > w-head.used-4 {
		inside = "INSIDE, " + spanText(span)
	}
	head.add(sc.dim, sc.g.fit.Truncate(inside, max(0, w-head.used-4)))
	out := []string{head.to(max(head.used, w-3)).add(sc.dim, "now").String()}
	lanes := v.lanes(sc, letters)
	from, to := v.list.window()
	for i := from; i < to && i < len(s.Workers); i++ {
		k := &s.Workers[i]
		ln := newLine(w)
		if i == v.list.cur {
			ln.over = &sc.cursor
			ln.add(sc.plain, sc.g.cursor+" ")
		} else {
			ln.add(sc.plain, "  ")
		}
		glyph, st := sc.workerGlyph(k.State)
		ln.add(sc.plain, sc.g.fit.Fit(text.CleanMax(k.Name, 60), nameW)+" ")
		ln.add(st, sc.g.fit.Fit(glyph+" "+cleanText(string(k.State)), 9)).add(sc.plain, " ")
		letter, res := text.Safe(" "), text.Safe("-")
		if k.Resource != "" {
			letter, res = letterOf(letters, k.Resource), cleanKey(k.Resource)
		}
		ln.add(sc.strong, letter).add(sc.plain, " "+sc.g.fit.FitMiddle(res, lockW)+" ")
		if wide {
			fence := text.Safe("-")
			if k.Fence > 0 {
				fence = text.Clean(formatInt(k.Fence))
			}
			ln.add(sc.plain, sc.g.fit.FitRight(fence, 7)+" ")
		}
		if w >= 72 {
			ln.add(sc.dim, text.FitRight(age(sc.now, k.Since), 6)+"  ")
		}
		ln.over = nil
		if l := lanes[k.Name]; l != nil {
			l.draw(ln, win)
		}
		out = append(out, ln.String())
	}
	if told > 0 {
		ln := newLine(w)
		if v.list.cur < len(s.Workers) {
			k := &s.Workers[v.list.cur]
			note := cleanText(k.Note)
			if note == "" {
				note = stateText(k.State)
			}
			ln.add(sc.dim, "  "+text.CleanMax(k.Name, 60)+": "+sc.g.fit.Truncate(note, w))
		}
		out = append(fill(out, w, h-told), ln.String())
	}
	return out
}

// stateText says what a worker's state means.
func stateText(s demo.WorkerState) text.Safe {
	switch s {
	case demo.Idle:
		return "thinks before it wants a lock again"
	case demo.Waiting:
		return "has asked for the lock and waits for its turn"
	case demo.Working:
		return "is inside: it has read, works, and will write"
	case demo.Lost:
		return "lost its lock while it was inside"
	case demo.Stopped:
		return "stands still inside"
	case demo.Crashed:
		return "died inside; a new process comes in its place"
	default:
		return ""
	}
}

func (k *kit) workerGlyph(s demo.WorkerState) (text.Safe, style) {
	switch s {
	case demo.Working:
		return k.g.this, k.calm
	case demo.Waiting:
		return k.g.leftover, k.plain
	case demo.Lost:
		return k.g.silent, k.weak
	case demo.Stopped:
		return k.g.stuck, k.weak
	case demo.Crashed:
		return k.g.split, k.weak
	default:
		return k.g.free, k.dim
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
		words := nodeWords(s, n)
		st, glyph := sc.calm, sc.g.this
		switch {
		case n.State == lab.Down:
			st, glyph = sc.weak, sc.g.silent
		case words != labWord(lab.Up):
			st, glyph = sc.weak, sc.g.stuck
		}
		piece := newLine(w).add(sc.plain, text.CleanMax(n.Name, 16)+" ").add(st, glyph+" "+words)
		f.add(piece.add(sc.strong, more))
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
		f.add(newLine(w).add(sc.dim, "weather: "+cleanText(s.Scenario.Weather)))
		f.end()
	}
	if len(s.Faults) == 0 {
		f.add(newLine(w).add(sc.dim, "nothing is broken").add(sc.dim, hintOfFaults(s)))
	} else {
		f.add(newLine(w).add(sc.weak, "on now:"))
	}
	for _, a := range s.Faults {
		name := cleanText(a.Name)
		if a.Target != "" {
			name += " " + text.CleanMax(a.Target, 40)
		}
		if a.By != 0 {
			name += " " + cleanText(a.By.String())
		}
		piece := newLine(w).add(sc.strong, name)
		if a.Pending {
			f.add(piece.add(sc.dim, " once inside"))
		} else {
			f.add(piece.add(sc.dim, " for "+coarse(sc.now, a.Since)))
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
	line   *line
	lines  []string
}

func (f *flow) add(piece *line) {
	const gap = 3
	if f.line != nil && f.line.used+gap+piece.used > f.w {
		f.end()
	}
	if f.line == nil {
		f.line = newLine(f.w).add(f.sc.plain, f.indent)
		// One that is too long alone is cut.
		room := f.w - f.line.used
		f.line.raw(text.PadStyled(piece.piece(), min(room, piece.used)), min(room, piece.used))
		return
	}
	f.line.add(f.sc.plain, blanks(gap)).raw(piece.piece(), piece.used)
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
		ln := newLine(w)
		if !sc.lay.boxed {
			ln.add(sc.plain, " ")
		}
		ln.add(sc.dim, clock(e.At, false)+"  ")
		out = append(out, ln.add(sc.plain, sc.g.fit.Truncate(cleanText(e.Text), max(0, w-ln.used))).String())
	}
	return out
}

// insideSpans are how far back the visits may be shown.
var insideSpans = []time.Duration{20 * time.Second, 5 * time.Second, time.Second}

// fullVisits is about how many visits the demo remembers. Where there are so
// many, they do not go back for the whole span.
const fullVisits = 1900

// span is the time that the lanes show: what the demo remembers of it.
func (v *demoView) span(sc *scene) (window, time.Duration) {
	span := insideSpans[0]
	if s := sc.lab; len(s.Inside) >= fullVisits {
		for _, shorter := range insideSpans[1:] {
			if s.Inside[0].To.After(sc.now.Add(-span)) {
				span = shorter
			}
		}
	}
	return window{from: sc.now.Add(-span), to: sc.now}, span
}
