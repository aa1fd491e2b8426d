package tui

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/releasedialog"
	"dlock/ui/tui/internal/screen"
)

// The panel advises a check of a lock's holder, and then X. The user leaves for that check, and the cursor may follow
// another problem meanwhile. This file keeps X from acting on that other row unnoticed.

// rowID identifies a row of the table of locks among all deployments.
type rowID struct {
	deployment *App
	id         inspect.ID
}

// shownRow is a row as it was on the screen.
type shownRow struct {
	rowID
	lock *inspect.Lock // nil for the row of a group
	// group is the pattern of the row's group, or "" if it has locks of several.
	group string
}

// hasOtherHolder reports whether a row shows the same lock with a holder of another name, whom the user has not checked.
// The holders of a convoy change all the time, and none of them is its problem.
func (r shownRow) hasOtherHolder(other shownRow) bool {
	if r.rowID != other.rowID || r.lock == nil || other.lock == nil || r.lock.Status().Name == inspect.StatusConvoy {
		return false
	}
	name := lockdesc.HoldersOf(r.lock).First().Name
	otherName := lockdesc.HoldersOf(other.lock).First().Name
	return name != "" && otherName != "" && name != otherName
}

func (r shownRow) isSameAs(other shownRow) bool {
	return r.rowID == other.rowID && !r.hasOtherHolder(other)
}

// maxAdvised bounds the log of a view that is left alone for days.
const maxAdvised = 100

// adviceLog has the rows on which the panel has advised since the user last chose one. All deployments share it.
type adviceLog struct {
	advised []shownRow // the latest last
	// awaitsRows says that the table still has the rows from before a new filter.
	awaitsRows bool
	// releasedAt is the time of the last release. Older snapshots still advise it.
	releasedAt time.Time
}

func (log *adviceLog) recordChoice() { log.advised = nil }

// recordRelease ends the advice that the user has now acted on.
func (log *adviceLog) recordRelease(at time.Time) {
	log.advised = nil
	log.releasedAt = at
}

func (log *adviceLog) add(row shownRow) {
	log.advised = slices.DeleteFunc(log.advised, func(r shownRow) bool { return r.isSameAs(row) })
	if len(log.advised) == maxAdvised {
		log.advised = slices.Delete(log.advised, 1, 2) // the first is the likeliest to be under a check
	}
	log.advised = append(log.advised, row)
}

// chooseRow makes the row under the cursor the user's choice, which the cursor then stays on.
func (a *App) chooseRow() {
	a.locks.MovedAt = a.now
	a.advice.recordChoice()
}

// chooseNextRow makes the row that a new filter is about to select the user's choice.
func (a *App) chooseNextRow() {
	a.advice.recordChoice()
	a.advice.awaitsRows = a.loaded
}

// chooseByFilter sets a filter by which the user asks for certain locks. A preset does not do that, and neither does
// text that is still being typed.
func (a *App) chooseByFilter(s string) cmd {
	if s != "" && a.activeFilter() == &a.locks.Filter {
		a.chooseNextRow()
	}
	return a.setFilter(s)
}

// selectedRow is the row that X would act on.
func (a *App) selectedRow() (row shownRow, exists bool) {
	row = shownRow{rowID: rowID{deployment: a}, lock: a.subject()}
	switch {
	case row.lock != nil:
		row.id = row.lock.ID
	case a.view == viewLocks && a.locks.SelectedGroup() != nil:
		row.id, _ = a.locks.Selected()
		row.id.DB = a.shown.Target.DB
	default:
		return row, false
	}
	patterns := a.selectedPatterns()
	if patterns != nil {
		row.group = patterns[0]
	}
	return row, true
}

// followAdvice runs after each message, and records what the screen then shows.
func (a *App) followAdvice() {
	log := a.advice
	isCovered := a.isModal() || a.help != nil || a.menu != nil
	isOutdated := log.awaitsRows || !a.paused && a.shown.At.Before(log.releasedAt)
	if isCovered || isOutdated || a.inOverview() {
		return
	}
	row, exists := a.selectedRow()
	if exists && a.advisesOn(row) {
		log.add(row)
	}
}

// advisesOn reports whether the panel of the selected row may send the user to check a holder, and then to press X.
// It advises no release of a suspect, so one counts only if the user has chosen it.
func (a *App) advisesOn(row shownRow) bool {
	l := row.lock
	switch {
	case l == nil:
		return a.leakAge() != ""
	case l.State == inspect.Expired:
		return false
	}
	c, isListed := a.locks.CaseOf(l)
	if l.Status().Problem() || isListed && c.Class() == diagnosis.Problem {
		return true
	}
	isReportedGone := len(a.inquiries) > 0 && a.screenContext().HolderState(l) == holder.Gone
	return isReportedGone || isListed && !a.locks.NothingChosen()
}

// cursorNotice comes before the release of a row that the view has selected after its advice on others.
type cursorNotice struct {
	selected shownRow
	earlier  []shownRow // the latest first
}

// noticeBeforeRelease is nil if X needs no notice.
func (a *App) noticeBeforeRelease() *cursorNotice {
	selected, exists := a.selectedRow()
	if !exists || a.view != viewLocks {
		return nil
	}
	// A growing leak is one problem, whose locks come to share a row.
	releasesGroup := a.leakAge() != ""
	n := &cursorNotice{selected: selected}
	for _, row := range slices.Backward(a.advice.advised) {
		isInGroup := row.deployment == a && row.id.DB == selected.id.DB && row.group == selected.group
		isIncluded := row.isSameAs(selected) || releasesGroup && isInGroup
		if !isIncluded {
			n.earlier = append(n.earlier, row)
		}
	}
	if len(n.earlier) == 0 {
		return nil
	}
	return n
}

// answerCursorNotice ignores all other keys, since the user may already be typing the usual confirmation.
func (a *App) answerCursorNotice(k draw.Key) cmd {
	release := a.keys.named("release")
	switch {
	case k.Paste:
	case k.Name == "esc":
		a.cursorNotice = nil
	case slices.Contains(release.keys, k.Name):
		named := a.cursorNotice.selected
		a.cursorNotice = nil
		selected, _ := a.selectedRow()
		if named.isSameAs(selected) {
			a.chooseRow()
		} else {
			a.advice.add(named) // the cursor has moved again, which needs another notice
		}
		return release.press(a)
	}
	return nil
}

func (n *cursorNotice) render(sc *screen.Context, below []string) []string {
	shown := releasedialog.CursorNotice{Selected: n.describe(n.selected)}
	shown.IsSameLock = !slices.ContainsFunc(n.earlier, func(row shownRow) bool { return row.rowID != n.selected.rowID })
	for _, row := range n.earlier {
		shown.Earlier = append(shown.Earlier, n.describe(row))
	}
	return shown.Render(sc, below)
}

// describe adds a row's deployment and database if the same key could mean two locks.
func (n *cursorNotice) describe(row shownRow) releasedialog.NoticeRow {
	described := releasedialog.NoticeRow{Lock: row.lock, Group: row.group, Where: row.deployment.in()}
	isInOtherDatabase := func(r shownRow) bool { return r.id.DB != n.selected.id.DB }
	if slices.ContainsFunc(n.earlier, isInOtherDatabase) {
		described.Where += " in db " + words.Number(row.id.DB)
	}
	return described
}

// isModal reports whether a dialog or a notice takes all input.
func (a *App) isModal() bool { return a.dialog.Open() || a.cursorNotice != nil }
