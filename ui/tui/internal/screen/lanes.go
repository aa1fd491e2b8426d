package screen

import (
	"dlock/inspect"
	"dlock/inspect/timeorder"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lanes"
)

// Lanes returns the lines of a lane chart, styled and filled to a width.
func (sc *Context) Lanes(width int, lines []lanes.Line) []string {
	out := make([]string, len(lines))
	for i, l := range lines {
		out[i] = sc.LaneLine(draw.NewLine(width), l).String()
	}
	return out
}

// LockChart is the chart of a lock, with each hold in the colour of its holder, or else of its token.
// found may be empty.
func (sc *Context) LockChart(l *inspect.Lock, found lanes.Found) lanes.Chart {
	c := found.Chart(sc.Snap, l, sc.HotEnds, sc.Since, sc.Now)
	for i := range c.Holds {
		h := &c.Holds[i]
		seen, _ := sc.Handovers.find(l.ID, h.TokenHash)
		if h.Holder == "" && seen.client.Addr != "" {
			h.Addr = seen.client.Addr
			h.From = timeorder.EarlierKnown(h.From, seen.client.At)
		}
		if h.Addr != "" {
			h.Holder = ClientName(h.Addr)
		}
		h.Series = sc.Holders.Index(h.Holder) + 1
		if h.Holder == "" {
			h.Series = -1 - sc.tokenIndex(l.ID, h.TokenHash)
		}
	}
	for i, w := range c.Waits {
		if w.Addr != "" {
			c.Waits[i].Holder = ClientName(w.Addr)
		}
	}
	return c
}

// LaneLine adds one line of a lane chart to ln.
func (sc *Context) LaneLine(ln *draw.Line, l lanes.Line) *draw.Line {
	styles := [...]draw.Style{lanes.Plain: sc.Plain, lanes.Dim: sc.Dim, lanes.Warning: sc.Weak, lanes.Alarm: sc.Alarm}
	for _, s := range l {
		st, coloured := sc.Series(s.Series - 1)
		if s.Series < 0 {
			st, coloured = sc.Token(-1 - s.Series)
		}
		if !coloured {
			st = styles[s.Tone]
		}
		ln.Add(st, s.Text)
	}
	return ln
}
