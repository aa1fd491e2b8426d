package lockview

import (
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/mute"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

func compareGroups(a, b *GroupRow) int { return strings.Compare(a.Pattern, b.Pattern) }

// Filter is the filter that lists the locks of the row.
func (g *GroupRow) Filter() string {
	return filter.Quote(mute.GlobOf(g.Pattern)) + fn.If(g.problem.Known, " is:problem", "")
}

// groupLine draws a group under the columns of a table: its badge and pattern as those of a lock,
// and its statistics in the rest of the line.
func groupLine[R any](sc *screen.Context, t *draw.Table[R], ln *draw.Line, row R, g *GroupRow, prefix string) string {
	own := *t
	lock := slices.IndexFunc(t.Columns, func(c draw.Column[R]) bool { return c.Align == draw.Middle })
	own.Columns = slices.Clone(t.Columns[:lock+1])
	own.Columns[0].Draw = func(ln *draw.Line, _ R, w int) {
		st, badge := g.badge(sc)
		drawBadge(sc, ln, st, badge, fn.OnlyIf(g.muted > 0, "muted"), w)
	}
	own.Columns[lock].Cell = func(R) (draw.Style, text.Safe) { return sc.Plain, words.Prose(strings.TrimPrefix(g.Pattern, prefix)) }
	own.Row(ln, row)
	if g.problem.Known {
		return ln.Add(sc.Plain, sc.Truncate(text.Count(g.held)+" more with this status", ln.Room())).String()
	}
	return ln.Add(sc.Plain, g.cells(sc, ln.Room())).String()
}

func (g *GroupRow) badge(sc *screen.Context) (draw.Style, text.Safe) {
	if g.problem.Known {
		return sc.Badge(g.problem.Value)
	}
	return sc.Calm, sc.Glyph.Group + " GROUP"
}

// cells has the same widths in all rows of a screen, whatever the numbers.
func (g *GroupRow) cells(sc *screen.Context, w int) text.Safe {
	held := text.Count(g.held) + " held"
	if g.held == 0 && g.possible > 0 {
		held = text.Count(g.possible) + " keys"
	}
	if words.QuorumLost(sc.Target()) {
		held = "? held"
	}
	var rate, p50, ttl, expired text.Safe
	switch perSecond, known := g.activity.rate(); {
	case !known:
	case g.activity.growth() > perSecond:
		rate = "+" + wording.Rate(g.activity.growth())
	default:
		rate = fn.If(perSecond > 0, wording.Rate(perSecond), "idle")
	}
	if s := g.stats; s != nil && s.Holds() > 0 {
		p50, ttl = fn.If(s.P50 > 0, words.Steady(max(s.P50, time.Second).Round(time.Second)), "-"), fn.If(s.TTL > 0, words.Steady(s.TTL), "-")
		// One expiry among many holds must not read as none.
		expired = text.Count((100*s.Expired+s.Holds()-1)/s.Holds()) + "%"
	}
	pad, labelled := sc.FitRight, func(before, s, after text.Safe) text.Safe { return fn.OnlyIf(s != "", before+s+after) }
	spark := sparkline(sc, g.activity.holds[:])
	long := pad(held, 10) + pad(rate, 9) + "  " + sc.Fit(labelled("p50 ", p50, " of "+ttl), 14) + pad(labelled("", expired, " expired"), 13) + "  " + spark
	short := pad(held, 9) + pad(rate, 8) + pad(labelled("", p50, "/"+ttl), 8) + pad(labelled("", expired, " exp"), 9) + " " + spark
	return sc.Truncate(screen.FirstWithin(w, long, short, short[:len(short)-len(spark)-1]), w)
}

func sparkline(sc *screen.Context, counts []int64) (line text.Safe) {
	levels, most := strings.Split(string(sc.Glyph.Levels), ""), max(1, slices.Max(counts))
	for _, n := range counts {
		line += text.Clean(levels[(n*int64(len(levels)-1)+most-1)/most])
	}
	return line
}

func groupPanel(sc *screen.Context, g *GroupRow) infoPanel {
	st, _ := g.badge(sc)
	b := words.Brief{
		Head: words.Fact{Label: "GROUP", Text: words.Join(", ", words.Plural(g.held, "lock", "locks")+" without a problem", fn.OnlyIf(g.possible > 0, text.Count(g.possible)+" possible"))},
		Do:   words.Fact{Kind: words.FactAction, Label: "action", Text: "Press enter to list them."},
	}
	if s := g.problem.Value; g.problem.Known {
		b.Head = words.Fact{Label: words.StatusWord(s), Text: words.Plural(g.held, "more lock", "more locks") + ": " + words.StatusMeaning(s.Name)}
	}
	history := text.Safe("no hold has ended yet")
	if s := g.stats; s != nil && s.Holds() > 0 {
		history = wording.GroupSummary(s) + fn.OnlyIf(s.Max > 0, ", longest "+text.Duration(s.Max))
	}
	b.Facts = []words.Fact{{Label: "history", Text: history}, {Label: "note", Text: "most holds shorter than a refresh are not counted"}}
	if growth := g.activity.growth(); growth > 0 {
		b.Facts = slices.Insert(b.Facts, 0, words.Fact{Label: "growth", Text: wording.Rate(growth) + " more locks are acquired than end"})
	}
	if s := g.stats; s != nil && s.Expired > 0 && s.Released == 0 && sc.Target().OnRedis() {
		b.Facts = slices.Insert(b.Facts, 1, words.Fact{Label: "hint", Kind: words.FactAction, Text: "If they are not meant to expire, press o: a trace shows late releases."})
	}
	return infoPanel{title: words.Prose(g.Pattern), remark: "enter: open", chip: fn.If(g.problem.Known, st, sc.Strong), brief: b}
}

// Problem reports whether row i is a lock with a problem, or stands for some.
func (v *View) Problem(i int) bool {
	l := v.sortedAs(i)
	return l != nil && l.Status().Problem()
}

// sortedAs is the lock that gives row i its place, nil for the row of a healthy group.
func (v *View) sortedAs(i int) *inspect.Lock {
	if g := v.groupAt(i); g != nil {
		return g.first
	}
	return v.LockAt(i)
}
