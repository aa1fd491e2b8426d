package demoview

import (
	"slices"
	"time"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// chartLabelWidth is the column in which the lanes begin, less the indent. It is that of HOLDER in the table above.
const chartLabelWidth = 23

// chartPanel has a lane for each lock. For the lock under the cursor, or the only one, it has a
// lane for each holder instead, with the waits and the refused attempts.
func (m *demoStatus) chartPanel(sc *screen.Context, locks []lockRow, cursor int) panel {
	options := lanes.Options{
		Width:      sc.Layout.Inner() - 2,
		ASCII:      sc.ASCII,
		LabelWidth: chartLabelWidth,
		Span:       m.chartSpan(),
	}
	last := " (last " + words.Number(int(options.Span/time.Second)) + "s)"
	n := len(locks)
	// roomy adds the axis, the nodes, two lines of legend and two second rows, or on a tall screen one for each lock.
	secondRows := 2
	if sc.Layout.Height >= 44 {
		secondRows = max(2, n)
	}
	p := panel{rank: 2, least: n, roomy: n + 4 + secondRows}
	if cursor < 0 && n > 1 {
		picture := lanes.Overview(m.charts(locks), options)
		p.title = "Critical sections" + last
		p.want = len(picture.Rows)
		if sc.Layout.Boxed {
			// A line is kept free, so that a second row moves nothing below.
			p.want = max(p.want, n+2)
		}
		p.draw = func(h int) ([]string, text.Safe) {
			return m.chartLines(sc, p.title, picture, overviewRows(picture.Rows, h, h >= 2*n+4), h)
		}
		return p
	}

	lock := locks[max(0, cursor):][:1]
	chart := m.charts(lock)[0]
	p.title = sc.TruncateMiddle(chart.Name, chartLabelWidth) + last
	p.least = max(n, 3)
	p.want = max(n, 6)
	p.roomy = max(p.roomy, 12)
	axisLines := 0
	if sc.Layout.Boxed {
		p.want = max(n, 8)
		axisLines = 1
	}
	p.draw = func(h int) ([]string, text.Safe) {
		// Holders share a lane until the rows below the lanes fit, and among boxes the axis too.
		var picture lanes.Picture
		for options.MaxLanes = h; options.MaxLanes > 0; options.MaxLanes-- {
			picture = chart.Draw(options)
			if len(picture.Rows)+axisLines <= h {
				break
			}
		}
		return m.chartLines(sc, p.title, picture, fn.Map(picture.Rows, func(r lanes.Row) lanes.Line {
			return r.Line
		}), h)
	}
	return p
}

// overviewRows fits rows into h lines. Each lock keeps its first row. Of the second rows those stay that
// reach furthest, and then that of the nodes. spaced leaves a line for each second row, so that no row moves.
func overviewRows(rows []lanes.Row, h int, spaced bool) (out []lanes.Line) {
	var optional []int
	for i, r := range rows {
		if r.Continues || r.Lock < 0 {
			optional = append(optional, i)
		}
	}
	slices.SortStableFunc(optional, func(a, b int) int {
		if rows[a].Continues != rows[b].Continues {
			return fn.TrueFirst(rows[b].Continues, rows[a].Continues)
		}
		return text.Width(rows[a].Line.Text()) - text.Width(rows[b].Line.Text())
	})
	dropped := optional[:min(len(optional), max(0, len(rows)-h))]
	for i, r := range rows {
		if slices.Contains(dropped, i) {
			continue
		}
		out = append(out, r.Line)
		hasSecond := i+1 < len(rows) && rows[i+1].Continues
		isFirstOfLock := !r.Continues && r.Lock >= 0
		if spaced && isFirstOfLock && !hasSecond {
			out = append(out, nil)
		}
	}
	return out
}

// chartLines puts the axis above the rows and the legend below them, as far as h lines go.
// If the legend does not fit there, its start is the remark beside the title.
func (m *demoStatus) chartLines(
	sc *screen.Context, title text.Safe, picture lanes.Picture, rows []lanes.Line, h int,
) (out []string, remark text.Safe) {
	w := sc.Layout.Inner()
	if len(rows) < h {
		rows = slices.Insert(rows, 0, picture.Axis)
	}
	legend := picture.Legend(w - 2)
	beside := picture.Legend(sc.Layout.Width - text.Width(title) - 10)
	switch {
	case !m.modeInfo.Locks() && m.Mode != demo.Pessimistic: // the legend would say that a lock was acquired
	case len(rows)+len(legend) <= h:
		rows = slices.Concat(rows, make([]lanes.Line, h-len(rows)-len(legend)), legend)
	case len(beside) > 0:
		remark = beside[0].Text()
	}
	for _, l := range rows[:min(h, len(rows))] {
		out = append(out, sc.LaneLine(draw.NewLine(w).To(2), l).String())
	}
	return out, remark
}
