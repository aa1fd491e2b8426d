package lockview

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/mute"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// demand is what is known of the clients that want a lock, or the locks of a group.
type demand struct {
	waiters, refused int32
	likely           bool
}

// demandOf returns the demand for a lock. It is zero for a leader election and for a lock that its holder renews:
// clients that wait for those are taken for standbys, which are meant to wait.
func demandOf(l *inspect.Lock) demand {
	hasStandbys := l.Renewing() || l.Kind == dialect.Election
	if !l.IsCertain() || words.IsGone(l) || hasStandbys {
		return demand{}
	}
	d := l.Demand()
	return demand{int32(words.CurrentWaiters(l)), int32(l.RefusedAttempts()), d.Any()}
}

func (d demand) plus(o demand) demand {
	return demand{d.waiters + o.waiters, d.refused + o.refused, d.likely || o.likely}
}

func compareGroups(a, b *GroupRow) int { return strings.Compare(a.Pattern, b.Pattern) }

// Filter returns the filter text, such as "order:* is:problem", that is applied when the user opens the row.
func (g *GroupRow) Filter() string {
	glob := filter.Quote(mute.GlobOf(g.Pattern))
	if g.hasAllDegraded {
		return "state:" + string(inspect.StatusDegraded)
	}
	// The leak's row also counts suspects, which no filter by status would match. So list the whole group.
	if g.isLargeLeak() {
		return glob
	}
	// The row's locks are stuck as part of a problem that is reported on another lock. The filter is:problem would
	// match only that other lock, so filter by the status instead.
	if words.HasAlarmElsewhere(g.problem.Value) {
		return glob + " state:" + string(g.problem.Value.Name)
	}
	if g.problem.Known {
		return glob + " is:problem"
	}
	return glob
}

func (g *GroupRow) badge(sc *screen.Context) (draw.Style, text.Safe) {
	if g.problem.Known {
		return sc.Badge(g.problem.Value)
	}
	return sc.Dim, sc.Glyph.Group + " GROUP"
}

func sparkline(sc *screen.Context, counts []int64) (line text.Safe) {
	levels := strings.Split(string(sc.Glyph.Levels), "")
	most := max(1, slices.Max(counts))
	for _, n := range counts {
		line += text.Clean(levels[(n*int64(len(levels)-1)+most-1)/most])
	}
	return line
}

// activityFact returns the panel's line on a group's acquisitions per minute, or the zero Fact if that rate is 0.
func activityFact(sc *screen.Context, a *activity) words.Fact {
	n := perMinute(a.acquisitions())
	if n == 0 {
		return words.Fact{}
	}
	recent := text.Steady(periods * period)
	ended := fn.OnlyIf(slices.Max(a.holds[:]) > 0, "; ended in the last "+recent+": "+sparkline(sc, a.holds[:]))
	return words.Fact{Label: "activity", Text: "at least " + text.Count(n) + " acquisitions/min" + ended}
}

// head returns the first line of the panel for a group without a problem, which counts its keys.
func (g *GroupRow) head(sc *screen.Context) words.Fact {
	mayBeUnseen := g.held+g.possible == 0 && sc.MayMissLocks()
	if mayBeUnseen || sc.Quorum().HidesAllLocks() {
		return words.Fact{Label: "GROUP", Text: "dlock cannot tell how many of its locks are held"}
	}
	locks := fn.OnlyIf(!g.hasOnlyPossibleLocks(), words.Plural(g.held, "lock", "locks")+" without a problem")
	possible := fn.OnlyIf(g.possible > 0, words.PossibleLocks(g.possible))
	return words.Fact{Label: "GROUP", Text: words.Join(", and ", locks, possible)}
}

func groupPanel(sc *screen.Context, g *GroupRow) infoPanel {
	if g.isLargeLeak() {
		return leakPanel(sc, g)
	}
	if g.hasAllDegraded {
		return degradedPanel(sc, g)
	}
	chip := sc.Strong
	concern := needsNoAction // the panel's border already offers the key that opens the group
	if g.problem.Known {
		chip, _ = g.badge(sc)
		concern = isTrouble
	}
	b := words.Brief{
		Head: g.head(sc),
		Do:   words.Fact{Kind: words.FactAction, Label: "action", Text: "Press enter to list them."},
	}
	if s := g.problem.Value; g.problem.Known {
		b.Head = words.Fact{
			Label: words.StatusWord(s),
			Text:  words.Plural(g.held, "more lock", "more locks") + ": " + words.StatusMeaning(s.Name),
		}
	}

	usual := text.Safe("unknown: no hold has ended yet")
	s := g.stats
	if s != nil && s.Holds() > 0 {
		longest := fn.OnlyIf(s.Max > 0, "; longest about "+text.Duration(s.Max))
		usual = cmp.Or(words.UsualHold(s, sc.Snap.Interval), "unknown: no hold was timed") + longest
	}
	b.Facts = []words.Fact{
		{Label: "usually", Text: usual},
		activityFact(sc, &g.activity),
		{Label: "note", Text: "most holds shorter than a refresh are not counted"},
	}
	// A quiet group still shows its activity and usual hold time, which help to tell data from a large leak.
	if g.isQuiet {
		why := words.Fact{Label: "note", Text: "many last for hours; none has a known waiter or renewals"}
		b.Facts = []words.Fact{why, activityFact(sc, &g.activity), {Label: "usually", Text: usual}}
	}
	if growth := g.activity.growth(); growth > 0 {
		b.Facts = slices.Insert(b.Facts, 0, words.Fact{
			Label: "growth",
			Text:  words.Rate(growth) + " more locks are acquired than end",
		})
	}
	onlyExpires := g.stats != nil && g.stats.Expired > 0 && g.stats.Released == 0
	if onlyExpires && !g.isQuiet && sc.Target().OnRedis() {
		b.Facts = slices.Insert(b.Facts, 1,
			words.Fact{
				Label: "hint",
				Kind:  words.FactAction,
				Text:  "If they are not meant to expire, press o: a trace shows late releases.",
			})
	}

	return infoPanel{
		title:   words.Prose(g.Pattern),
		remark:  groupKeys(sc, g),
		chip:    chip,
		brief:   b,
		concern: concern,
	}
}

// Problem reports whether row i is a lock with a problem, or a group's row that stands for locks with a problem.
func (v *View) Problem(i int) bool {
	l := v.sortedAs(i)
	return l != nil && l.Status().Problem()
}

// sortedAs returns the lock by which row i is sorted: the row's own lock, or for a group's row its first lock with a
// problem. It is nil for a row of a group's healthy locks.
func (v *View) sortedAs(i int) *inspect.Lock {
	if g := v.groupAt(i); g != nil {
		return g.first
	}
	return v.LockAt(i)
}
