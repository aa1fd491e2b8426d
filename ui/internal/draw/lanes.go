package draw

import (
	"time"

	"dlock/ui/internal/text"
)

// A lane is one line of a timeline: what was the case at each moment of a
// window of time, in as many cells as there are.

type stretch struct {
	from, to time.Time
	st       Style
	glyph    text.Safe // one cell
}

type mark struct {
	at     time.Time
	st     Style
	glyph  text.Safe // one cell
	weight int
}

// Lane is a label, what was the case, and what happened. Later stretches lie
// over earlier ones.
type Lane struct {
	Label     text.Safe
	stretches []stretch
	marks     []mark
}

// Stretch adds a time in which one thing was the case. The glyph is one cell wide.
func (l *Lane) Stretch(from, to time.Time, st Style, glyph text.Safe) {
	l.stretches = append(l.stretches, stretch{from, to, st, glyph})
}

// Mark adds a moment. Of two marks in one cell the heavier is shown.
func (l *Lane) Mark(at time.Time, st Style, glyph text.Safe, weight int) {
	l.marks = append(l.marks, mark{at, st, glyph, weight})
}

// Empty reports whether there is nothing to draw.
func (l *Lane) Empty() bool { return len(l.stretches)+len(l.marks) == 0 }

// Newest is the glyph of the last mark of a weight, "" if there is none.
func (l *Lane) Newest(weight int) text.Safe {
	for i := len(l.marks) - 1; i >= 0; i-- {
		if l.marks[i].weight == weight {
			return l.marks[i].glyph
		}
	}
	return ""
}

// Window is the time that a timeline shows, in a number of cells. A cell
// stands for the time from its begin, included, to the next one's.
type Window struct {
	From, To time.Time
	Cells    int
}

// cell is where a moment lies: below 0 before the window, cells or more after.
func (w Window) cell(t time.Time) int {
	span := w.To.Sub(w.From)
	if span <= 0 || w.Cells <= 0 {
		return -1
	}
	d := t.Sub(w.From)
	if d < 0 {
		return -1
	}
	if d >= span {
		if d == span {
			return w.Cells - 1
		}
		return w.Cells
	}
	return int(float64(d) / float64(span) * float64(w.Cells))
}

// Draw adds the lane's cells to a line.
func (l *Lane) Draw(ln *Line, w Window) {
	if w.Cells <= 0 {
		return
	}
	type cell struct {
		st     Style
		glyph  text.Safe
		weight int
	}
	cells := make([]cell, w.Cells)
	for i := range cells {
		cells[i] = cell{glyph: " ", weight: -1}
	}
	for _, s := range l.stretches {
		from := max(0, w.cell(s.from))
		to := min(w.Cells-1, w.cell(s.to))
		if s.to.Before(w.From) || s.from.After(w.To) {
			continue
		}
		for i := from; i <= to; i++ {
			cells[i] = cell{s.st, s.glyph, -1}
		}
	}
	for _, m := range l.marks {
		if i := w.cell(m.at); i >= 0 && i < w.Cells && m.weight > cells[i].weight {
			cells[i] = cell{m.st, m.glyph, m.weight}
		}
	}
	for _, c := range cells {
		ln.Add(c.st, c.glyph)
	}
}

// Ruler adds the scale above lanes: how long ago, at some places, with "now" at
// its right end.
func (w Window) Ruler(ln *Line, st Style) {
	if w.Cells < 10 {
		ln.Add(st, Blanks(w.Cells))
		return
	}
	start := ln.Used
	parts := max(1, min(6, w.Cells/14))
	for i := range parts {
		at := w.To.Sub(w.From) * time.Duration(parts-i) / time.Duration(parts)
		ln.To(start+w.Cells*i/parts).Add(st, "-"+SpanText(at))
	}
	ln.To(start+w.Cells-3).Add(st, "now")
}

// SpanText is [text.Rounded] in whole seconds, but keeps the minutes of a whole hour: 0s, 2s, 2m, 1h00m.
func SpanText(d time.Duration) text.Safe {
	d = d.Round(time.Second)
	switch {
	case d < time.Second:
		return text.Count(int(d/time.Second)) + "s"
	case d < time.Hour:
		return text.Rounded(d)
	}
	return text.Duration(d)
}
