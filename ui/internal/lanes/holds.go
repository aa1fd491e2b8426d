package lanes

import (
	"slices"
	"time"

	"dlock/inspect/timeorder"
	"dlock/ui/internal/text"
)

// This file paints holds on a row.

// paintUnobserved marks the cells that lie mostly outside all observed periods.
func (r *row) paintUnobserved(observed []Period) {
	for i := range r.cells {
		if !slices.ContainsFunc(observed, func(p Period) bool { return r.covers(p, i) }) {
			r.put(i, cellOf(unobserved))
		}
	}
}

// cell is a symbol in the hold's colour.
func (h *Hold) cell(s symbol) cell {
	c := cellOf(s)
	// A worker deletes the lock that a producer has set, so a deletion is a problem only if the holder went on.
	wasRemoved := s == deleted || s == forced
	if h.Problem != "" || wasRemoved && h.workedOn() {
		c.tone = Warning
	}
	if c.tone == Plain {
		c.series = h.Series
	}
	return c
}

// paintHolds paints each hold from its start to its ending. It follows paintUnobserved.
func (r *row) paintHolds(holds []*Hold) {
	// touching counts the holds in each cell. within has, for each cell, a hold that is in no other cell.
	touching := make([]int, len(r.cells))
	within := make([]*Hold, len(r.cells))
	for _, h := range holds {
		first, last := r.extent(h.Period)
		for i := first; i <= last; i++ {
			touching[i]++
			if h.endIsKnown() || r.cells[i].symbol != unobserved {
				r.put(i, h.cell(held))
			}
		}

		start := r.cell(h.From)
		if !h.StartUnseen {
			r.put(start, h.cell(acquired))
		}
		for _, at := range h.Renewals {
			r.put(r.cell(at), h.cell(renewed))
		}
		r.paintPauses(h, h.Period)
		r.put(last, h.cell(endingSymbols[h.Ending]))
		inOneCell := last >= 0 && start == last
		if inOneCell && h.Ending != StillHeld && !h.onlyEndKnown() {
			within[last] = h
		}
	}

	for i, h := range within {
		if h != nil && touching[i] > 1 {
			r.put(i, h.cell(shortHolds))
		} else if h != nil {
			r.put(i, h.cell(shortHold))
		}
	}

	const leastHolds = 3
	r.paintSeries(holds, leastHolds)
}

const usualBarCells = 5

// barCells is the length from which a hold is drawn by itself. One with a tag has its holder's name in
// place of its start.
func (h *Hold) barCells() int {
	switch {
	case h.leastCells > 0:
		return h.leastCells
	case h.Tag != "":
		return 0
	}
	return usualBarCells
}

// paintSeries draws a series of short holds as one texture: their starts and ends would be noise. Free
// time stays blank, and a hold that ended badly keeps its symbols.
func (r *row) paintSeries(holds []*Hold, leastHolds int) {
	const mostGap = 2
	var series []*Hold
	end := 0
	paint := func() {
		for _, h := range series {
			if len(series) >= leastHolds {
				r.fill(h.Period, cellOf(shortHolds))
			}
		}
		series = series[:0]
	}

	for _, h := range holds {
		first, last := r.extent(h.Period)
		routine := (h.Ending == Released || h.Ending == HandedOver) && !h.alarming()
		cells := last - first
		if r.cell(h.From) < 0 { // most of a long hold may lie before the window
			cells = int(h.end(r.now).Sub(h.From) / r.step)
		}
		short := routine && cells < h.barCells() && !h.onlyEndKnown()
		if !short || first-end > mostGap+1 {
			paint()
		}
		if short {
			series = append(series, h)
			end = last
		}
	}
	paint()
}

// paintUnseenStarts marks the time in which a hold may have begun: since the end of the last one that excludes it.
func (c *Chart) paintUnseenStarts(r *row, holds []*Hold) {
	for _, h := range holds {
		if !h.StartUnseen {
			continue
		}
		unseen := Period{To: h.From}
		for i := range c.Holds {
			other := &c.Holds[i]
			excludes := !c.Shared || other.Holder == h.Holder
			if excludes && other.From.Before(h.From) {
				unseen.From = timeorder.Later(unseen.From, other.end(c.Now))
			}
		}
		if unseen.From.Before(unseen.To) {
			r.fill(unseen, cellOf(unobserved))
		}
	}
}

func (r *row) paintPauses(h *Hold, during Period) {
	for _, p := range h.Pauses {
		part := Period{timeorder.Later(p.From, during.From), timeorder.Earlier(p.end(r.now), during.end(r.now))}
		if part.From.Before(part.To) {
			r.fill(part, cellOf(paused))
		}
	}
}

// paintWork paints what a holder did after its lock had ended.
func (r *row) paintWork(h *Hold) {
	if !h.workedOn() {
		return
	}
	work := Period{h.To, h.WorkedUntil}
	r.fill(work, cellOf(working))
	r.paintPauses(h, work)
	// The ending of the hold keeps its cell: it is the cause, and the outcome follows it.
	end := r.cell(work.To)
	if end >= 0 && end == r.cell(work.From) {
		end = min(end+1, len(r.cells)-1)
	}
	r.put(end, cellOf(afterwardsSymbols[h.Afterwards]))
}

// captionHold writes a hold's length and problem into it, as far as there is room.
func (r *row) captionHold(h *Hold) {
	lasted := h.end(r.now).Sub(h.From)
	if h.Ending == StillHeld && lasted >= 10*time.Second { // as the age beside the chart, which is rounded down
		lasted = lasted.Truncate(time.Second)
	}
	length := text.Rounded(lasted)
	if h.StartUnseen {
		length += "+"
	}

	texts := []text.Safe{length}
	switch {
	case !h.endIsKnown():
		texts = nil
	case h.StartUnseen && h.Ending == StillHeld:
		// The age beside the chart may be an estimate, which is far more than the time watched.
		texts = []text.Safe{h.Problem}
	case h.Problem != "":
		texts = []text.Safe{length + ", " + h.Problem, h.Problem, length}
	}

	first, last := r.extent(h.Period)
	r.caption(first, last, []symbol{held, renewed}, texts...)
	if h.workedOn() {
		first, last = r.extent(Period{h.To, h.WorkedUntil})
		r.caption(first, last, []symbol{working}, "still working")
	}
}

// tag writes the holder's short name at the start of a period. A symbol must follow it, or it would
// touch the next name.
func (r *row) tag(h *Hold, p Period) { r.writeAtStart(p, h.Tag) }

// writeAtStart writes the first of some tags that fits.
func (r *row) writeAtStart(p Period, tags ...text.Safe) {
	first, last := r.extent(p)
	at, length := r.longestRun(first, last, acquired, held, renewed, working, paused)
	for _, tag := range tags {
		fits := len(tag) <= length && at+len(tag) <= last
		if tag != "" && isASCII(tag) && fits {
			r.write(at, tag, r.cells[at].tone)
			return
		}
	}
}

// paintBusy leaves out the cells that are unobserved, and those for which a hold is listed.
func (c *Chart) paintBusy(r *row) {
	for _, p := range c.Busy {
		if !r.shows(p) {
			continue
		}
		listed := newRow(r.window, "")
		for _, outage := range c.NoQuorum { // no hold begins then
			listed.fill(outage, cellOf(noQuorum))
		}
		for i := range c.Holds {
			if c.Holds[i].end(c.Now).After(p.From) {
				listed.fill(c.Holds[i].Period, cellOf(held))
			}
		}
		first, last := r.extent(p)
		for i := first; i <= last; i++ {
			if listed.cells[i].symbol == blank && r.cells[i].symbol != unobserved {
				r.put(i, cellOf(shortHolds))
			}
		}
	}
}

// paintWait leaves out the unobserved cells, in which the lock would then seem to have no holder.
func (r *row) paintWait(p Period) {
	first, last := r.extent(p)
	for i := first; i <= last; i++ {
		if r.cells[i].symbol != unobserved {
			r.put(i, cell{symbol: waiting, tone: Dim})
		}
	}
}
