package tui

import (
	"cmp"
	"slices"
	"time"

	"dlock/demo"
	"dlock/inspect"
	"dlock/lockcore"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// demoView is the demo's first screen: who holds which lock, who was inside, what
// happens, and what the ways to lock made of it.
type demoView struct {
	// List has the locks, or the workers while byWorker is set.
	draw.List[string]
	filtered
	byWorker bool
	// moved says that a key has moved the cursor; no row is marked before.
	moved bool
	// busiest are the locks on the screen until then.
	busiest []string
	// waysBack is by how many rows the table of ways is scrolled back.
	waysBack int

	// latest is the newest status and shown the one on the screen; they differ while
	// the screen is frozen.
	latest demo.Status
	shown  demoMoment
	known  bool
	news   news
	// changing are the ways and scenarios that were asked for and are not on yet.
	changing []text.Safe
}

func (v *demoView) setData(s demo.Status, now time.Time, frozen bool) {
	if !frozen || !v.known {
		before := v.shown
		v.shown = newDemoMoment(s, now)
		v.news = v.shown.nextNews(v.news, &before)
	}
	v.latest, v.known = s, true
	v.rows()
}

// changed takes the end of a change of way or scenario, whether or not the change worked.
func (v *demoView) changed(s demo.Status, now time.Time, frozen bool) {
	v.changing = v.changing[1:]
	v.setData(s, now, frozen)
}

func (v *demoView) setSize(l layout) { v.SetHeight(max(1, l.body()/3)) }

// rows are the locks and the workers that pass the filter. The list follows them.
func (v *demoView) rows() ([]demoLock, []demo.Worker) {
	locks := keep(v.filter, v.shown.locks, (*filterTerm).demoLock)
	workers := keep(v.filter, v.shown.Workers, (*filterTerm).worker)
	v.unfiltered = pick(v.byWorker, len(v.shown.Workers), len(v.shown.locks))
	v.Set(pick(v.byWorker, workerNames(workers), each(locks, func(l demoLock) string { return l.name })))
	return locks, workers
}

// Navigate moves the cursor; the first step only shows it.
func (v *demoView) Navigate(m draw.Move) {
	v.rows()
	if v.moved || m != draw.Down {
		v.List.Navigate(m)
	}
	v.moved = true
}

func (v *demoView) toggleWorkers() {
	v.byWorker, v.moved, v.List = !v.byWorker, false, draw.List[string]{}
}

// openDemoLock shows the row's lock as the inspector sees it.
func (a *App) openDemoLock() cmd {
	v := &a.demo
	_, workers := v.rows()
	name, _ := v.Selected()
	if w, _ := draw.Current(&v.List, workers); v.byWorker {
		name = w.Resource
	}
	key := lockcore.Key(lockcore.DefaultPrefix, name)
	l := first(a.shown.Locks, func(l *inspect.Lock) bool { return l.ID.Key == key })
	switch {
	case name == "":
		return a.complain("no lock is selected")
	case elsewhere(v.shown.Mode) != "":
		return a.complain(elsewhere(v.shown.Mode))
	case l == nil:
		return a.tell(words.Name(name) + " was free at the inspector's last look")
	}
	a.openLock(*l)
	return nil
}

// panel is one part of the demo's screen.
type panel struct {
	title text.Safe
	// want is how many lines it would fill, and least how many it is worth
	// having with, the title excluded.
	want, least int
	// rank is the order in which panels get that: the first ones surely do.
	rank int
	draw func(h int) (lines []string, remark text.Safe)
}

// shareLines divides h lines among panels, each with chrome lines of its own:
// first each gets what it is worth having with, by rank, then what it wants,
// and the last gets what is left. A panel that gets nothing is left out.
func shareLines(panels []panel, h, chrome int) []int {
	room := make([]int, len(panels))
	order := make([]int, len(panels))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int { return panels[i].rank - panels[j].rank })
	last := -1
	for _, i := range order {
		if need := min(panels[i].least, panels[i].want) + chrome; need <= h {
			room[i], last = need, max(last, i)
			h -= need
		}
	}
	for i, p := range panels {
		if room[i] > 0 {
			more := max(0, min(h, p.want+chrome-room[i]))
			room[i] += more
			h -= more
		}
	}
	if last >= 0 {
		room[last] += h
	}
	return room
}

func (v *demoView) view(sc *scene) []string {
	if !v.known {
		return []string{draw.NewLine(sc.lay.w).Add(sc.Dim, "  Asking the demo.").String()}
	}
	// Without boxes the last line is that of the messages. A message covers the line,
	// so that nothing else moves.
	h := sc.lay.body() + pick(sc.lay.boxed, 0, 1)
	panels := v.panels(sc)
	var out []string
	for i, room := range shareLines(panels, h, sc.lay.chrome()) {
		if room > 0 {
			lines, remark := panels[i].draw(room - sc.lay.chrome())
			out = append(out, sc.framedIn(room, panels[i].title, remark, lines)...)
		}
	}
	return out
}

// panels are the parts of the screen, from the top.
func (v *demoView) panels(sc *scene) []panel {
	m := &v.shown
	locks, workers := v.rows()
	wide := sc.lay.w >= 160
	// Six locks leave room for all other parts; a tall screen takes more.
	most := pick(sc.lay.h < 18, 5, 6+max(0, sc.lay.h-50)/2)
	shown, cursor, part := v.choose(sc, locks, most)
	picture := m.picture(shown)
	var out []panel
	if v.byWorker {
		out = append(out, v.workersPanel(sc, workers))
	} else {
		out = append(out, v.locksPanel(sc, shown, cursor, part, pick(wide, picture, nil)))
	}
	if len(shown) > 0 && (!wide || v.byWorker) {
		out = append(out, picture.panel(sc))
	}
	compared := sc.lay.boxed && sc.lay.h >= 34
	out = append(out, v.newsPanel(sc, !compared))
	if wide && sc.lay.h >= 40 && !v.byWorker {
		out = append(out, v.workersPanel(sc, workers))
	}
	if compared {
		out = append(out, v.waysPanel(sc))
	}
	return out
}

// choose cuts the locks down to the most that fit: those around the cursor, and before
// there is a cursor those with the most waiters. part says which these are.
func (v *demoView) choose(sc *scene, locks []demoLock, most int) (shown []demoLock, cursor int, part text.Safe) {
	if v.moved && !v.byWorker {
		v.SetHeight(most)
		shown, cursor = draw.Visible(&v.List, locks)
		return shown, cursor, v.Position("")
	}
	ranked := slices.Clone(locks)
	slices.SortStableFunc(ranked, func(a, b demoLock) int {
		// Of equals those stay that are there, so that the eye can follow them.
		return cmp.Or(firstIf(a.paused(), b.paused()), b.wanted(v.shown.now)-a.wanted(v.shown.now),
			firstIf(slices.Contains(v.busiest, a.name), slices.Contains(v.busiest, b.name)))
	})
	v.busiest = each(ranked[:min(most, len(ranked))], func(l demoLock) string { return l.name })
	shown = slices.DeleteFunc(slices.Clone(locks), func(l demoLock) bool { return !slices.Contains(v.busiest, l.name) })
	if len(shown) > 0 && !v.byWorker {
		v.SelectID(shown[0].name)
	}
	return shown, -1, onlyIf(len(locks) > most, words.Number(most)+" of "+words.Number(len(locks))+", most wanted; "+sc.Glyph.UpDown+" scroll")
}

// newsPanel says what happens and what to press next. Lines to spare list what is
// broken and what was done.
func (v *demoView) newsPanel(sc *scene, withTally bool) panel {
	m, n := &v.shown, v.news
	if len(v.changing) > 0 {
		n = news{text: "Changing to " + v.changing[len(v.changing)-1] + ": the workers first leave their locks."}
	}
	line := func() *draw.Line { return draw.NewLine(sc.lay.inner()).To(1) }
	lines := draw.Hanging(line(), 1, sc.Plain, n.text)
	var last []string
	if withTally {
		last = []string{m.soFar(sc, line()).String()}
	}
	least := max(len(lines)+len(last), pick(sc.lay.boxed, 3, 0))
	for i, t := range n.tips {
		lines = append(lines, line().Add(sc.Dim, pick[text.Safe](i == 0, "press ", "      ")).Add(sc.Key, t.keys).Add(sc.Plain, "  "+t.does).String())
	}
	want := max(len(lines)+len(last), pick(sc.lay.h >= 40, 6, 4))
	return panel{title: "What happens", least: least, want: want, rank: 1, draw: func(h int) ([]string, text.Safe) {
		if h -= len(last); h >= 6 {
			lines = draw.Fill(lines, sc.lay.inner(), max(len(lines), 4))
			if len(m.Faults) > 0 {
				lines = append(lines, line().Add(sc.Dim, "broken now: ").Add(sc.Plain, text.Join(each(m.Faults, faultText), ", ")).String())
			}
			for _, e := range slices.Backward(m.Events[max(0, len(m.Events)-h):]) {
				lines = append(lines, line().Add(sc.Dim, words.Clock(e.At, false)+"  "+words.Prose(e.Text)).String())
			}
		}
		return append(draw.Fill(lines, sc.lay.inner(), h), last...), ""
	}}
}

func faultText(f demo.ActiveFault) text.Safe {
	return words.Join(" ", words.Prose(f.Name), words.Prose(f.Target), onlyIf(f.By != 0, words.Prose(f.By.String())), onlyIf(f.Pending, "once inside"))
}

// firstWithin is the first form of a text that has at most w cells, else the last.
func firstWithin(w int, forms ...text.Safe) text.Safe {
	i := slices.IndexFunc(forms, func(s text.Safe) bool { return text.Width(s) <= w })
	return forms[pick(i < 0, len(forms)-1, i)]
}
