package lanes

import (
	"cmp"
	"slices"
	"time"

	"dlock/ui/internal/text"
)

// Strip returns the holds of all holders in one line of exactly o.Width, between the two ends of its time
// axis. It has no legend, and leaves out waits and outages of a minority. It is nil if o.Width is too small.
func (c Chart) Strip(o Options) Line {
	const axisWidth = len("-1m30s ") + len(" now")
	const minCells = 10
	if o.Width < axisWidth+minCells {
		return nil
	}
	span := c.span(o, o.Width-axisWidth)
	left := "-" + text.Rounded(span) + " "
	right := text.Safe(" now")
	w := newWindow(c.Now, span, o.Width-len(left)-len(right))
	r := c.stripRow(w, (*row).captionHold)
	return slices.Concat(Line{{Text: left, Tone: Dim}}, r.line(0, o.ASCII), Line{{Text: right, Tone: Dim}})
}

// stripRow has the holds of all holders, with the work after their ends and the times with two holders.
func (c *Chart) stripRow(w window, caption func(*row, *Hold)) *row {
	holds := c.visibleHolds(w)
	r := c.lockRow(w, holds)
	for _, h := range holds {
		r.paintWork(h)
	}
	r.paintOverlaps(c.overlaps())
	for _, h := range holds {
		caption(r, h)
	}
	r.caption(0, len(r.cells)-1, []symbol{twoHolders}, "two holders")
	r.caption(0, len(r.cells)-1, []symbol{noQuorum}, "no quorum")
	c.captionUndecided(r)
	return r
}

// lockRow has the holds of all holders.
func (c *Chart) lockRow(w window, holds []*Hold) *row {
	r := newRow(w, c.Name)
	r.paintUnobserved(c.Observed)
	r.paintHolds(holds)
	c.paintBusy(r)
	c.paintUnseenStarts(r, holds)
	for _, p := range c.NoQuorum {
		r.fill(p, cellOf(noQuorum))
	}
	return r
}

// Overview draws several locks on one time axis, with a lane for each and Hold.Tag in the holds. A client that
// goes on after its lock has ended, or after the next has entered, continues on a second row. The last row has
// the outages. Those and the time axis are taken from the first chart.
func Overview(charts []Chart, o Options) Picture {
	if len(charts) == 0 {
		return Picture{}
	}
	labelWidth := min(cmp.Or(o.LabelWidth, maxLabelWidth), o.Width/2)
	first := &charts[0]
	w := newWindow(first.Now, first.span(o, o.Width-labelWidth), o.Width-labelWidth)

	var rows []*row
	for i := range charts {
		for _, r := range charts[i].overviewRows(w) {
			r.lock = i
			rows = append(rows, r)
		}
	}
	if nodes := first.nodeRow(w); !nodes.empty() {
		rows = append(rows, nodes)
	}
	return first.picture(w, rows, labelWidth, o)
}

// splitAtNext divides each hold where the next one begins, if that is before its end.
func splitAtNext(holds []*Hold, now time.Time) (heads, tails []*Hold) {
	for i, h := range holds {
		if i+1 == len(holds) || !holds[i+1].From.Before(h.end(now)) {
			heads = append(heads, h)
			continue
		}
		head := *h
		tail := *h
		head.To = holds[i+1].From
		head.Ending = continued
		tail.From = head.To
		tail.StartUnseen = true
		heads = append(heads, &head)
		tails = append(tails, &tail)
	}
	return heads, tails
}

func (c *Chart) overviewRows(w window) []*row {
	holds := c.visibleHolds(w)
	heads, tails := splitAtNext(holds, c.Now)
	main := c.lockRow(w, heads)
	second := newRow(w, "  lock ended")
	second.continues = true
	second.labelTone = Warning
	second.paintHolds(tails)

	main.paintOverviewWaits(c.Waits)
	for _, h := range holds {
		second.paintWork(h)
	}

	for _, h := range heads {
		main.tag(h, h.Period)
	}
	for _, h := range tails {
		second.tag(h, h.Period)
	}
	for _, h := range holds {
		if h.workedOn() {
			second.tag(h, Period{h.To, h.WorkedUntil})
		}
	}

	switch {
	case second.empty():
		return []*row{main}
	case slices.ContainsFunc(c.overlaps(), func(o Overlap) bool { return w.shows(o.Period) }):
		second.label = "  two holders"
	case !slices.ContainsFunc(holds, (*Hold).workedOn):
		second.label = "  overlap"
		second.labelTone = Plain
	}
	return []*row{main, second}
}

// paintOverviewWaits keeps the mark of a lost quorum only where a client waits, since an unused lock blocks no client.
func (r *row) paintOverviewWaits(waits []Wait) {
	before := slices.Clone(r.cells)
	for _, wait := range waits {
		r.paintWait(wait.Period)
	}
	for i, old := range before {
		switch {
		case old.symbol != noQuorum:
		case r.cells[i].symbol == waiting:
			r.cells[i] = old
		default:
			r.cells[i] = cellOf(blank)
		}
	}
}
