package releasedialog

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"dlock/inspect/release"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// The summary of a list has what a user needs to confirm it without reading each row.

// maxHolderLines leaves room for some rows on a screen of 24 lines.
const maxHolderLines = 4

// holderSummary is the locks of one holder, or of all that have no name.
type holderSummary struct {
	name  text.Safe
	locks []*attempt
}

// byHolder returns the holders with the most locks first. The last stands for all that have no line of their own.
func byHolder(sc *screen.Context, asked []*attempt) (holders []holderSummary) {
	locksOf := make(map[text.Safe][]*attempt)
	for _, t := range asked {
		name := text.Safe("unknown holder")
		client := lockdesc.ClientOf(&t.lock, new(t.owner()))
		if client.IsKnown() {
			name = client.ID(sc.Format())
		}
		locksOf[name] = append(locksOf[name], t)
	}
	for _, name := range slices.Sorted(maps.Keys(locksOf)) {
		holders = append(holders, holderSummary{name, locksOf[name]})
	}
	slices.SortStableFunc(holders, func(a, b holderSummary) int { return cmp.Compare(len(b.locks), len(a.locks)) })
	if len(holders) <= maxHolderLines {
		return holders
	}

	others := holders[maxHolderLines-1:]
	rest := holderSummary{name: text.Count(len(others)) + " other holders"}
	for _, h := range others {
		rest.locks = append(rest.locks, h.locks...)
	}
	return append(holders[:maxHolderLines-1], rest)
}

// ages is the range of those that are known.
func (h holderSummary) ages(sc *screen.Context) text.Safe {
	known := fn.Map(h.locks, func(t *attempt) lockdesc.Age { return t.listedAge(sc.Wall) })
	known = slices.DeleteFunc(known, func(a lockdesc.Age) bool { return !a.IsKnown() })
	if len(known) == 0 {
		return "age unknown"
	}

	byStart := func(a, b lockdesc.Age) int { return shownStart(a).Compare(shownStart(b)) }
	youngest := slices.MaxFunc(known, byStart).HeldFor(sc.Format())
	oldest := slices.MinFunc(known, byStart).HeldFor(sc.Format())
	unknown := len(h.locks) - len(known)
	return "age " + youngest + fn.OnlyIf(oldest != youngest, " to "+oldest) +
		fn.OnlyIf(unknown > 0, "; "+text.Count(unknown)+" unknown")
}

func shownStart(a lockdesc.Age) time.Time {
	since, _ := a.Shown()
	return since
}

// listedAge is the age that the view shows, unless a watch has proven more.
func (t *attempt) listedAge(now time.Time) lockdesc.Age {
	shown := lockdesc.AgeOf(new(t.withHistory().WithoutEarlierHolders(now)), now)
	watched := t.evidence.Lock
	if watched != nil && (!shown.IsKnown() || shownStart(shown).After(watched.HeldSince)) {
		return lockdesc.AgeOf(watched, now)
	}
	return shown
}

func renderHolders(sc *screen.Context, p *draw.Page, asked []*attempt) {
	holders := byHolder(sc, asked)
	count := func(h holderSummary) text.Safe { return words.Plural(len(h.locks), "lock", "locks") }
	nameW := draw.Widest(holders, 0, p.Width/3, func(h holderSummary) text.Safe { return h.name })
	countW := draw.Widest(holders, 0, p.Width, count)
	for _, h := range holders {
		l := draw.NewLine(p.Width).Add(sc.Strong, "  "+sc.FitMiddle(h.name, nameW))
		p.Add(l.Add(sc.Plain, "  "+sc.Fit(count(h), countW)+"  "+h.ages(sc)).String())
	}
}

// renderWatchedAge states the age of a release by age, and counts the locks that may be jobs which outlast it.
func (d *releaseDialog) renderWatchedAge(sc *screen.Context, p *draw.Page, asked []*attempt) {
	if d.watch == nil || d.watch.Conditions.HeldFor == 0 || len(asked) == 0 || asked[0].MayBeInUse() {
		return
	}
	locks := make(map[release.Youth]int)
	for _, t := range asked {
		locks[t.evidence.Youth]++
	}
	age := "Each was held for at least " + text.Exact(d.watch.Conditions.HeldFor) + "."
	young := locks[release.KnownYoung] + locks[release.MayBeYoung]
	if young == 0 {
		p.Text(sc.Plain, age)
		return
	}
	reached := fn.OnlyIf(locks[release.MayBeYoung] > 0, " may have") + " reached that age only during the watch"
	p.Text(sc.Weak, age+" "+text.Count(young)+reached+", as would a long job that does not renew its lock.")
}
