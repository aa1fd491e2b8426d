package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// When a node restarts without its data, every lock acquired earlier loses that node's vote, so locks of all groups can
// become degraded at once. They have the same cause and remedy, so they share one row if there are many. A degraded
// lock that also has another problem, or is a suspect, keeps its own row.

// anyGroup is the pattern of the shared row if its locks belong to several groups.
const anyGroup = "*"

func (m *member) mayShareDegradedRow() bool { return m.isOnlyDegraded && !m.isSuspect }

// degradedRow returns the row that the degraded locks share, with its counts still zero, or nil if few locks are
// degraded. The row appears above [handful] locks and stays until only [fewKeys] are left, so that it does not flicker.
func (f *folder) degradedRow(o *Arrangement) *GroupRow {
	row := &GroupRow{problem: inspect.Known(inspect.CopiesDegraded.Status()), hasAllDegraded: true}
	count := 0
	for i := range f.members.Values {
		m := &f.members.Values[i]
		if !m.mayShareDegradedRow() {
			continue
		}
		count++
		row.mayStayDegraded = row.mayStayDegraded || o.Snap.Locks[i].MayStayDegraded()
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

// sharedRowOf returns the row that counts a lock: that of its leak, or else that of the degraded locks. It is nil if
// neither applies.
func sharedRowOf(l *inspect.Lock, m *member, leaks []*GroupRow, degraded *GroupRow) *GroupRow {
	leak := leakRowOf(leaks, l, m)
	if leak == nil && m.mayShareDegradedRow() {
		return degraded
	}
	return leak
}

// IsOfOneGroup is false if the row stands for locks of several groups. Its pattern must then not be used to select
// keys.
func (g *GroupRow) IsOfOneGroup() bool { return !g.hasAllDegraded || g.Pattern != anyGroup }

func degradedPanel(sc *screen.Context, g *GroupRow) infoPanel {
	chip, _ := g.badge(sc)
	status := g.problem.Value
	locks := words.Plural(g.held, "lock is ", "locks are ")
	advice := diagnosis.DegradedAdvice(g.held, g.mayStayDegraded || g.first.MayStayDegraded())
	return infoPanel{
		title:   words.Prose(g.Pattern),
		remark:  groupKeys(sc, g),
		chip:    chip,
		concern: isTrouble,
		brief: words.Brief{
			Head:  words.Fact{Label: words.StatusWord(status), Text: locks + words.StatusMeaning(status.Name)},
			Facts: []words.Fact{{Label: "votes", Text: "each loses its quorum if one of its nodes fails"}},
			Do:    words.Fact{Kind: words.FactAction, Label: "action", Text: advice},
		},
	}
}
