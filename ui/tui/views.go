package tui

import (
	"time"

	"dlock/inspect"
	"dlock/ui/tui/draw"
)

// view is what fills the screen.
type view uint16

const (
	viewLocks view = 1 << iota
	viewDetail
	viewNodes
	viewEvents
	viewDemo
	viewTimeline
	viewFindings
	viewOwners
	viewTour
	viewsEnd // the first bit that is no view

	allViews = viewsEnd - 1
)

// viewWords are the names of the views.
var viewWords = map[view]string{
	viewLocks: "locks", viewDetail: "lock", viewNodes: "nodes", viewEvents: "events", viewDemo: "demo",
	viewTimeline: "timeline", viewFindings: "findings", viewOwners: "owners", viewTour: "tour",
}

// pane is what every view can do.
type pane interface {
	view(sc *scene) []string
	Navigate(m draw.Move)
	// Length is how many rows the view has, or lines if the view is one text.
	Length() int
}

// pane is the view on the screen.
func (a *App) pane() pane {
	return map[view]pane{
		viewLocks: &a.locks, viewDetail: &a.detail, viewNodes: &a.nodes, viewEvents: &a.events, viewDemo: &a.demo,
		viewTimeline: &a.timeline, viewFindings: &a.findings, viewOwners: &a.owners, viewTour: &a.tour,
	}[a.view]
}

// gatherer is a view whose rows come from all locks. It is given data when it
// comes on the screen and while it is there, not before.
type gatherer interface {
	// gather prepares the work on a snapshot, which may then be done outside
	// the loop. What that returns is called on the loop and takes the result.
	gather(s *inspect.Snapshot, now time.Time) gathering
}

type gathering func() (take func())

// move moves through the help, or else through the view.
func (a *App) move(m draw.Move) {
	if a.help != nil {
		a.help.scroll.Navigate(m)
		return
	}
	if m = pick(m == draw.Down && a.inOverview(), draw.Top, m); a.fleet.joint() {
		a.fleet.navigate(m)
	} else {
		a.pane().Navigate(m)
	}
	if a.view == viewLocks {
		a.locks.movedAt = a.now
	}
}

// goTo turns to a view from which back leads home.
func (a *App) goTo(v view) {
	if a.view != v {
		a.notice = notice{} // it was about the view that is left
	}
	a.view, a.from = v, a.home
	a.turned++
	a.fillView()
}

// enter turns to a view from which back leads here.
func (a *App) enter(v view) {
	from := a.view
	a.goTo(v)
	if from != v {
		a.from = from
	}
}

// step turns the detail to the neighbour in the list it came from.
func (a *App) step(d int) {
	a.locks.SelectID(a.detail.id)
	a.locks.Move(d)
	a.locks.movedAt = a.now
	if l := a.locks.selected(&a.shown); l != nil {
		a.detail.open(*l, a.now)
	}
}

// openLock shows a lock in full; back leads here.
func (a *App) openLock(l inspect.Lock) {
	a.locks.SelectID(l.ID)
	a.locks.movedAt = a.now
	a.detail.open(l, a.sceneNow())
	a.enter(viewDetail)
}

func (a *App) openEvents() {
	a.events.only, a.events.follow = a.subject().ID, true
	a.events.setData(&a.shown)
	a.enter(viewEvents)
}

func (a *App) openTimeline() {
	a.timeline.all()
	if a.view == viewDetail {
		a.timeline.open(a.detail.id)
	}
	a.enter(viewTimeline)
}

// back undoes one thing: what narrows the view, then the view.
func (a *App) back() cmd {
	switch {
	case a.view != viewLocks && a.narrowed():
		return a.setFilter("")
	case a.view == viewEvents && a.events.only.Key != "":
		a.events.only = inspect.ID{}
		a.events.setData(&a.shown)
		a.leaveView()
	case a.view == viewLocks && a.marked() > 0:
		return a.markBy("none")
	case a.view == viewLocks && !a.locks.filter.empty():
		if from := a.from; from == viewOwners {
			a.leaveView()
		}
		return a.setLocksFilter("")
	case a.zoom:
		a.toggleZoom()
	case a.view == a.home && a.view == viewLocks && !a.locks.unattended():
		a.locks.letGo()
	case a.view == a.home && a.fleet != nil && a.fleet.alone:
		a.fleet.alone = false
	case a.view == a.home:
		a.tell("nothing to go back from; q quits")
	default:
		a.leaveView()
	}
	return nil
}

func (a *App) nothingToUndo() bool {
	return a.view == a.home && !a.zoom && !a.narrowed() && (a.view != viewLocks || a.marked() == 0)
}

// leaveView goes where this view was entered from.
func (a *App) leaveView() { a.goTo(a.from) }

func (a *App) leaveOrQuit() cmd {
	if a.view == a.home {
		return quit
	}
	a.leaveView()
	return nil
}
