package screen

import (
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
)

// What the screen says about locks that the scan has not reached yet.

// scanNote is for the header: how far the first scan is, or how old the last one. It is ""
// while new locks appear at once.
func (sc *Context) scanNote() text.Safe {
	switch p := sc.Snap.Scan; {
	case p.Passes == 0 && p.Percent > 0:
		return "first scan " + words.Number(p.Percent) + "%"
	case !p.AsOf.IsZero():
		return "scanned " + words.Coarse(sc.Now, p.AsOf) + " ago" + fn.OnlyIf(sc.Layout.Width >= 80, " (throttled)")
	}
	return ""
}
