package lockview

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// groupColumns have the figures of groups. Polling misses short holds, so what it counts is a lower
// bound, and the share of expiries and the hold time are upper bounds. A cell without a figure is blank.
func groupColumns(sc *screen.Context) []draw.Column[row] {
	column := func(title text.Safe, width int, f func(*screen.Context, row) (draw.Style, text.Safe)) draw.Column[row] {
		return draw.Column[row]{
			Title: title,
			Width: width,
			Align: draw.Right,
			Cell:  func(r row) (draw.Style, text.Safe) { return f(sc, r) },
		}
	}
	return []draw.Column[row]{
		column("GROWTH", 8, growthCell),
		column("ACQ/MIN", 7, acquisitionsCell),
		column("EXPIRED", 7, expiredCell),
		column("P50", 6, medianCell),
	}
}

// statistics are those of a healthy group, or of a lock that is a group by itself. Else they are nil.
func (r row) statistics(sc *screen.Context) *inspect.Group {
	if r.group != nil {
		if r.group.problem.Known {
			return nil
		}
		return r.group.stats
	}
	if g := sc.Snap.Groups.Of(r.lock.ID.Key); g != nil && g.Pattern == r.lock.ID.Key {
		return g
	}
	return nil
}

// perMinute rounds down, so that a lower bound stays one.
func perMinute(perSecond float64) int { return int(perSecond * 60) }

func atMost(sc *screen.Context) text.Safe {
	if sc.ASCII {
		return "<="
	}
	return "≤"
}

// groupSize says how many locks the row of a group stands for. It marks growth too, since a narrow
// table has no column for that.
func groupSize(sc *screen.Context, g *GroupRow, w int) (draw.Style, text.Safe) {
	st := sc.Plain
	if g.held == 0 {
		st = sc.Dim
	}
	n := text.Count(g.held)
	unit := words.Verb(g.held, " lock", " locks")
	switch {
	case words.QuorumLost(sc.Target()) && !g.problem.Known:
		return sc.Dim, "?"
	case g.held == 0 && g.possible > 0:
		return sc.Dim, screen.FirstWithin(w, text.Count(g.possible)+" possible", text.Count(g.possible)+"?")
	case g.activity.growth() > 0:
		st = sc.Strong
		n = sc.Glyph.More + n
	}
	return st, screen.FirstWithin(w, n+unit, n)
}

func growthCell(sc *screen.Context, r row) (draw.Style, text.Safe) {
	if r.group == nil || r.group.activity.growth() == 0 {
		return sc.Plain, ""
	}
	return sc.Strong, "+" + words.Rate(r.group.activity.growth())
}

func acquisitionsCell(sc *screen.Context, r row) (draw.Style, text.Safe) {
	if r.lock != nil && diagnosis.OnlyCountsUp(r.lock) {
		return sc.Dim, "?"
	}
	n := perMinute(r.acquisitions)
	if r.lock != nil {
		rate := sc.Handovers.Rate(r.lock.ID)
		if rate.PerMinute > 0 && !rate.AtLeast {
			return sc.Plain, text.Count(rate.PerMinute)
		}
		n = max(n, rate.PerMinute)
	}
	return sc.Plain, fn.OnlyIf(n > 0, sc.Glyph.AtLeast+text.Count(n))
}

func expiredCell(sc *screen.Context, r row) (draw.Style, text.Safe) {
	s := r.statistics(sc)
	if s == nil || s.Expired == 0 {
		return sc.Plain, ""
	}
	// A hold whose end is unknown may have expired. One expiry among many holds must not read as none.
	percent := (100*(s.Expired+s.Unknown) + s.Holds() - 1) / s.Holds()
	if percent == 100 { // which bounds nothing
		return sc.Plain, "~100%"
	}
	return sc.Plain, atMost(sc) + text.Count(percent) + "%"
}

func medianCell(sc *screen.Context, r row) (draw.Style, text.Safe) {
	s := r.statistics(sc)
	if s == nil || s.P50 == 0 {
		return sc.Plain, ""
	}
	const jitter = 100 * time.Millisecond // by which two polls are more than whole seconds apart
	median := words.MedianBound(s, sc.Snap.Interval).Truncate(jitter)
	return sc.Plain, atMost(sc) + text.SteadyBound(max(time.Second, median))
}
