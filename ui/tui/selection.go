package tui

import (
	"cmp"

	"dlock/inspect"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// What the row under the cursor is about: where enter leads, and what is copied.

// A snapshot cannot show that a lock is free now: a waiter may have acquired it since.
const (
	freeAtRefresh text.Safe = "this lock was free at the last refresh"
	notListed     text.Safe = "that lock is no longer listed"
)

// subject is the selected lock, nil if there is none.
func (a *App) subject() *inspect.Lock {
	switch a.view {
	case viewDetail:
		return new(a.detail.Lock())
	case viewLocks:
		return a.locks.SelectedLock(&a.shown)
	}
	return nil
}

func (a *App) noSubject() text.Safe {
	if a.view == viewLocks && a.locks.SelectedGroup() != nil {
		return "this row is a group; press enter to list its locks"
	}
	return fn.OnlyIf(a.subject() == nil, "no lock is selected")
}

// destination is where the row under the cursor leads, or why the row leads nowhere.
func (a *App) destination() (to screen.Link, why text.Safe) {
	if v, ok := a.pane().(screen.Linker); ok {
		to, ok = v.Link()
		return to, fn.OnlyIf(!ok, "no details for this row")
	}
	if g := a.locks.SelectedGroup(); g != nil && a.view == viewLocks {
		return screen.Link{Filter: g.Filter()}, ""
	}
	l := a.subject()
	why = a.noSubject()
	if a.view == viewEvents {
		if f := a.events.GroupFilter(); f != "" {
			return screen.Link{Filter: f}, ""
		}
		key := a.events.LockKey()
		if key == "" {
			return to, "no lock event is selected"
		}
		l = fn.Find(a.shown.Locks, func(l *inspect.Lock) bool { return l.ID.Key == key })
		why = notListed
	}
	if l == nil {
		return to, why
	}
	return screen.Link{Lock: l.ID}, ""
}

func (a *App) noDestination() text.Safe {
	_, why := a.destination()
	return why
}

// open goes where the row under the cursor leads.
func (a *App) open() cmd {
	to, _ := a.destination()
	switch l := lockinfo.ByID(&a.shown, to.Lock); {
	case to.Filter != "":
		if a.view == viewLocks {
			a.locks.Opened = to.Filter
			a.locks.ClearChoice()
		}
		if a.view != viewEvents {
			a.enter(viewLocks)
		}
		return a.chooseByFilter(to.Filter)
	case to.Node != "":
		a.nodes.Filter = filter.Filter{} // it may hide the node
		a.enter(viewNodes)
		a.nodes.SelectID(to.Node)
	case l == nil:
		return a.complain(notListed)
	default:
		a.openLock(*l)
	}
	return nil
}

// rowName is what is copied of the row under the cursor and how that is called, or
// why there is nothing to copy.
func (a *App) rowName() (name string, what, why text.Safe) {
	switch a.view {
	case viewNodes:
		n, ok := a.nodes.SelectedNode(&a.shown)
		return n.Addr, "the address of " + text.CleanMax(n.Name, 40), fn.OnlyIf(!ok, "no node is selected")
	case viewEvents:
		key := a.events.LockKey()
		return string(text.Argument(key)), screen.Live.Key(key), fn.OnlyIf(key == "", "select a single lock")
	}
	to, why := a.destination()
	switch {
	case why != "" && a.view != viewLocks:
		return "", "", "this row has no name"
	case to.Node != "":
		return to.Node, "the name of " + text.CleanMax(to.Node, 40), ""
	case to.Filter != "":
		return to.Filter, "the filter " + words.Prose(to.Filter), ""
	}
	return string(text.Argument(to.Lock.Key)), screen.Live.Key(to.Lock.Key), why
}

func (a *App) noName() text.Safe {
	_, _, why := a.rowName()
	return why
}

func (a *App) copyName() cmd {
	name, what, _ := a.rowName()
	return a.backend.copyText(name, what)
}

// copyCommands copies redis-cli lines that look at the lock and change nothing.
func (a *App) copyCommands() cmd {
	return a.backend.copyText(screen.InDatabase(lookCommands(a.subject()), a.subject().ID.DB), "two redis-cli commands")
}

// lookCommands read the TTL and the value. Of a collection they read one page, since it may be large.
func lookCommands(l *inspect.Lock) string {
	key := l.ID.Key
	keyType := ""
	for i := range l.Copies {
		if lockinfo.HasKey(l.Copies[i]) {
			keyType = cmp.Or(keyType, l.Copies[i].Type)
		}
	}
	read := []string{"GET", key}
	switch keyType {
	case "hash":
		read = []string{"HSCAN", key, "0"}
	case "set":
		read = []string{"SSCAN", key, "0"}
	case "zset":
		read = []string{"ZRANGE", key, "0", "99", "WITHSCORES"}
	case "list":
		read = []string{"LRANGE", key, "0", "99"}
	}
	return text.RedisCLI("PTTL", key) + "\n" + text.RedisCLI(read...) + "\n"
}

func (a *App) noJSON() text.Safe {
	return cmp.Or(fn.OnlyIf(a.conf.JSON == nil, "JSON is not available for this view"), a.noSubject())
}

func (a *App) copyJSON() cmd {
	l := a.subject()
	one := a.shown
	one.Locks = []*inspect.Lock{l}
	return a.backend.copyJSON(a.conf.JSON, one, screen.Live.Key(l.ID.Key)+" as JSON")
}

func (a *App) noRedisLock() text.Safe {
	if l := a.subject(); l != nil && !l.OnRedis() {
		return "this lock is in " + words.Store(l) + "; press J to copy it as JSON"
	}
	return a.noSubject()
}

// storeRefuses reports whether X would only tell why there is no release.
func (a *App) storeRefuses() bool {
	if stores.Of(a.shown.Target.Store).NoRelease {
		return true
	}
	l := a.subject()
	isRefused := l != nil && l.Told != nil && l.Told.Refusal != ""
	return isRefused && len(l.Owners) < 2 && a.marks.Len() == 0
}
