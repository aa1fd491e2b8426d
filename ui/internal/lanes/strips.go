package lanes

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/timeorder"
	"dlock/ui/internal/text"
)

// Strips draws exactly one row for each chart, so that no row moves in a live view, and then the
// outages of nodes, which is a chart from [OfNodes]. o.Span is required. A hold has its holder and its
// problem, and neither its length nor its renewals.
func Strips(nodes Chart, charts []Chart, o Options) Picture {
	labelWidth := min(cmp.Or(o.LabelWidth, maxLabelWidth), o.Width/2)
	w := newWindow(nodes.Now, o.Span, o.Width-labelWidth).since(o.Since)
	names := make([]text.Safe, len(charts))
	for i := range charts {
		names[i] = charts[i].Name
	}
	short := text.Fitter{ASCII: o.ASCII}.Shorten(names, labelWidth-1)

	var rows []*row
	for i, c := range charts {
		c.Name = short.Of(c.Name)
		c.Holds = slices.Clone(c.Holds)
		leastCells := c.leastBarCells(w)
		for n := range c.Holds {
			c.Holds[n].Renewals = nil
			c.Holds[n].leastCells = leastCells
		}
		r := c.stripRow(w, (*row).captionHolder)
		r.paintSeries(c.visibleHolds(w), 1) // among many rows, even single short holds add up to noise
		r.dim(shortHolds)
		r.lock = i
		rows = append(rows, r)
		nodes.PollInterval = max(nodes.PollInterval, c.PollInterval)
	}

	outages := nodes.nodeRow(w)
	if !outages.empty() {
		rows = append(rows, outages)
	}
	return nodes.picture(w, rows, labelWidth, o)
}

// leastBarCells is the length from which a strip draws a hold by itself. Among holds that are too short for that,
// a bar that is hardly longer would be noise.
func (c *Chart) leastBarCells(w window) int {
	const labelAndEnd = 3
	holds := c.visibleHolds(w)
	var total time.Duration
	for _, h := range holds {
		total += min(w.span, h.end(c.Now).Sub(h.From))
	}
	if total < time.Duration(labelAndEnd*len(holds))*w.step {
		return usualBarCells
	}
	return labelAndEnd
}

// captionHolder writes a hold's holder and problem into it, as far as there is room, or else its tag.
func (r *row) captionHolder(h *Hold) {
	texts := []text.Safe{h.Holder}
	if h.Problem != "" {
		texts = []text.Safe{h.Problem}
		if h.Holder != "" {
			texts = slices.Insert(texts, 0, h.Holder+", "+h.Problem)
		}
	}
	first, last := r.extent(h.Period)
	if !r.caption(first, last, []symbol{held}, texts...) && h.Tag != "" {
		r.writeAtStart(h.Period, h.Tag, h.Tag[1:]) // without its separator
	}
}

// OfNodes returns a chart that has only the outages of all nodes.
func OfNodes(s *inspect.Snapshot, now time.Time) Chart {
	c := Chart{Now: now}
	c.addOutages(s, &inspect.Lock{})
	return c
}

// HasOutage reports whether a time axis of that length shows a node that was unreachable.
func (c Chart) HasOutage(span time.Duration) bool {
	return slices.ContainsFunc(c.Outages, func(o Outage) bool { return c.Now.Sub(o.end(c.Now)) <= span })
}

// OfGroup returns the chart of a group of locks, from the periods in which any of them was held. since
// is when polling began.
func OfGroup(name text.Safe, busy []Period, since, now time.Time) Chart {
	if len(busy) > 0 { // a scan may have found the group long after polling began
		since = timeorder.Later(since, busy[0].From)
	}
	return Chart{Name: name, Now: now, Observed: []Period{{From: since}}, Busy: busy}
}
