package lockview

import (
	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// The cells of a group's row.

// perMinute converts a rate per second to a rate per minute. It rounds down, since the rate is shown as a lower bound.
func perMinute(perSecond float64) int { return int(perSecond * 60) }

// hasOnlyPossibleLocks reports whether all keys of the row may be data.
func (g *GroupRow) hasOnlyPossibleLocks() bool { return g.held == 0 && g.possible > 0 }

// stateNote returns the note after the badge, or "".
func (g *GroupRow) stateNote() text.Safe {
	return fn.OnlyIf(g.muted > 0, "muted")
}

func (g *GroupRow) nameStyle(sc *screen.Context) draw.Style {
	switch {
	case g.problem.Value.Problem():
		return sc.Strong
	case g.hasOnlyPossibleLocks():
		return sc.Dim
	}
	return sc.Plain
}

// groupSize says how many locks the row of a group stands for, and whether that number is rising.
func groupSize(sc *screen.Context, g *GroupRow, w int) (draw.Style, text.Safe) {
	st := sc.Plain
	if g.held == 0 {
		st = sc.Dim
	}
	size := words.Plural(g.held, "lock", "locks")
	switch {
	case sc.Quorum().HidesAllLocks() && !g.problem.Known:
		return sc.Dim, "?"
	case g.hasOnlyPossibleLocks():
		return sc.Dim, screen.FirstWithin(w, words.PossibleLocks(g.possible), text.Count(g.possible)+" possible")
	case g.activity.growth() > 0:
		st = sc.Strong
		size = sc.Glyph.More + size
	}
	return st, screen.FirstWithin(w, size+g.afterSize(sc), size)
}

// afterSize returns the text that follows a group's number of locks, such as " + 2 suspect", or "". A rate of
// acquisitions is marked as "at least", since polling misses short holds.
func (g *GroupRow) afterSize(sc *screen.Context) text.Safe {
	rate := perMinute(g.activity.acquisitions())
	switch {
	case g.suspects > 0:
		return " + " + text.Count(g.suspects) + " " + suspectNote
	// The number of locks excludes possible locks, and a quiet group may consist almost only of those. Show their
	// count.
	case g.isQuiet && g.possible > 0:
		return " + " + text.Count(g.possible) + " possible"
	// The screen's header counts the long holds, so the row shows how many of them are in this group.
	case g.isQuiet && g.longHeld > 0:
		return ", " + text.Count(g.longHeld) + " " + text.Capitals(inspect.StatusLongHeld)
	case rate > 0:
		return ", " + sc.Glyph.AtLeast + text.Count(rate) + "/min"
	}
	return ""
}
