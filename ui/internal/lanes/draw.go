package lanes

import (
	"cmp"
	"slices"
	"time"

	"dlock/ui/internal/text"
)

const (
	defaultLanes = 6
	// minLabelWidth fits the labels of the rows below the lanes, so that the chart does not move when one appears.
	minLabelWidth = 13
	maxLabelWidth = 26
)

// lane is the holds of one holder, or of those that have no lane of their own.
type lane struct {
	label, holder text.Safe
	holds         []*Hold
	// mixed says that the holds may be of several clients.
	mixed bool
}

// Draw returns a lane for each holder, and below them a row for each other kind of data in the time shown.
func (c Chart) Draw(o Options) Picture {
	labelWidth := o.LabelWidth
	if labelWidth == 0 {
		labelWidth = minLabelWidth
		for i := range c.Holds {
			labelWidth = max(labelWidth, min(text.Width(c.Holds[i].Holder)+1, maxLabelWidth, o.Width/4))
		}
	}
	labelWidth = min(labelWidth, o.Width/2)
	w := newWindow(c.Now, c.span(o, o.Width-labelWidth), o.Width-labelWidth).since(o.Since)

	var rows []*row
	for _, l := range c.lanes(w, cmp.Or(o.MaxLanes, defaultLanes)) {
		own := c.laneRows(w, l)
		isBlank := len(own) == 1 && own[0].empty()
		namedLanesShowAll := l.mixed && len(rows) > 0 && isBlank
		if !namedLanesShowAll {
			rows = append(rows, own...)
		}
	}

	others := []*row{c.overlapRow(w), c.waitRow(w), c.refusalRow(w), c.nodeRow(w)}
	return c.picture(w, append(rows, slices.DeleteFunc(others, (*row).empty)...), labelWidth, o)
}

func (c *Chart) picture(w window, rows []*row, labelWidth int, o Options) Picture {
	if o.Width <= 0 {
		return Picture{}
	}
	p := Picture{Span: w.span, LabelWidth: labelWidth, Axis: w.axis(c.Dated).line(labelWidth, o.ASCII), width: o.Width}
	p.legend = c.legendOf(rows, o)
	for _, r := range rows {
		p.Rows = append(p.Rows, Row{Line: r.line(labelWidth, o.ASCII), Lock: r.lock, Continues: r.continues})
	}
	return p
}

// visibleHolds returns those in a window, oldest first.
func (c *Chart) visibleHolds(w window) []*Hold {
	return slices.DeleteFunc(c.sortedHolds(), func(h *Hold) bool { return w.cell(h.activeUntil(c.Now)) < 0 })
}

// lanes sorts the holds by holder. The lanes are in the order of their names, which holds still in a live view.
func (c *Chart) lanes(w window, limit int) []lane {
	holds := c.visibleHolds(w)
	named := holdersByImportance(holds, c.Now)
	hasUnnamedHold := slices.ContainsFunc(holds, func(h *Hold) bool { return h.Holder == "" })
	unnamed := hasUnnamedHold || slices.ContainsFunc(c.Busy, w.shows)
	rest := lane{label: "unknown", mixed: true}
	switch {
	case len(named) == 0:
		rest.label = "holder"
	case len(named) > limit || len(named) == limit && unnamed:
		named = named[:max(0, limit-1)]
		rest.label = "others"
	}

	slices.SortFunc(named, func(a, b text.Safe) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	all := make([]lane, len(named))
	for i, name := range named {
		all[i] = lane{label: name, holder: name}
	}

	for _, h := range holds {
		l := &rest
		if i := slices.Index(named, h.Holder); i >= 0 {
			l = &all[i]
		}
		l.holds = append(l.holds, h)
	}
	if len(all) == 0 || unnamed || len(rest.holds) > 0 {
		all = append(all, rest)
	}
	return all
}

// holdersByImportance lists first those with a problem, and then those that held the lock last.
func holdersByImportance(holds []*Hold, now time.Time) (names []text.Safe) {
	holds = slices.Clone(holds)
	slices.SortStableFunc(holds, func(a, b *Hold) int {
		switch {
		case a.alarming() == b.alarming():
			return b.activeUntil(now).Compare(a.activeUntil(now))
		case a.alarming():
			return -1
		}
		return 1
	})
	listed := map[text.Safe]bool{"": true}
	for _, h := range holds {
		if !listed[h.Holder] {
			listed[h.Holder] = true
			names = append(names, h.Holder)
		}
	}
	return names
}

// laneRows draws a lane. A hold that begins while another is active gets a second row, as when two
// processes share a host.
func (c *Chart) laneRows(w window, l lane) []*row {
	var first, second []*Hold
	var activeUntil time.Time
	for _, h := range l.holds {
		if h.From.Before(activeUntil) {
			second = append(second, h)
			continue
		}
		first = append(first, h)
		if h.endIsKnown() {
			activeUntil = h.activeUntil(c.Now)
		}
	}

	rows := []*row{c.holdRow(w, l, first)}
	if l.mixed {
		c.paintBusy(rows[0])
		c.captionUndecided(rows[0])
	}
	for _, wait := range c.Waits {
		if wait.Holder != "" && wait.Holder == l.holder {
			rows[0].paintWait(wait.Period)
		}
	}
	if len(c.visibleHolds(w)) == 0 { // a lane that is only busy is blank where the other lanes have the holds
		rows[0].caption(0, w.cells-1, []symbol{blank}, "no hold seen")
	}

	if len(second) > 0 {
		rows = append(rows, c.holdRow(w, l, second))
		rows[1].continues = true
	}
	return rows
}

func (c *Chart) holdRow(w window, l lane, holds []*Hold) *row {
	r := newRow(w, l.label)
	r.paintUnobserved(c.Observed)
	r.paintHolds(holds)
	c.paintUnseenStarts(r, holds)
	for _, h := range holds {
		r.paintWork(h)
	}
	for _, h := range holds {
		if l.mixed {
			r.tag(h, h.Period)
		}
		r.captionHold(h)
	}
	return r
}
