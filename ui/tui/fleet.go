package tui

import (
	"slices"
	"time"

	tea "github.com/charmbracelet/bubbletea"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/eventview"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// fleet is the model for several deployments. Each has an App of its own, with its
// source, its marks and its right to write, and snapshots are never merged. Keys go
// to the App whose row is under the cursor, so a release cannot reach another's nodes.
type fleet struct {
	apps  []*App
	focus *App // has the keyboard and draws the screen
	// alone says that lists show the focus only.
	alone bool
	mergedList
}

// addressed is a message for the App of one backend.
type addressed struct {
	to  *backend
	msg tea.Msg
}

// address marks a message as that of this backend, if there are several.
func (w *backend) address(msg tea.Msg) tea.Msg {
	if msg == nil || !w.several {
		return msg
	}
	return addressed{w, msg}
}

func newFleet(apps []*App) *fleet {
	f := &fleet{apps: apps, focus: apps[0], mergedList: mergedList{chosen: make(map[view]*App)}}
	for _, a := range apps {
		w := a.backend
		tick := a.backend.tick
		a.fleet = f
		a.advice = f.focus.advice
		w.several = true
		w.tick = func(gen int, after time.Duration) cmd {
			wait := tick(gen, after)
			if wait == nil {
				return nil
			}
			return func() tea.Msg { return w.address(wait()) }
		}
		f.rebind(a)
	}
	return f
}

func (f *fleet) Init() tea.Cmd { return batch(fn.Map(f.apps, (*App).Init)...) }
func (f *fleet) View() string  { return f.focus.View() }

func (f *fleet) Update(msg tea.Msg) (model tea.Model, out tea.Cmd) {
	defer func() {
		if v := recover(); v != nil {
			f.focus.backend.crashed(v)
			model = f
			out = nil
		}
	}()
	next := []cmd{f.update(msg)}
	for _, a := range f.apps {
		next = append(next, a.startLoad(), a.scheduleTick())
	}
	return f, batch(next...)
}

func (f *fleet) update(msg tea.Msg) cmd {
	lead := f.focus
	var next []cmd
	switch m := msg.(type) {
	case keysPressedMsg: // the focus may change with each of them
		return batch(fn.Map(m.keys, func(k draw.Key) cmd { return f.update(keyPressedMsg{k}) })...)
	case keyPressedMsg:
		if second, ok := afterEsc(m.key); ok && !lead.typing() {
			return f.update(keysPressedMsg{[]draw.Key{{Name: "esc", At: m.key.At}, second}})
		}
		next = append(next, f.onKey(m.key))
	case tea.WindowSizeMsg:
		next = fn.Map(f.apps, func(a *App) cmd { return a.update(m) })
	case addressed:
		next = append(next, fn.Find(f.apps, func(a *App) bool { return a.backend == m.to }).update(m.msg))
	default:
		next = append(next, lead.update(msg))
	}

	for _, a := range f.apps {
		lead.at(a.now)
	}
	for _, a := range f.apps {
		if a != lead {
			next = append(next, f.follow(a, lead))
		}
	}
	f.remerge()
	f.handOver(lead)
	f.focus.followAdvice()
	return batch(next...)
}

func (f *fleet) onKey(k draw.Key) cmd {
	a := f.focus
	overview := f.joint() && (a.inOverview() || f.atTop() && f.worst().shown.Quorum().HidesAllLocks())
	next := a.onKey(k)
	if overview && a.view == viewNodes && a.from == a.home { // not by enter on a row
		f.focus = f.worst() // no row is selected, and the screen has warned of these nodes
	}
	return next
}

// follow has an App show what the leading App shows, in the same way.
func (f *fleet) follow(a, lead *App) cmd {
	a.at(lead.now)
	a.styles = lead.styles
	a.conf.Theme = lead.conf.Theme
	a.mouse = lead.mouse
	a.past = lead.past
	a.toldOfZ = lead.toldOfZ

	if a == f.focus && a.view == viewDetail {
		a.locks.MovedAt = a.now
	} else {
		a.locks.MovedAt = lead.locks.MovedAt
	}
	if lead.positionAt.After(a.positionAt) {
		a.position = lead.position
		a.positionAt = lead.positionAt
	}
	if a.zoom != lead.zoom {
		a.toggleZoom()
	}
	a.followEvents(lead.events)
	f.followView(a, lead)
	if adopt(&a.findings.Filter, lead.findings.Filter) {
		a.fillView()
	}
	return f.followLocks(a, lead)
}

func (a *App) followEvents(to *eventview.View) {
	v := a.events
	filterChanged := adopt(&v.Filter, to.Filter)
	optionsDiffer := v.Follow != to.Follow || v.Renewals != to.Renewals
	if filterChanged || optionsDiffer || v.Only.Key != "" {
		v.Follow = to.Follow
		v.Renewals = to.Renewals
		v.Only = inspect.ID{}
		v.SetData(&a.shown)
	}
}

func (f *fleet) followView(a, lead *App) {
	opened := a == f.focus && a.view == viewDetail
	if opened || lead.aboutOneLock() {
		return
	}
	if a.view != lead.view || a.aboutOneLock() {
		a.goTo(lead.view)
	}
	if lead.from == viewDetail {
		a.from = a.home
	} else {
		a.from = lead.from
	}
}

func (f *fleet) followLocks(a, lead *App) cmd {
	v := a.locks
	to := lead.locks
	filterChanged := adopt(&v.Filter, to.Filter)
	sameOrder := v.By == to.By && v.Reverse == to.Reverse && v.Folding == to.Folding
	if !filterChanged && sameOrder && a.paused == lead.paused {
		return nil
	}

	f.steady = false
	f.toTop = v.By != to.By
	v.Folding = to.Folding
	v.Opened = to.Opened
	v.By = to.By
	v.Reverse = to.Reverse
	v.Resorted = f.toTop
	a.paused = lead.paused
	a.pausedAt = lead.pausedAt
	return a.fillLocks()
}

// adopt takes over a filter, and reports whether it is another than before.
func adopt(own *filter.Filter, other filter.Filter) bool {
	changed := own.Source != other.Source
	*own = other
	return changed
}

// handOver gives the focus what belongs to the screen and to no deployment.
func (f *fleet) handOver(from *App) {
	to := f.focus
	if to != from {
		to.input = from.input
		to.line = from.line
		to.help = from.help
		to.muteQuestion = from.muteQuestion
		to.cursorNotice = from.cursorNotice
		from.input = nil
		from.line = nil
		from.help = nil
		from.muteQuestion = nil
		from.cursorNotice = nil
	}
	for _, a := range f.apps {
		a.locks.CursorElsewhere = a != to
		if a == to {
			continue
		}
		if a.notice.until.After(to.notice.until) {
			to.notice = a.notice
		}
		a.notice = notice{}
	}
}

func (a *App) aboutOneLock() bool {
	return a.view == viewDetail || a.view == viewEvents && a.events.Only.Key != ""
}

// mergeable reports whether the view on the screen can list the rows of all deployments.
func (a *App) mergeable() bool {
	_, ok := a.pane().(screen.Mergeable)
	return ok
}

// joint reports whether the screen lists the rows of all deployments. f may be nil.
func (f *fleet) joint() bool {
	return f != nil && !f.alone && f.focus.mergeable() && !f.focus.aboutOneLock()
}

// onView are the Apps whose rows the screen lists.
func (a *App) onView() []*App {
	if a.fleet.joint() {
		return a.fleet.apps
	}
	return []*App{a}
}

func (a *App) name() text.Safe { return text.CleanMax(a.conf.Deployment, 40) }

// health orders deployments, the worst first.
func (a *App) health() int {
	t := a.shown.Target
	isProblem := func(l inspect.Leadership) bool { return l.IsProblem(a.shown.At) }
	worstFirst := []bool{
		a.broken != "" || a.shown.Quorum().HidesAllLocks() || words.NoNewLocks(&a.shown) != "",
		slices.ContainsFunc(a.shown.Leaders, isProblem),
		a.counts.Trouble > 0,
		!a.loaded || a.shown.Blind(),
		a.lost.Text(a.shownTime()) != "",
		t.Up() < len(t.Nodes),
		a.counts.Awaited != nil || a.counts.Likely() > 0,
		a.counts.Silent > 0,
		a.counts.Locks > 0,
		true,
	}
	return slices.Index(worstFirst, true)
}

func byHealth(a, b *App) int { return a.health() - b.health() }
func (f *fleet) worst() *App { return slices.MinFunc(f.apps, byHealth) }

// copyFor is a fleet around a copy of the focus, which may be drawn outside the loop.
func (f *fleet) copyFor(page *App) *fleet {
	c := &fleet{
		focus:      page,
		alone:      f.alone,
		mergedList: mergedList{rows: slices.Clone(f.rows), taken: slices.Clone(f.taken), cursor: f.cursor},
	}
	for _, a := range f.apps {
		other := *a
		other.fleet = c
		other.marks = lockinfo.Marks{}
		other.viewSet = a.cloneViews()
		if a == f.focus {
			c.apps = append(c.apps, page)
		} else {
			c.apps = append(c.apps, &other)
		}
	}
	return c
}
