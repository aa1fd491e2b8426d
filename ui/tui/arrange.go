package tui

import (
	"dlock/inspect"
	"dlock/ui/tui/internal/lockview"
	"dlock/ui/tui/internal/screen"
)

// manyLocks is from how many locks on they are put in order outside the loop,
// which would keep a key waiting.
const manyLocks = 4000

// arrangement is what is to be put in order now: the locks of a snapshot. Under
// an open dialog and a resting hand rows do not move.
func (a *App) arrangement(s inspect.Snapshot, fresh bool) lockview.Arrangement {
	a.locks.OtherLists = len(a.onView()) - 1
	// A recorder may have stopped reading a free key, and then finds its next hold only by the scan.
	mayLackHolds := a.recorded() && !s.Scan.AsOf.IsZero()
	if len(s.Locks) < manyLocks && !mayLackHolds { // it reads each lock, in the event loop
		s = a.locks.WithFreeLocks(s)
	}
	s = a.locks.WithNarratedLocks(s)
	return a.locks.Arrangement(a.dismissed.apply(a.mutes.apply(s, a.locks.Folds)), !fresh && (a.asking() || a.locks.CursorJustMoved(a.now)))
}

// reorder puts the rows in order, and the snapshot on the screen with them:
// at once, or with many locks as soon as it is done. One order is worked on at
// a time, and of those that are asked for meanwhile the newest is next.
func (a *App) reorder(o lockview.Arrangement) cmd {
	if len(o.Snap.Locks) < manyLocks {
		a.place(o.Arrange())
		return nil
	}
	if a.arranging {
		a.next = &o
		return nil
	}
	a.arranging = true
	return a.backend.arrange(o)
}

// onArranged takes rows from outside the loop.
func (a *App) onArranged(r lockview.Arranged) cmd {
	a.arranging = false
	if !a.locks.Outdated(r) && a.database.owns(&r.Snap) && (!a.paused || r.Snap.Seq <= a.shown.Seq) {
		a.place(r)
	}
	if next := a.next; next != nil {
		a.next = nil
		return a.reorder(*next)
	}
	return nil
}

// place shows a snapshot with its rows in order.
func (a *App) place(r lockview.Arranged) {
	a.shown, a.loaded, a.counts, a.lost = r.Snap, true, r.Counts, r.Lost
	a.locks.SetRows(r)
	a.advice.awaitsRows = false
	a.reserveLeaderRows()
	a.locks.UpdateHandovers(&a.handovers, r.Snap.At)
	a.detail.SetData(&a.shown, a.shownTime())
	if a.traced != nil || a.recorded() {
		a.events.UpdateClients(&a.shown)
	}
	a.events.SetData(&a.shown)
	a.fillView()
}

// reserveLeaderRows counts the missing leaders of all deployments that share the table.
func (a *App) reserveLeaderRows() {
	var rows lockview.LeaderRows
	for _, one := range a.onView() {
		rows.Add(one.locks, &one.shown)
	}
	for _, one := range a.onView() {
		one.locks.SetLeaderRows(rows)
	}
}

// fillView gives data to the view on the screen, if it is one of those that
// load it: at once, or with many locks as soon as it is done.
func (a *App) fillView() {
	g, _ := a.pane().(screen.Loader)
	if g == nil {
		a.loadedTurn = a.turned // there is nothing to wait for
	}
	if !a.loaded || g == nil {
		return
	}
	snap, turned := a.shown, a.turned
	work := g.Load(&snap, a.shownTime())
	a.toLoad = func() func() {
		take := work()
		return func() {
			take()
			a.loadedTurn = turned
		}
	}
	if len(snap.Locks) < manyLocks {
		a.toLoad()()
		a.toLoad = nil
	}
}

// startLoad starts what is to be loaded outside the loop, one thing at a time.
func (a *App) startLoad() cmd {
	if a.loading || a.toLoad == nil {
		return nil
	}
	work := a.toLoad
	a.loading, a.toLoad = true, nil
	return a.backend.load(work)
}

func (a *App) inOverview() bool { return a.view == viewLocks && a.locks.Overview(&a.shown, &a.counts) }
