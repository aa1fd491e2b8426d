package tui

import (
	"cmp"
	"slices"

	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// This file has the keys that behave differently when there are several deployments.

func (f *fleet) rebind(a *App) {
	off := func(a *App) text.Safe {
		return fn.OnlyIf(a.aboutOneLock(), "showing a single lock; press esc to go back")
	}
	a.keys = slices.Insert(a.keys, 1,
		&binding{
			name:   "next-deployment",
			keys:   []string{"tab"},
			group:  groupViews,
			label:  "next deployment, or all",
			hint:   "deployment",
			weight: 61,
			do:     local(func(*App) { f.turn(1) }),
			off:    off,
		},
		&binding{
			name:  "previous-deployment",
			keys:  []string{"shift+tab"},
			group: groupViews,
			label: "previous deployment",
			do:    local(func(*App) { f.turn(-1) }),
			off:   off,
		})
	f.redirect(a.keys.named("release"), (*App).withMarks)
	f.redirect(a.keys.named("undo"), (*App).lastReleaser)
}

// redirect has a key go to the App that the key is about, which gets the focus.
func (f *fleet) redirect(b *binding, to func(*App) *App) {
	plain := *b
	b.do = func(a *App) cmd { return plain.do(to(a).focused()) }
	b.off = func(a *App) text.Safe { return plain.whyOff(to(a)) }
}

// focused gives the keyboard to an App.
func (a *App) focused() *App {
	if f := a.fleet; f != nil {
		a.at(f.focus.now)
		f.focus = a
	}
	return a
}

// turn goes through the deployments. In a list, all of them together stand before the first.
func (f *fleet) turn(d int) {
	at := slices.Index(f.apps, f.focus)
	n := len(f.apps)
	if !f.focus.mergeable() {
		f.focus = f.apps[(at+d+n)%n]
		return
	}
	if !f.alone {
		at = n
	}
	at = (at + d + n + 1) % (n + 1)
	f.alone = at < n
	if f.alone {
		f.focus = f.apps[at]
	}
}

// withMarks is the App whose marked locks are released next, else a. One dialog is about
// one deployment, and those that may be written to come first.
func (a *App) withMarks() *App {
	marked := slices.DeleteFunc(append([]*App{a}, a.onView()...), func(o *App) bool { return o.marks.Len() == 0 })
	if a.view != viewLocks || len(marked) == 0 {
		return a
	}
	return cmp.Or(fn.Find(marked, func(o *App) bool { return o.forbidden() == "" }), marked[0])
}

// marked counts the marks of all deployments on the screen.
func (a *App) marked() (n int) {
	for _, o := range a.onView() {
		n += o.marks.Len()
	}
	return n
}

// lastReleaser is the App that has released last, else a.
func (a *App) lastReleaser() *App {
	if a.fleet == nil {
		return a
	}
	return slices.MaxFunc(append([]*App{a}, a.fleet.apps...), func(x, y *App) int {
		return x.dialog.UndoUntil().Compare(y.dialog.UndoUntil())
	})
}

// in names the deployment at the end of a phrase, if there are several.
func (a *App) in() text.Safe { return fn.OnlyIf(a.fleet != nil, " in "+a.name()) }

// isProblem reports whether row i of the merged list is a lock with a problem, or stands for some.
func (f *fleet) isProblem(i int) bool {
	if !f.extend(i + 1) {
		return false
	}
	r := f.rows[i]
	return f.apps[r.Deployment].locks.Problem(r.Row)
}

// message says the worst that there is to say of the nodes of any deployment.
func (f *fleet) message(sc *screen.Context) string {
	panel := f.focus.showsPanel()
	for _, a := range slices.SortedStableFunc(slices.Values(f.apps), byHealth) {
		if a.shown.Quorum().HidesAllLocks() && !panel {
			return sc.MessageLine(sc.Alarm, a.name()+": "+a.counts.Quorum(&a.shown))
		}
		nodeProblem := fn.OnlyIf(!panel && a.view != viewFindings, a.screenContext().NodeTrouble())
		if message := cmp.Or(a.broken, a.lost.Text(sc.Now), nodeProblem); message != "" {
			return sc.MessageLine(sc.Weak, a.name()+": "+message)
		}
	}
	return f.focus.restingLine(sc)
}
