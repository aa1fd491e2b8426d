package demoview

import (
	"slices"
	"strings"
	"time"

	"dlock/demo"
	"dlock/lockcore"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// This file has what the demo adds to the view of locks, as its [screen.Narrator].

const lanesTitle = "Critical sections"

// HasLocks reports whether the view of locks can be the first screen. A sale, and a mode whose locks dlock
// cannot read, have the workers' view in its place.
func (v *View) HasLocks() bool {
	_, hasLocks := Inspected(&v.Latest)
	return hasLocks && !v.InSale()
}

// Panel has the explanation, its tip and the results.
func (v *View) Panel(sc *screen.Context) screen.Panel {
	servers, _ := Inspected(&v.shown.Status)
	return screen.Panel{Title: "Explanation", Remark: servers, Lines: func(w, h int) []string {
		own := forProjector(sc)
		own.Layout.Width = w
		own.Layout.Boxed = false
		if !sc.Layout.Boxed { // a panel that took all free lines would move with each row above it
			whole := v.explanationPanel(own, optionalLines{watch: true, results: true})
			h = min(h, max(sc.Layout.Below-1+sc.SpareLines, whole.least))
		}
		return v.explanationLines(own, h)
	}}
}

// explanationForms are the forms of the explanation, the best first. Results give way, unless they show damage.
func (v *View) explanationForms() []optionalLines {
	whole := optionalLines{watch: true, results: true}
	withoutResults := optionalLines{watch: true}
	t := &v.shown.result
	switch {
	case v.InSale(): // its results are on its own screen
		return []optionalLines{withoutResults}
	case len(t.Broken) > 0 || t.Store.Lost > 0 || t.DoubleEntries > 0:
		return []optionalLines{whole, {results: true}, withoutResults}
	}
	return []optionalLines{whole, withoutResults}
}

// explanationLines fills h lines.
func (v *View) explanationLines(sc *screen.Context, h int) []string {
	if !v.Known {
		return []string{sc.MessageLine(sc.Dim, starting)}
	}
	for _, form := range v.explanationForms() {
		p := v.explanationPanel(sc, form)
		if p.least <= h {
			lines, _ := p.draw(h)
			return lines
		}
	}
	return draw.Fill(v.shortExplanation(sc, h), sc.Layout.Width, h)
}

// Keys names the locks of the scenes. Other scenarios and larger demos may have groups that the table folds.
func (v *View) Keys() (keys []string) {
	m := &v.shown
	hasFewLocks := m.Scenario.Name == demo.Scenarios[0].Name && len(m.Locks) <= demo.DefaultResources
	if !hasFewLocks || !m.modeInfo.Lock {
		return nil
	}
	for _, name := range m.Locks {
		keys = append(keys, lockcore.Key(lockcore.DefaultPrefix, name))
	}
	return keys
}

// ListsWaiters reports whether only the workers know who waits. A queue is whole only on a quorum of the nodes,
// and the waiters of a lock without a queue show only in a trace.
func (v *View) ListsWaiters(sc *screen.Context) bool {
	m := &v.shown
	lacksQuorum := m.noQuorum() || sc.Quorum().HidesAllLocks()
	lacksQueues := !m.queues() && !sc.Tracing
	return m.modeInfo.Locks() && (lacksQuorum || lacksQueues)
}

// Lanes draws the true critical sections in the place of the polled holds. The workers that wait follow each lane
// while the table cannot show them.
func (v *View) Lanes(
	sc *screen.Context, keys []string, nodes lanes.Chart, charts []lanes.Chart, o lanes.Options,
) (text.Safe, lanes.Picture) {
	m := &v.shown
	charts = slices.Clone(charts)
	waiting := make([][]string, len(charts))
	knowsAny := false
	for i, key := range keys {
		at := slices.IndexFunc(m.locks, func(l lockRow) bool { return l.hasKey(key) })
		if at < 0 {
			continue
		}
		knowsAny = true
		charts[i] = m.charts(m.locks[at : at+1])[0]
		charts[i].Now = nodes.Now
		waiting[i] = workerNames(m.locks[at].waiting)
	}

	if !knowsAny { // PostgreSQL has only a hash of each name, and a group has no single lock
		return "Holds", lanes.Strips(nodes, charts, o)
	}

	named := 3
	span := 15 * time.Second
	if o.Width >= 100 {
		named = 5
		span = 20 * time.Second
	}
	o.LabelWidth = chartLabelWidth
	o.Span = min(span, m.chartSpan())
	o.Since = time.Time{}
	if !sc.LanesListWaiters {
		return lanesTitle, lanes.Strips(nodes, charts, o)
	}

	o.Width -= len(" w4")*named + len("  +10")
	p := lanes.Strips(nodes, charts, o)
	p.Axis = lanes.Line{{Text: text.Fit(p.Axis.Text(), o.Width) + "  waiters"}}
	for i, workers := range waiting {
		p.Rows[i].Line = withWaiters(p.Rows[i].Line, o.Width+1, workers, named)
	}
	return lanesTitle, p
}

// hasKey reports whether this is the lock's key in Redis, or its path in a lock service.
func (l lockRow) hasKey(key string) bool {
	return key == lockcore.Key(lockcore.DefaultPrefix, l.name) || strings.HasSuffix(key, "/"+l.name)
}

// withWaiters names the first workers from column x on, and counts the others.
func withWaiters(lane lanes.Line, x int, workers []string, named int) lanes.Line {
	for _, s := range lane {
		x -= text.Width(s.Text)
	}
	lane = append(lane, lanes.Span{Text: draw.Blanks(max(0, x))})
	for _, name := range workers[:min(named, len(workers))] {
		number := screen.WorkerIndex(name) + 1
		lane = append(lane, lanes.Span{Text: " w" + words.Number(number), Series: number})
	}
	if len(workers) > named {
		lane = append(lane, lanes.Span{Text: " +" + words.Number(len(workers)-named)})
	}
	return lane
}
