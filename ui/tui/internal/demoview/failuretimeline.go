package demoview

import (
	"fmt"
	"slices"
	"strings"

	"dlock/demo"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// timeline draws the lanes of a trace up to a step, with gap lines between those that exchange
// requests. Each step has a column of the same width: on a true scale, steps that are a
// millisecond apart would hide each other. The axis has the measured times.
func timeline(sc *screen.Context, t demo.Trace, current, gap int) (out []string) {
	x := 2
	for _, name := range t.Lanes {
		x = max(x, text.Width(words.Prose(name))+2)
	}
	w := sc.Layout.Width
	column := max(1, (w-x-1)/len(t.Steps))
	steps := t.Steps[:current+1]
	for lane, name := range t.Lanes {
		ln := draw.NewLine(w).To(1).Add(clientStyle(sc, name, sc.Strong), words.Prose(name)).To(x)
		between := draw.NewLine(w)
		for i, s := range steps {
			from, to := slices.Index(t.Lanes, s.From), slices.Index(t.Lanes, s.To)
			arrow := fn.If(i == current, sc.Key, sc.Plain)
			isNew := s.Cells[lane].Label != "" && (i == 0 || s.Cells[lane] != steps[i-1].Cells[lane])
			switch {
			case lane == to:
				ln.Add(arrow, fn.If(to < from, sc.Glyph.More, sc.Glyph.Less))
			case min(from, to) <= lane && lane <= max(from, to):
				ln.Add(arrow, sc.Glyph.Vert)
			case isNew:
				ln.Add(sc.Plain, " ")
			}
			between.To(x+i*column).Add(arrow, fn.OnlyIf(min(from, to) <= lane && lane < max(from, to), sc.Glyph.Vert))
			addCell(sc, ln, name, s.Cells[lane], isNew, x+(i+1)*column)
		}
		out = append(out, ln.String())
		if lane < arrowSpan(t) {
			out = append(out, slices.Repeat([]string{between.String()}, gap)...)
		}
	}
	axis := draw.NewLine(w).Add(sc.Dim, " time "+sc.Glyph.Arrow)
	for i, s := range steps {
		axis.To(x+i*column).Add(sc.Strong, words.Number(i+1)).Add(sc.Dim, fn.OnlyIf(column >= 10, text.Clean(fmt.Sprintf(": %.3fs", s.At.Seconds()))))
	}
	return append(out, axis.String())
}

// arrowSpan is the index of the lowest lane that sends or receives a request.
func arrowSpan(t demo.Trace) (lowest int) {
	for _, s := range t.Steps {
		lowest = max(lowest, slices.Index(t.Lanes, s.From), slices.Index(t.Lanes, s.To))
	}
	return lowest
}

// clientStyle is the colour of the client that a text ends with, as in "client A" and "lock: A".
func clientStyle(sc *screen.Context, s string, otherwise draw.Style) draw.Style {
	if st, ok := sc.Series(slices.IndexFunc([]string{" A", " B", " C"}, func(name string) bool { return strings.HasSuffix(s, name) })); ok {
		return st
	}
	return otherwise
}

// addCell continues a lane up to column end. The label is written where the cell is new.
func addCell(sc *screen.Context, ln *draw.Line, lane string, c demo.TraceCell, isNew bool, end int) {
	label, bar, glyph := sc.Strong, sc.Frame, sc.Glyph.Dot
	switch c.State {
	case demo.LaneHolds:
		bar, glyph = clientStyle(sc, lane, clientStyle(sc, c.Label, sc.Plain)), sc.Glyph.Hold
	case demo.LanePaused:
		label, bar, glyph = sc.Weak, sc.Weak, sc.Glyph.Stopped
	case demo.LaneDown:
		label, glyph = sc.Weak, " "
	case demo.LaneHarm:
		label, bar, glyph = sc.Alarm, sc.Weak, sc.Glyph.Hold
	}
	if isNew {
		ln.Add(label, sc.Truncate(words.Prose(c.Label), end-ln.Used))
		ln.To(min(ln.Used+1, end))
	}
	ln.Add(bar, text.Repeat(glyph, max(0, end-ln.Used)))
}
