package lanes

import (
	"slices"
	"time"

	"dlock/inspect/timeorder"
	"dlock/ui/internal/text"
)

// window maps time to cells. Cells begin at fixed times, so that a live chart moves as a whole.
type window struct {
	now   time.Time
	span  time.Duration
	cells int
	step  time.Duration
	// rest is the part of the last cell that lies after now.
	rest time.Duration
	// skipped counts the cells of span that are left out at its start.
	skipped int
}

func newWindow(now time.Time, span time.Duration, cells int) window {
	cells = max(1, cells)
	step := max(1, span/time.Duration(cells))
	elapsed := time.Duration(uint64(now.UnixNano()) % uint64(step))
	return window{now: now, span: span, cells: cells, step: step, rest: step - 1 - elapsed}
}

// since leaves out the cells before a time, and keeps the scale.
func (w window) since(start time.Time) window {
	const leastCells = len("now")
	skipped := max(0, min(w.cell(start), w.cells-leastCells))
	w.cells -= skipped
	w.skipped = skipped
	return w
}

// cell is -1 for any time before the window, and the last cell for any after it.
func (w window) cell(t time.Time) int {
	ago := min(max(0, w.now.Sub(t)), 2*w.span+time.Duration(w.cells))
	return max(-1, w.cells-1-int((ago+w.rest)/w.step))
}

// middle is a time in the middle of a cell.
func (w window) middle(cell int) time.Time {
	return timeorder.Earlier(w.now, w.now.Add(w.rest-w.step*time.Duration(w.cells-1-cell)-w.step/2))
}

// extent returns the first and last cell of a period. The last is -1 if it lies before the window.
func (w window) extent(p Period) (first, last int) {
	last = w.cell(p.end(w.now))
	return max(0, min(w.cell(p.From), last)), last
}

func (w window) shows(p Period) bool { return w.cell(p.end(w.now)) >= 0 }

func (w window) covers(p Period, cell int) bool {
	at := w.middle(cell)
	return !at.Before(p.From) && !at.After(p.end(w.now))
}

// axis labels round times before the window's end.
func (w window) axis(dated bool) *row {
	const minCells = 10
	r := newRow(w, "")
	end := text.Safe("now")
	if dated {
		end = text.Clean(w.now.Format(time.TimeOnly))
	}
	r.write(w.cells-len(end), end, Dim)

	tick := w.span
	for _, d := range slices.Backward(roundSpans) {
		if w.span%d == 0 && d >= minCells*w.step {
			tick = d
		}
	}
	for ago := w.span; ago > 0; ago -= tick {
		at := int((w.span-ago)/w.step) - w.skipped
		label := "-" + text.Rounded(ago)
		if at+len(label) < w.cells-len(end) {
			r.write(at, label, Dim)
		}
	}
	return r
}

var roundSpans = []time.Duration{
	10 * time.Millisecond, 20 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2 * time.Second, 3 * time.Second, 5 * time.Second,
	10 * time.Second, 15 * time.Second, 20 * time.Second, 30 * time.Second, 40 * time.Second,
	time.Minute, 90 * time.Second, 2 * time.Minute, 3 * time.Minute, 5 * time.Minute,
	10 * time.Minute, 15 * time.Minute, 20 * time.Minute, 30 * time.Minute,
	time.Hour, 2 * time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, 24 * time.Hour,
}

// span chooses the length of the time axis. It reaches back over all holds if most of them then get a few
// cells, and in any case over the last three and the latest problem. It ends where observation began,
// so a lock that has been held for days does not squeeze the last minute into one cell.
func (c *Chart) span(o Options, cells int) time.Duration {
	if o.Span > 0 {
		return o.Span
	}

	var watched time.Duration
	for _, p := range c.Observed {
		watched = max(watched, c.Now.Sub(p.From))
	}
	want := watched
	if holds := c.sortedHolds(); len(holds) > 0 {
		want = c.spanOfHolds(holds, cells)
		if watched > 0 {
			want = min(want, max(watched, c.Now.Sub(holds[0].end(c.Now))))
		}
	}

	at, _ := slices.BinarySearch(roundSpans, max(want, c.MinSpan))
	return roundSpans[min(at, len(roundSpans)-1)]
}

// spanOfHolds is how far back the axis should reach for some holds, which are oldest first.
func (c *Chart) spanOfHolds(holds []*Hold, cells int) time.Duration {
	const lastHolds = 3
	const cellsPerHold = 3

	least := c.Now.Sub(holds[max(0, len(holds)-lastHolds)].From)
	for _, h := range slices.Backward(holds) {
		if h.alarming() {
			least = max(least, c.Now.Sub(h.From))
			break
		}
	}

	lengths := make([]time.Duration, len(holds))
	for i, h := range holds {
		lengths[i] = min(h.end(c.Now).Sub(h.From), roundSpans[len(roundSpans)-1])
	}
	slices.Sort(lengths)
	legible := lengths[len(lengths)/2] * time.Duration(cells) / cellsPerHold
	return max(least, min(legible, c.Now.Sub(holds[0].From)))
}

func (c *Chart) sortedHolds() []*Hold {
	holds := make([]*Hold, len(c.Holds))
	for i := range holds {
		holds[i] = &c.Holds[i]
	}
	slices.SortStableFunc(holds, func(a, b *Hold) int { return a.From.Compare(b.From) })
	return holds
}
