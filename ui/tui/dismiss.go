package tui

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/fn"
)

// dismissals are the lost locks that the user has taken off the list, each with the time at which
// it went missing. A lock that is acquired or lost again is listed again.
type dismissals map[inspect.ID]time.Time

// apply returns the snapshot without those locks.
func (d dismissals) apply(s inspect.Snapshot) inspect.Snapshot {
	if len(d) > 0 {
		s.Locks = slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool {
			return l.State == inspect.Expired && !l.GoneAt.IsZero() && l.GoneAt.Equal(d[l.ID])
		})
	}
	return s
}

func (a *App) noDismissal() text.Safe {
	if l := a.subject(); l != nil {
		return fn.OnlyIf(l.State != inspect.Expired || l.GoneAt.IsZero(), "only a lock that is gone can be cleared")
	}
	return a.noSubject()
}

func (a *App) dismiss() cmd {
	l := a.subject()
	if a.dismissed == nil {
		a.dismissed = make(dismissals)
	}
	a.dismissed[l.ID] = l.GoneAt
	a.leaveRow(l.ID)
	a.tell("cleared; its events are still in view 3")
	return a.fillLocks()
}

// leaveRow chooses a neighbour of the selected lock. If the chosen row left the list, the cursor would go to the top.
func (a *App) leaveRow(id inspect.ID) {
	a.chooseRow()
	a.move(draw.Down)
	selected, _ := a.locks.Selected()
	isInSameDeployment := a.fleet == nil || a.fleet.focus == a
	isLastRow := selected == id && isInSameDeployment
	if isLastRow {
		a.move(draw.Up)
	}
}
