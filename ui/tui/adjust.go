package tui

import (
	"cmp"
	"slices"
	"time"

	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockview"
)

// What changes how the views show their data: order, pause, interval, zoom.

func (a *App) togglePause() cmd {
	a.paused = !a.paused
	if a.paused {
		a.pausedAt = a.now
		return nil
	}
	return a.reorder(a.arrangement(a.live, false))
}

// intervals are the steps of + and -.
var intervals = []time.Duration{
	500 * time.Millisecond,
	time.Second,
	2 * time.Second,
	5 * time.Second,
	10 * time.Second,
	30 * time.Second,
}

// neighbour is the step above or below a value, which need not be a step itself;
// the value where there is none.
func neighbour[T cmp.Ordered](steps []T, now T, above bool) T {
	i, found := slices.BinarySearch(steps, now)
	if above && found {
		i++
	} else if !above {
		i--
	}
	if i < 0 || i >= len(steps) {
		return now
	}
	return steps[i]
}

func (a *App) changeInterval(longer bool) cmd {
	now := a.live.Interval
	next := neighbour(intervals, now, longer)
	if next == now {
		return a.tell("refreshing every " + words.Interval(now) + " (limit reached)")
	}
	return a.looksEvery(next)
}

func (a *App) looksEvery(d time.Duration) cmd {
	a.tell("refreshing every " + words.Interval(d))
	return batch(fn.Map(a.onView(), func(o *App) cmd {
		o.live.Interval = d
		o.shown.Interval = d
		return o.backend.setInterval(d)
	})...)
}

func (a *App) readAgain() cmd {
	a.tell("refreshing" + fn.OnlyIf(a.paused, "; the screen is paused, press Z to resume"))
	return batch(fn.Map(a.onView(), func(o *App) cmd { return o.backend.refresh() })...)
}

func (a *App) sortLocks(by lockview.Order, reverse bool) cmd {
	a.locks.By = by
	a.locks.Reverse = reverse
	a.locks.Resorted = true
	a.locks.ClearChoice() // the user has not selected the first row, so the list must not follow it
	return a.fillLocks()
}

// cycleOrder sorts by a column; asked again it turns the order round, and a third time
// it puts the worst first.
func (a *App) cycleOrder(by lockview.Order) cmd {
	if a.locks.By == by && a.locks.Reverse {
		return a.sortLocks(lockview.ByTrouble, false)
	}
	return a.sortLocks(by, a.locks.By == by)
}

// sortBeside sorts by the column to the right (d = 1) or left (d = -1), and goes round at the ends.
func (a *App) sortBeside(d int) cmd {
	across := []lockview.Order{
		lockview.ByTrouble, lockview.ByName, lockview.ByOwner, lockview.ByTTL, lockview.ByHeld, lockview.ByWaiters,
	}
	return a.sortLocks(across[(slices.Index(across, a.locks.By)+d+len(across))%len(across)], false)
}

// sortAt sorts by the column whose name stands in column x of the screen.
func (a *App) sortAt(x int) cmd {
	sc := a.screenContext()
	switch by, title, ok := a.locks.OrderAt(sc, a.fleet.mergedRows(sc), x-(a.w-a.lay.Inner())/2); {
	case ok:
		return a.cycleOrder(by)
	case title != "":
		return a.tell("locks cannot be sorted by " + title)
	}
	return nil
}

func (a *App) reverseLocks() cmd {
	a.locks.Reverse = !a.locks.Reverse
	return a.fillLocks()
}

// toProblem moves to the next (d = 1) or previous (d = -1) lock with a problem. It wraps at both ends of the list.
func (a *App) toProblem(d int) cmd {
	v := a.locks
	from := v.Cursor
	rows := v.Length()
	isProblem := v.Problem
	choose := func(i int) { v.Move(i - v.Cursor) }
	if a.fleet.joint() {
		from = a.fleet.cursor
		rows = a.fleet.length()
		isProblem = a.fleet.isProblem
		choose = a.fleet.choose
	}
	if a.inOverview() && d > 0 { // no row is selected, so the first one is next
		from--
	}

	for step := 1; step <= rows; step++ {
		i := (from + step*d + rows) % rows
		if isProblem(i) {
			a.chooseRow()
			choose(i)
			return nil
		}
	}
	if !v.Filter.Empty() {
		return a.tell("no problem matches the filter")
	}
	return a.tell("no listed lock has a problem")
}

func (a *App) toggleFolding() cmd {
	a.locks.Folding = a.locks.Folding.Next()
	switch a.locks.Folding {
	case lockview.FoldAll:
		a.tell("showing groups; press v to list every lock")
	case lockview.FoldNone:
		a.tell("listing every lock; press v to fold short holds and repeated problems")
	default:
		a.tell("folding short holds and repeated problems; press v to show groups")
	}
	return a.fillLocks()
}

func (a *App) toggleFollow() {
	a.events.Follow = !a.events.Follow
	a.events.SetData(&a.shown)
}

func (a *App) toggleZoom() {
	a.zoom = !a.zoom
	a.resize()
}

func (a *App) toggleMouse() cmd {
	a.mouse = !a.mouse
	if a.mouse {
		return mouseOn
	}
	return mouseOff
}

func (a *App) toggleRenewals() cmd {
	a.events.Renewals = !a.events.Renewals
	a.events.SetData(&a.shown)
	if a.events.Renewals {
		return a.tell("showing renewals; press R to hide")
	}
	return a.tell("hiding renewals; press R to show")
}
