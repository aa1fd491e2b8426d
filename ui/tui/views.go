package tui

import (
	"reflect"
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/demoview"
	"dlock/ui/tui/internal/detailview"
	"dlock/ui/tui/internal/eventview"
	"dlock/ui/tui/internal/findingview"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockview"
	"dlock/ui/tui/internal/nodeview"
	"dlock/ui/tui/internal/screen"
)

// view is what fills the screen.
type view uint16

const (
	viewLocks view = 1 << iota
	viewDetail
	viewNodes
	viewEvents
	viewDemo
	viewFindings
	viewTour
	viewsEnd // the first bit that is no view

	allViews = viewsEnd - 1
)

type viewSpec struct {
	id view
	// name is the view's word on the command line, in the key line and in the names of saved files.
	name string
	// key turns to the view, "" if no key does. weight is that of the key's hint.
	key    string
	weight int
	create func() screen.View
}

// viewTable has all views, in the order of their keys in the help. A new view needs a constant
// above and a row here.
var viewTable = []viewSpec{
	{id: viewLocks, name: "locks", key: "1", weight: 45, create: func() screen.View { return &lockview.View{} }},
	{id: viewDetail, name: "lock", create: func() screen.View { return &detailview.View{} }},
	{id: viewNodes, name: "nodes", key: "2", weight: 44, create: func() screen.View { return &nodeview.View{} }},
	{id: viewEvents, name: "events", key: "3", weight: 43, create: func() screen.View { return eventview.New() }},
	{id: viewFindings, name: "findings", key: "4", weight: 39, create: func() screen.View { return &findingview.View{} }},
	{id: viewDemo, name: "demo", key: "5", weight: 59, create: func() screen.View { return &demoview.View{} }},
	{id: viewTour, name: "tour", key: "5", weight: 36, create: func() screen.View { return &demoview.Tour{} }},
}

func (v view) name() string {
	return viewTable[slices.IndexFunc(viewTable, func(s viewSpec) bool { return s.id == v })].name
}

// viewKeys are the keys that turn to these views.
func viewKeys(of view) (m keyMap) {
	for _, s := range viewTable {
		if s.id&of != 0 && s.key != "" {
			label := text.Clean(s.name)
			m = append(m, &binding{
				name:   s.name,
				keys:   []string{s.key},
				group:  groupViews,
				label:  label,
				hint:   label,
				weight: s.weight,
				do:     turnsTo(s.id),
				idle:   shows(s.id),
			})
		}
	}
	return m
}

func linkingViews() (found view) {
	for _, s := range viewTable {
		if _, ok := s.create().(screen.Linker); ok {
			found |= s.id
		}
	}
	return found
}

// viewSet is the views of one App. Those that App controls beyond [screen.View] have a field too.
type viewSet struct {
	views map[view]screen.View

	locks    *lockview.View
	detail   *detailview.View
	nodes    *nodeview.View
	events   *eventview.View
	demo     *demoview.View
	tour     *demoview.Tour
	findings *findingview.View
}

func newViewSet(create func(viewSpec) screen.View) viewSet {
	all := make(map[view]screen.View, len(viewTable))
	for _, s := range viewTable {
		all[s.id] = create(s)
	}
	return viewSet{
		views:    all,
		locks:    all[viewLocks].(*lockview.View),
		detail:   all[viewDetail].(*detailview.View),
		nodes:    all[viewNodes].(*nodeview.View),
		events:   all[viewEvents].(*eventview.View),
		demo:     all[viewDemo].(*demoview.View),
		tour:     all[viewTour].(*demoview.Tour),
		findings: all[viewFindings].(*findingview.View),
	}
}

// cloneViews makes a shallow copy of each view, which can be resized and drawn outside the loop.
func (vs *viewSet) cloneViews() viewSet {
	clone := newViewSet(func(s viewSpec) screen.View {
		c := s.create()
		reflect.ValueOf(c).Elem().Set(reflect.ValueOf(vs.views[s.id]).Elem())
		return c
	})
	if clone.locks.Narrator != nil {
		clone.locks.Narrator = clone.demo
	}
	return clone
}

// pane is the view on the screen.
func (a *App) pane() screen.View { return a.views[a.view] }

// move moves through the help, or else through the view.
func (a *App) move(m draw.Move) {
	if a.help != nil {
		a.help.Navigate(m)
		return
	}
	if m == draw.Down && a.inOverview() {
		m = draw.Top
	}
	if a.fleet.joint() {
		a.fleet.navigate(m)
	} else {
		a.pane().Navigate(m)
	}
	if a.view == viewLocks {
		a.chooseRow()
	}
}

// goTo turns to a view from which back leads home.
func (a *App) goTo(v view) {
	if a.view != v {
		a.notice = notice{} // it was about the view that is left
	}
	a.view = v
	a.from = a.home
	a.turned++
	a.fillView()
}

// turnTo is the key of a view. That of the events lists those of all locks, also after openEvents.
func (a *App) turnTo(v view) {
	if v == viewEvents {
		a.showAllEvents()
	}
	a.goTo(v)
}

func (a *App) showAllEvents() {
	a.events.Only = inspect.ID{}
	a.events.SetData(&a.shown)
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
	a.locks.SelectID(a.detail.ID)
	a.locks.Step(d)
	a.chooseRow()
	if l := a.locks.SelectedLock(&a.shown); l != nil {
		a.detail.Open(*l, a.now)
	}
}

// openLock shows a lock in full; back leads here.
func (a *App) openLock(l inspect.Lock) {
	a.locks.SelectID(l.ID)
	a.chooseRow()
	a.detail.Open(l, a.shownTime())
	a.enter(viewDetail)
}

func (a *App) openEvents() {
	a.events.Only = a.subject().ID
	a.events.Follow = true
	a.events.SetData(&a.shown)
	a.enter(viewEvents)
}

// back undoes one thing: what narrows the view, then the view.
func (a *App) back() cmd {
	switch {
	case a.view != viewLocks && a.narrowed():
		return a.setFilter("")
	case a.view == viewEvents && a.events.Only.Key != "":
		a.showAllEvents()
		a.leaveView()
	case a.view == viewLocks && a.marked() > 0:
		return a.markBy("none")
	case a.view == viewLocks && !a.locks.Filter.Empty():
		return a.setLocksFilter("")
	case a.zoom:
		a.toggleZoom()
	case a.view == a.home && a.view == viewLocks && !a.locks.NothingChosen():
		a.clearChoice()
	case a.view == a.home && a.fleet != nil && a.fleet.alone:
		a.fleet.alone = false
	case a.returnsToDemo():
		a.conf.Switch()
		return quit
	case a.view == a.home:
		a.tell("already at the top level; press q to quit")
	default:
		a.leaveView()
	}
	return nil
}

func (a *App) nothingToUndo() bool {
	hasMarks := a.view == viewLocks && a.marked() > 0
	isAtTopLevel := a.view == a.home && !a.returnsToDemo()
	isAdjusted := a.zoom || a.narrowed() || hasMarks || a.hidesExplanation()
	return isAtTopLevel && !isAdjusted
}

// backToDemoHint names the demo, its explanation or the tour if esc returns to it, and is "" otherwise.
func (a *App) backToDemoHint() text.Safe {
	hasMarks := a.view == viewLocks && a.marked() > 0
	switch {
	case a.zoom || a.narrowed() || hasMarks:
		return ""
	case a.returnsToDemo():
		return "demo"
	case a.view == a.home:
		return fn.OnlyIf(a.hidesExplanation(), "explanation")
	}
	return fn.OnlyIf(a.home != viewLocks && a.from == a.home, text.Clean(a.home.name()))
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

// A view that stops being one of these would lose the feature silently.
var (
	_ = []screen.Mergeable{&lockview.View{}, &eventview.View{}, &findingview.View{}}
	_ = []screen.Loader{&nodeview.View{}, &findingview.View{}}
	_ = []screen.HeaderRenderer{&demoview.View{}, &demoview.Tour{}}
)
