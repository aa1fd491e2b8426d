package demoview

import (
	"slices"
	"time"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

var actors = []string{"alice", "bob", "carol"}

// actorStyle is the colour of a client of the tour or of a failure.
func actorStyle(sc *screen.Context, name string) draw.Style {
	st, ok := sc.Series(slices.Index(actors, name))
	if ok {
		return st
	}
	return sc.Strong
}

// tourVotes draws the nodes at a moment of a step: whom each votes for, and for how long.
// h is the height that the step has.
func tourVotes(sc *screen.Context, w int, m demo.Moment, step []demo.Moment, h int) []string {
	cell := min(24, (w-1)/max(1, len(m.Votes)))
	var rows []*draw.Line
	for i, v := range m.Votes {
		for y, part := range tourNode(sc, cell, h, v, fullTTL(step, m.Resource, v.Owner)) {
			if y == len(rows) {
				rows = append(rows, draw.NewLine(w).To(1))
			}
			rows[y].To(1+i*cell).Raw(part, text.AnsiWidth(part))
		}
	}
	out := []string{draw.NewLine(w).Add(sc.Strong, " "+sc.Truncate(words.Prose(m.Caption()), w-1)).String()}
	return append(out, fn.Map(rows, (*draw.Line).String)...)
}

// fullTTL is the longest TTL that a client's lock has had in a step.
func fullTTL(step []demo.Moment, resource, owner string) (full time.Duration) {
	for _, m := range step {
		for _, v := range m.Votes {
			if m.Resource == resource && v.Owner == owner {
				full = max(full, v.Left)
			}
		}
	}
	return full
}

// tourNode draws one node in at most w cells, as large as a screen of h lines allows.
func tourNode(sc *screen.Context, w, h int, v demo.NodeVote, full time.Duration) []string {
	st := sc.Plain
	glyph := sc.Glyph.Free
	left := text.Safe("")
	switch {
	case v.Dead:
		st = sc.Weak
		glyph = sc.Glyph.Silent
	case v.Owner != "":
		st = actorStyle(sc, v.Owner)
		glyph = sc.Glyph.This
		if v.Left < 0 {
			left = "no TTL"
		} else {
			left = "TTL " + text.Duration(v.Left)
		}
	}
	name := words.Prose(v.Node)
	word := words.Prose(v.Word())
	bar := func(ln *draw.Line, w int) string {
		if v.Owner != "" && v.Left > 0 {
			sc.AddBar(ln, st, float64(v.Left)/float64(max(full, v.Left)), w)
		}
		return ln.String()
	}
	const narrowest = len("n1 x abstains ")
	line := func() *draw.Line { return draw.NewLine(w - 5) }
	switch indent := text.Width(name) + 1; {
	case w < narrowest:
		return []string{
			draw.NewLine(w).Add(sc.Strong, name+" ").Add(st, word).String(),
			draw.NewLine(w).Add(sc.Plain, left).String(),
		}
	case h >= roomyHeight && w > narrowest:
		return sc.Pane(w-1, 8, name, "", []string{
			line().String(), line().Add(st, glyph+" "+word).String(),
			line().String(), line().Add(sc.Plain, left).String(), bar(line(), w-5),
		})
	default:
		return []string{
			draw.NewLine(w).Add(sc.Strong, name+" ").Add(st, glyph+" "+word).String(),
			draw.NewLine(w).To(indent).Add(sc.Plain, left).String(), bar(draw.NewLine(w).To(indent), min(9, w-indent)),
		}
	}
}

func tourRoles(sc *screen.Context, w int, m demo.Moment, roomy bool) []string {
	const doesAt, noteAt = 10, 33
	var out []string
	for i, r := range m.Roles {
		if roomy && i > 0 {
			out = append(out, draw.NewLine(w).String())
		}
		st := sc.Plain
		if r.Harm {
			st = sc.Alarm
		}
		ln := tab(draw.NewLine(w).Add(actorStyle(sc, r.Name), " "+words.Prose(r.Name)), doesAt)
		ln.Add(st, words.Prose(r.Does))
		tab(ln, noteAt).Add(sc.Plain, screen.Fitting(ln.Room(), words.Prose(r.Note)))
		out = append(out, ln.String())
	}
	return out
}
