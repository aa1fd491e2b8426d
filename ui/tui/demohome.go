package tui

import (
	"time"

	"dlock/ui/tui/internal/lockview"
)

// This file makes the view of locks the demo's first screen.

// watchRestart is how long after a change of mode or scenario a snapshot may still have the earlier locks.
const watchRestart = 500 * time.Millisecond

// demoExtras are what the demo adds to the table of locks.
func (vs *viewSet) demoExtras() lockview.Extras {
	return lockview.Extras{Narrator: vs.demo, QueuesFirst: true, OmitsPrefix: true, AlwaysShowsVotes: true}
}

// followDemo runs after each status of the demo. The view of locks is the first screen unless it has nothing to show.
func (a *App) followDemo() {
	s := &a.demo.Latest
	if s.Mode == "" { // the mode is changing
		return
	}
	a.locks.WorkloadBegan = s.Since.Add(watchRestart)

	home := viewDemo
	if a.demo.HasLocks() {
		home = viewLocks
	}
	if home == a.home {
		return
	}
	before := a.home
	a.home = home
	if a.from == before {
		a.from = home
	}
	if a.view == before {
		a.goTo(home)
	}
}

// hidesExplanation reports whether a chosen row's panel has the place of the demo's explanation.
func (a *App) hidesExplanation() bool {
	return a.conf.Lab != nil && a.view == viewLocks && !a.locks.NothingChosen()
}

// clearChoice takes back the choice of a row, and ends the guide of a stuck lock that is gone.
func (a *App) clearChoice() {
	a.locks.ClearChoice()
	a.stuck.until = time.Time{}
}
