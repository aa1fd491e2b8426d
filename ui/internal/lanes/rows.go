package lanes

import (
	"slices"

	"dlock/ui/internal/text"
)

// This file draws the rows below the lanes.

func labelledRow(w window, label text.Safe, tone Tone) *row {
	r := newRow(w, label)
	r.labelTone = tone
	r.selfExplanatory = true
	return r
}

func (c *Chart) overlapRow(w window) *row {
	r := labelledRow(w, "two holders?", Warning)
	if r.paintOverlaps(c.overlaps()) {
		r.label = "two holders"
		r.labelTone = Alarm
		for i, one := range r.cells {
			if one.tone == Warning { // it must differ from the confirmed ones without colour
				r.write(i, "?", Warning)
			}
		}
	}
	return r
}

// paintOverlaps reports whether it has painted a confirmed one.
func (r *row) paintOverlaps(all []Overlap) (confirmed bool) {
	for _, o := range all {
		if o.Possible {
			r.fill(o.Period, cell{symbol: twoHolders, tone: Warning})
		}
	}
	for _, o := range all {
		if !o.Possible && r.shows(o.Period) {
			r.fill(o.Period, cellOf(twoHolders))
			confirmed = true
		}
	}
	return confirmed
}

func (c *Chart) waitTone() Tone {
	if c.Congested {
		return Warning
	}
	return Plain
}

// waitRow marks the time in which clients waited, with their number where it changes.
func (c *Chart) waitRow(w window) *row {
	r := labelledRow(w, "waiters", c.waitTone())
	counts := make([]int, w.cells)
	counted := false
	for n, wait := range slices.Concat(c.Waits, c.Queue) {
		r.fill(wait.Period, cell{symbol: waiting, tone: r.labelTone})
		first, last := w.extent(wait.Period)
		for i := first; i <= last; i++ {
			counted = counted || wait.Count > 0
			switch {
			case n >= len(c.Waits):
				counts[i] = max(counts[i], wait.Count)
			case w.covers(wait.Period, i): // waits that follow each other share a cell, and must not be added
				counts[i] += wait.Count
			}
		}
	}
	if !counted {
		r.label = "waiters?"
	}
	r.writeCounts(counts)
	return r
}

// writeCounts writes a number where it changes, as far as that leaves a gap after the one before.
func (r *row) writeCounts(counts []int) {
	const gap = 2
	shown := 0
	free := 0
	for i, n := range counts {
		number := text.Count(n)
		if n == 0 {
			shown = 0
			continue
		}
		at := min(i, len(counts)-len(number))
		if n != shown && at >= free {
			r.write(at, number, r.labelTone)
			shown = n
			free = at + len(number) + gap
		}
	}
}

// refusalRow marks the time from the first to the last of each series of refused attempts, with their total.
func (c *Chart) refusalRow(w window) *row {
	r := labelledRow(w, "refused", c.waitTone())
	mark := cell{symbol: refused, tone: r.labelTone}
	total := 0
	for _, a := range c.Refusals {
		if a.Count > 2 {
			r.fill(a.Period, mark)
		} else { // nothing lies between them
			r.put(w.cell(a.From), mark)
			r.put(w.cell(a.end(c.Now)), mark)
		}
		if w.cell(a.From) >= 0 {
			total += a.Count
		}
	}
	if total > 0 {
		least := text.Count(total) + "+" // samples miss some
		r.caption(0, w.cells-1, []symbol{refused}, least+" attempts", least)
	}
	return r
}

// nodeRow marks the outages, and names the nodes in each.
func (c *Chart) nodeRow(w window) *row {
	r := newRow(w, "nodes")
	r.lock = -1
	down := make([][]text.Safe, w.cells)
	for _, o := range c.Outages {
		r.fill(o.Period, cellOf(nodeDown))
		if o.StartUnseen {
			r.fill(Period{To: o.From}, cellOf(unobserved))
		}
		first, last := w.extent(o.Period)
		for i := first; i <= last; i++ {
			if !slices.Contains(down[i], o.Node) {
				down[i] = append(down[i], o.Node)
			}
		}
	}
	for _, p := range c.NoQuorum {
		r.fill(p, cellOf(noQuorum))
	}

	r.captionOutages(down)
	return r
}

// captionOutages names the nodes in each run of equal cells. down has the unreachable nodes of each cell.
func (r *row) captionOutages(down [][]text.Safe) {
	same := func(a, b int) bool {
		return r.cells[a].symbol == r.cells[b].symbol && slices.Equal(down[a], down[b])
	}
	for first, last := 0, 0; first < len(down); first = last + 1 {
		last = first
		for last+1 < len(down) && same(last+1, first) {
			last++
		}
		names := text.Join(slices.Sorted(slices.Values(down[first])), ",")
		r.caption(first, last, []symbol{nodeDown}, names+" down", names)
		if names != "" {
			r.caption(first, last, []symbol{noQuorum}, "no quorum: "+names+" down", "no quorum")
		} else {
			r.caption(first, last, []symbol{noQuorum}, "no quorum")
		}
	}
}
