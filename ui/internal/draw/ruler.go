package draw

import (
	"time"

	"dlock/ui/internal/text"
)

// Window is the time that a timeline shows, in a number of cells. A cell
// stands for the time from its begin, included, to the next one's.
type Window struct {
	From, To time.Time
	Cells    int
}

// Ruler adds the scale above lanes: how long ago, at some places, with "now" at
// its right end.
func (w Window) Ruler(ln *Line, st Style) {
	if w.Cells < 10 {
		ln.Add(st, Blanks(w.Cells))
		return
	}
	start := ln.Used
	parts := max(1, min(6, w.Cells/14))
	for i := range parts {
		at := w.To.Sub(w.From) * time.Duration(parts-i) / time.Duration(parts)
		ln.To(start+w.Cells*i/parts).Add(st, "-"+SpanText(at))
	}
	ln.To(start+w.Cells-3).Add(st, "now")
}

// SpanText is [text.Rounded] in whole seconds, but keeps the minutes of a whole hour: 0s, 2s, 2m, 1h00m.
func SpanText(d time.Duration) text.Safe {
	d = d.Round(time.Second)
	switch {
	case d < time.Second:
		return text.Count(int(d/time.Second)) + "s"
	case d < time.Hour:
		return text.Rounded(d)
	}
	return text.Duration(d)
}
