package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// Nodes that return empty leave all older holds degraded, whatever their group. Many of those are one problem with one
// cure, so they share a row. A lock whose hold is a problem or a suspect keeps its own.

// anyGroup is the pattern of that row if its locks are of several groups.
const anyGroup = "*"

func (m *member) mayShareDegradedRow() bool { return m.isOnlyDegraded && !m.isSuspect }

// degradedRow returns that row, still empty, or nil if the locks are few. It ends at a lower count than it begins, so
// that it does not come and go.
func (f *folder) degradedRow(o *Arrangement) *GroupRow {
	row := &GroupRow{problem: inspect.Known(inspect.CopiesDegraded.Status()), hasAllDegraded: true}
	count := 0
	for i := range f.members.Values {
		m := &f.members.Values[i]
		if !m.mayShareDegradedRow() {
			continue
		}
		count++
		if row.first == nil {
			row.first = o.Snap.Locks[i]
			row.Pattern = m.group.pattern
		} else if row.Pattern != m.group.pattern {
			row.Pattern = anyGroup
		}
	}
	f.foldsDegraded = count > handful || f.foldsDegraded && count > fewKeys
	if !f.foldsDegraded || !o.folds {
		return nil
	}
	return row
}

// withDegradedRow adds the row of degraded locks, which may be nil, to those of leaks.
func withDegradedRow(leaks []*GroupRow, degraded *GroupRow) []*GroupRow {
	if degraded == nil {
		return leaks
	}
	return append(slices.Clip(leaks), degraded)
}

// sharedRowOf returns the row of a lock's leak, else that of the degraded locks if it is one of them, else nil.
func sharedRowOf(l *inspect.Lock, m *member, leaks []*GroupRow, degraded *GroupRow) *GroupRow {
	leak := leakRowOf(leaks, l, m)
	if leak == nil && m.mayShareDegradedRow() {
		return degraded
	}
	return leak
}

// IsOfOneGroup is false if the row stands for locks of several groups, so that its pattern must not select any keys.
func (g *GroupRow) IsOfOneGroup() bool { return !g.hasAllDegraded || g.Pattern != anyGroup }

func degradedPanel(sc *screen.Context, g *GroupRow) infoPanel {
	chip, _ := g.badge(sc)
	status := g.problem.Value
	locks := words.Plural(g.held, "lock is ", "locks are ")
	return infoPanel{
		title:   words.Prose(g.Pattern),
		remark:  groupKeys(sc, g),
		chip:    chip,
		concern: isTrouble,
		brief: words.Brief{
			Head:  words.Fact{Label: words.StatusWord(status), Text: locks + words.StatusMeaning(status.Name)},
			Facts: []words.Fact{{Label: "votes", Text: "each loses its quorum if one of its nodes fails"}},
			Do:    words.Fact{Kind: words.FactAction, Label: "action", Text: diagnosis.DegradedAdvice(g.held)},
		},
	}
}
