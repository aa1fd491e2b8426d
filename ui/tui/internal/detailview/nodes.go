package detailview

import (
	"cmp"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// boxWidth is the width that the node boxes need to show how their tokens differ.
func boxWidth(sc *screen.Context, l *inspect.Lock) int {
	const least, most = 12, 14
	need := least
	for i := range l.Copies {
		what, _ := sc.Voice().ShortCopy(l, &l.Copies[i], sc.Now)
		need = max(need, text.Width(what)+2+4)
	}
	return min(need, most)
}

// quorumStrip is one box per node, and beside them the count, where it fits.
func quorumStrip(sc *screen.Context, l *inspect.Lock, w, boxW, gap int, boxed bool) []string {
	n := len(l.Copies)
	rows := 4
	if boxed {
		rows = 6
	}
	lines := make([]*draw.Line, rows)
	for i := range lines {
		lines[i] = draw.NewLine(w)
	}
	for i := range l.Copies {
		c := &l.Copies[i]
		x := i * (boxW + gap)
		st, glyph := sc.AnswerGlyph(c.Answer)
		what, when := sc.Voice().ShortCopy(l, c, sc.Now)
		if c.Answer == inspect.AnswerUnreachable {
			what = "DOWN"
			if !c.SampledAt.IsZero() && when == "-" {
				when = words.Coarse(sc.Now, c.SampledAt) + " ago"
			}
		}
		left, hasBar := c.Expiry.Remaining(sc.Now)
		hasBar = hasBar && l.FullTTL > 0 && lockinfo.HasKey(*c)
		bar := func(ln *draw.Line, w int) {
			if hasBar {
				sc.AddBar(ln, sc.Gauge, min(1, float64(left)/float64(l.FullTTL)), w)
				return
			}
			ln.Add(sc.Plain, draw.Blanks(w))
		}
		name := sc.Truncate(text.CleanMax(c.Node, 40), boxW-2)
		if !boxed {
			lines[0].To(x).Add(sc.Dim, name)
			lines[1].To(x).Add(st, sc.Truncate(glyph+" "+what, boxW))
			lines[2].To(x).Add(sc.Plain, sc.Truncate(when, boxW))
			bar(lines[3].To(x), boxW-3)
			continue
		}
		in := boxW - 4
		lines[0].To(x+2).Add(sc.Dim, name)
		lines[1].To(x).Add(sc.Frame, sc.Glyph.TopLeft+text.Repeat(sc.Glyph.Dash, boxW-2)+sc.Glyph.TopRight)
		for j, cell := range []struct {
			st draw.Style
			s  text.Safe
		}{{st, glyph + " " + what}, {sc.Plain, when}} {
			lines[2+j].To(x).Add(sc.Frame, sc.Glyph.Vert+" ").Add(cell.st, sc.Fit(cell.s, in)).Add(sc.Frame, " "+sc.Glyph.Vert)
		}
		lines[4].To(x).Add(sc.Frame, sc.Glyph.Vert+" ")
		bar(lines[4], in)
		lines[4].Add(sc.Frame, " "+sc.Glyph.Vert)
		lines[5].To(x).Add(sc.Frame, sc.Glyph.BottomLeft+text.Repeat(sc.Glyph.Dash, boxW-2)+sc.Glyph.BottomRight)
	}
	x := n*(boxW+gap) + 2
	if w-x >= 20 {
		who := make(map[text.Safe][]string)
		sides := map[inspect.Answer]text.Safe{inspect.AnswerHeld: "agree", inspect.AnswerOther: "differ", inspect.AnswerFree: "free"}
		for _, c := range l.Copies {
			side := cmp.Or(sides[c.Answer], "unknown")
			who[side] = append(who[side], c.Node)
		}
		for i, side := range []text.Safe{"agree", "differ", "free", "unknown"} {
			ln, nodes := lines[rows-4+i].To(x), who[side]
			if len(nodes) == 0 {
				ln.Add(sc.Dim, text.Fit(side, 8)+"0")
				continue
			}
			ln.Add(sc.Plain, text.Fit(side, 8)).Add(sc.Strong, words.Number(len(nodes)))
			ln.Add(sc.Dim, sc.Truncate("  "+words.Names(nodes), ln.Room()))
		}
		if boxed {
			lines[0].To(x).Add(sc.Strong, "quorum "+words.Number(l.Votes.Need)+" of "+words.Number(l.Votes.Of))
		}
	}
	return fn.Map(lines, (*draw.Line).String)
}

// copiesTable is one row per node.
func copiesTable(sc *screen.Context, l *inspect.Lock, w int) []string {
	addr := make(map[string]string)
	for _, n := range sc.Target().Nodes {
		addr[n.Name] = n.Addr
	}
	const wide = 100
	t := draw.Table[inspect.Copy]{Kit: &sc.Kit, Width: w, Columns: []draw.Column[inspect.Copy]{
		{Title: "NODE", Width: 5, Most: 12, Pad: 1, Cell: func(c inspect.Copy) (draw.Style, text.Safe) { return sc.Plain, text.CleanMax(c.Node, 40) }},
		{Title: "ADDRESS", Width: fn.If(w >= wide, 26, 20), Pad: 1, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			return sc.Dim, text.CleanMax(addr[c.Node], 80)
		}},
		{Title: "REPLY", Width: 8, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			st, _ := sc.AnswerGlyph(c.Answer)
			answer, _, _ := sc.Voice().Copy(l, &c, sc.Now)
			return st, answer
		}},
		{Title: fn.If[text.Safe](l.Sure(), "TOKEN", "VALUE"), Hide: len(l.Copies) == 1 && len(l.Owners) == 1, Before: 1,
			Width: fn.If(w >= wide, 14, 10), Pad: 1, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
				_, token, _ := sc.Voice().Copy(l, &c, sc.Now)
				return sc.Plain, cmp.Or(token, "-")
			}},
		{Title: "TTL", Width: 6, Align: draw.Right, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			_, _, ttl := sc.Voice().Copy(l, &c, sc.Now)
			return sc.Plain, ttl
		}},
		{Title: "LATENCY", From: wide, Width: 9, Align: draw.Right, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			return sc.Dim, fn.If(c.RTT > 0 && c.Answer != inspect.AnswerUnreachable, text.Latency(c.RTT), "-")
		}},
		{Title: "SAMPLED", From: wide, Width: 10, Align: draw.Right, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			return sc.Dim, sc.Truncate(fn.If(c.SampledAt.IsZero(), "never", words.Ago(sc.Now, c.SampledAt)), 8)
		}},
		{Title: "LAST CHANGE", Before: 2, Align: draw.Rest, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			// One node does not tell whether the lock was given back or lost.
			what := fn.If(c.Change == inspect.Released, "gone", words.LiveEventName(c.Change))
			return sc.Plain, fn.OnlyIf(what != "", words.Clock(c.ChangedAt, false)+" "+what)
		}},
	}}
	lines := []string{t.Fit(l.Copies).Head().String()}
	for _, c := range l.Copies {
		row, failure := t.Row(draw.NewLine(w), c), words.Prose(c.Error)
		if after := fn.OnlyIf(failure != "" && c.Change != "", "  ") + failure; text.Width(after) <= row.Room() {
			lines = append(lines, row.Add(sc.Plain, after).String())
			continue
		}
		lines = append(append(lines, row.String()), draw.Hanging(draw.NewLine(w), t.Columns[0].Width+1, sc.Plain, failure)...)
	}
	return lines
}
