package demoview

import (
	"fmt"
	"math"
	"slices"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// timeline draws the lanes of a trace up to a step, with gap lines between those that exchange
// requests. Each step has a column that fits its labels: on a true scale, steps that are a
// millisecond apart would hide each other. The axis has the measured times.
func timeline(sc *screen.Context, t demo.Trace, current, gap int) (out []string) {
	x := 2 + draw.Widest(t.Lanes, 0, math.MaxInt, words.Prose)
	w := sc.Layout.Width
	edges := stepEdges(t, x, w-1)
	timed := true
	for i := range t.Steps {
		timed = timed && edges[i+1]-edges[i] >= len("1: 0.000s ")
	}

	steps := t.Steps[:current+1]
	for lane, name := range t.Lanes {
		ln := draw.NewLine(w).To(1).Add(actorStyle(sc, name), words.Prose(name)).To(x)
		between := draw.NewLine(w)
		for i, s := range steps {
			from := slices.Index(t.Lanes, s.From)
			to := slices.Index(t.Lanes, s.To)
			arrow := sc.Plain
			if i == current {
				arrow = sc.Key
			}
			isNew := changes(t, i, lane)
			switch {
			case lane == to && to < from:
				ln.Add(arrow, sc.Glyph.More)
			case lane == to:
				ln.Add(arrow, sc.Glyph.Less)
			case min(from, to) <= lane && lane <= max(from, to):
				ln.Add(arrow, sc.Glyph.Vert)
			case isNew:
				ln.Add(sc.Plain, " ")
			}
			between.To(edges[i]).Add(arrow, fn.OnlyIf(min(from, to) <= lane && lane < max(from, to), sc.Glyph.Vert))
			addCell(sc, ln, name, s.Cells[lane], isNew, edges[i+1])
		}
		out = append(out, ln.String())
		if lane < arrowSpan(t) {
			out = append(out, slices.Repeat([]string{between.String()}, gap)...)
		}
	}

	axis := draw.NewLine(w).Add(sc.Dim, " time "+sc.Glyph.Arrow)
	for i, s := range steps {
		at := text.Clean(fmt.Sprintf(": %.3fs", s.At.Seconds()))
		tab(axis, edges[i]).Add(sc.Strong, words.Number(i+1)).Add(sc.Dim, fn.OnlyIf(timed, at))
	}
	return append(out, axis.String())
}

// changes reports whether a step gives a lane a new label.
func changes(t demo.Trace, step, lane int) bool {
	c := t.Steps[step].Cells[lane]
	return c.Label != "" && (step == 0 || c != t.Steps[step-1].Cells[lane])
}

// stepEdges divides the cells from x to end among the steps. Each gets what its longest label
// needs; spare cells go to the narrowest, and a screen that is too small takes from the widest.
func stepEdges(t demo.Trace, x, end int) []int {
	widths := make([]int, len(t.Steps))
	spare := end - x
	for i, s := range t.Steps {
		for lane, c := range s.Cells {
			if changes(t, i, lane) {
				widths[i] = max(widths[i], text.Width(words.Prose(c.Label))+2) // with an arrow and a blank
			}
		}
		spare -= widths[i]
	}
	for ; spare > 0; spare-- {
		widths[slices.Index(widths, slices.Min(widths))]++
	}
	for ; spare < 0; spare++ {
		widths[slices.Index(widths, slices.Max(widths))]--
	}
	edges := []int{x}
	for i, w := range widths {
		edges = append(edges, edges[i]+w)
	}
	return edges
}

func timelineLegend(sc *screen.Context, t demo.Trace) text.Safe {
	sign := func(state demo.LaneState, s text.Safe) text.Safe {
		return fn.OnlyIf(slices.ContainsFunc(t.Steps, func(step demo.TraceStep) bool {
			return slices.ContainsFunc(step.Cells, func(c demo.TraceCell) bool { return c.State == state })
		}), s)
	}
	return words.Join("  ",
		sign(demo.LaneHolds, sc.Glyph.Hold+" lock held (client's view)"),
		sign(demo.LanePaused, sc.Glyph.Stopped+" paused"),
		sign(demo.LaneHarm, sc.Glyph.Several+" unsafe or wrong"))
}

// arrowSpan is the index of the lowest lane that sends or receives a request.
func arrowSpan(t demo.Trace) (lowest int) {
	for _, s := range t.Steps {
		lowest = max(lowest, slices.Index(t.Lanes, s.From), slices.Index(t.Lanes, s.To))
	}
	return lowest
}

// addCell continues a lane up to column end. The label is written where the cell is new.
func addCell(sc *screen.Context, ln *draw.Line, lane string, c demo.TraceCell, isNew bool, end int) {
	label := sc.Strong
	bar := sc.Frame
	glyph := sc.Glyph.Dot
	switch c.State {
	case demo.LaneHolds:
		actor := c.Label
		if slices.Contains(actors, lane) {
			actor = lane
		}
		bar = actorStyle(sc, actor)
		glyph = sc.Glyph.Hold
	case demo.LanePaused:
		label = sc.Weak
		bar = sc.Weak
		glyph = sc.Glyph.Stopped
	case demo.LaneDown:
		label = sc.Weak
		glyph = " "
	case demo.LaneHarm:
		label = sc.Alarm
		bar = sc.Weak
		glyph = sc.Glyph.Several
	}
	if isNew {
		ln.Add(label, sc.Truncate(words.Prose(c.Label), end-ln.Used))
		ln.To(min(ln.Used+1, end))
	}
	ln.Add(bar, text.Repeat(glyph, max(0, end-ln.Used)))
}
