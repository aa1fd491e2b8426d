package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// A leak of more than [handful] locks is one problem, and gets one row. A smaller leak, such as the few locks of one
// dead worker, keeps a row for each lock, since those rows matter more than the healthy locks that could replace them.

// largeLeaks returns a row, with its counts still zero, for each leak that has had more than [handful] locks at some
// time within the last [keepsRowFor].
func (f *folder) largeLeaks(o *Arrangement) (rows []*GroupRow) {
	if !o.folds {
		return nil
	}
	locks := o.Snap.Locks
	var sizes map[*group]int
	for _, i := range f.ranked {
		g := f.members.Values[i].group
		lead := f.cases[locks[i].ID]
		isLead := lead.current && lead.LeadsLeak()
		if !isLead || leakOfGroup(rows, g) != nil {
			continue
		}
		if sizes == nil {
			sizes = f.leakSizes(locks)
		}
		if sizes[g] > handful {
			g.largeLeakAt = f.at
		}
		if f.isRecent(g.largeLeakAt) {
			g.leakIndex = len(rows)
			leak := inspect.Known(lead.Hold)
			if lead.Hold.Name != inspect.StatusLeak { // that lock has its own row, for the exporter's problem
				leak.Value = lead.Lock.WithoutReportedProblem().HoldStatus()
			}
			rows = append(rows, &GroupRow{Pattern: g.pattern, problem: leak, first: locks[i], firstCase: lead})
		}
	}
	return rows
}

func leakOfGroup(leaks []*GroupRow, g *group) *GroupRow {
	if g.leakIndex >= len(leaks) || leaks[g.leakIndex].Pattern != g.pattern {
		return nil
	}
	return leaks[g.leakIndex]
}

// leakSizes counts the locks of all leaks in one pass, since hundreds of groups may leak at once.
func (f *folder) leakSizes(locks []*inspect.Lock) map[*group]int {
	sizes := make(map[*group]int)
	for i := range f.members.Values {
		m := &f.members.Values[i]
		if isInLeak(locks[i], m) {
			sizes[m.group]++
		}
	}
	return sizes
}

// isInLeak reports whether a lock would be counted in the shared row of a leak, if its group has such a row. That is so
// for a leaked lock, and for a suspect without a known waiter. A lock with any other problem needs its own row.
func isInLeak(l *inspect.Lock, m *member) bool {
	if m.problem {
		name := l.HoldStatus().Name
		return name == inspect.StatusLeak || name == inspect.StatusLeaked
	}
	return m.isSuspect && !m.over && !l.Demand().Certain()
}

// leakRowOf returns the element of leaks that counts lock l, or nil if l is not part of any of those leaks.
func leakRowOf(leaks []*GroupRow, l *inspect.Lock, m *member) *GroupRow {
	if len(leaks) == 0 || !isInLeak(l, m) {
		return nil
	}
	return leakOfGroup(leaks, m.group)
}

// countShared adds a lock to the row of a leak, or to that of the degraded locks.
func (g *GroupRow) countShared(m *member) {
	if m.problem {
		g.count(m)
	} else {
		g.suspects++
	}
}

func (g *GroupRow) isLargeLeak() bool {
	return g.firstCase != nil && g.problem.Value.Name == inspect.StatusLeak
}

// leadsLargeLeak reports whether l, which may be nil, represents a leak of more than [handful] locks. Only one lock of
// a leak has the status StatusLeak. That lock has its own row, in place of a [GroupRow], if the leak's other locks are
// listed under another problem, such as a missing TTL.
func leadsLargeLeak(sc *screen.Context, l *inspect.Lock) bool {
	return l != nil && l.Status().Name == inspect.StatusLeak && sc.Verdict(l).LeakSize() > handful
}

// LeakAge returns an age such as "5m" if the selected row is a large leak, and the panel advises releasing the leak's
// locks that are older than that age. Otherwise it returns "".
func (v *View) LeakAge(sc *screen.Context) string {
	first := v.SelectedLock(sc.Snap)
	g := v.SelectedGroup()
	if g != nil && g.isLargeLeak() {
		first = g.first
	} else if !leadsLargeLeak(sc, first) {
		return ""
	}
	verdict := onLeakRow(sc).Verdict(first)
	if !verdict.EndsLeak {
		return ""
	}
	return verdict.OverdueAge()
}

// onLeakRow returns a copy of the context in which verdicts describe a whole leak.
func onLeakRow(sc *screen.Context) *screen.Context {
	ofRow := *sc
	ofRow.OnLeakRow = true
	return &ofRow
}

// leakPanel is the panel of the leak's first lock, without the facts that concern only that lock.
func leakPanel(sc *screen.Context, g *GroupRow) infoPanel {
	p := panelOf(onLeakRow(sc), g.first)
	p.title = words.Prose(g.Pattern)
	p.remark = groupKeys(sc, g)
	p.chart = nil
	p.brief.Facts = slices.DeleteFunc(p.brief.Facts, func(f words.Fact) bool {
		return f.Kind == words.FactHolder || f.Kind == words.FactExpiry || f.Kind == words.FactNote
	})
	return p
}
