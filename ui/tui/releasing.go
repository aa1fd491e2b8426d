package tui

import (
	"dlock/inspect"
	"dlock/ui/text"
)

// How the release dialog is opened, and how what the dialog wants gets done.

// noRelease is why the dialog cannot be opened for what is at hand.
func (a *App) noRelease() text.Safe {
	switch l := a.subject(); {
	case a.forbidden() != "":
		return a.forbidden()
	case a.view == viewLocks && a.marks.len() > 0:
		return ""
	case a.view == viewOwners && a.loaded:
		g, _ := a.owners.selected() // those who are not named are not one owner
		return onlyIf(g.name == "", "these name no owner: enter lists them, m marks one")
	case l == nil:
		return a.noSubject()
	case l.State == inspect.Expired:
		return "this lock is gone already"
	default:
		return foreignText(l)
	}
}

// askRelease opens the dialog for the locks of the owner under the cursor, for the
// marked locks, or for the lock at hand.
func (a *App) askRelease() cmd {
	switch {
	case a.view == viewOwners:
		return a.releaseBy("owner")
	case a.view == viewLocks && a.marks.len() > 0:
		return a.releaseBy("marked")
	}
	return a.openRelease()
}

func (a *App) releaseBy(arg string) cmd {
	switch arg {
	case "":
		return a.keys.named("release").press(a)
	case "marked":
		if a.marks.len() == 0 {
			return a.complain("no lock is marked; m marks one")
		}
		return a.openBulkOf(a.marks, plural(a.marks.len(), "marked lock", "marked locks"))
	case "owner":
		owned, name, why := a.ownersLocks()
		if why != "" {
			return a.complain(why)
		}
		what := plural(owned.len(), "lock", "locks") + " of " + name
		if a.live.Scan.Passes == 0 {
			what += ", found so far"
		}
		return a.openBulkOf(owned, what)
	}
	return a.complain("release, release marked or release owner")
}

// ownersLocks are the locks whose owner is that of the lock at hand, each with
// that owner's token: what went on to somebody else meanwhile is not meant.
func (a *App) ownersLocks() (owned marks, name, why text.Safe) {
	if a.view == viewOwners {
		g, _ := a.owners.selected()
		if g.name == "" {
			return owned, "", a.noRelease()
		}
		for _, c := range g.locks {
			owned.set(c.lock, c.token)
		}
		return owned, ownerGroupName(&g), ""
	}
	l := a.subject()
	if l == nil {
		return owned, "", a.noSubject()
	}
	o, ok := l.Holder()
	if !ok || o.Name == "" {
		return owned, "", "its value names no owner: mark the locks one by one"
	}
	for _, other := range a.shown.Locks {
		if h, ok := other.Holder(); ok && h.Name == o.Name && other.State != inspect.Expired {
			owned.set(other.ID, h.Token)
		}
	}
	return owned, cleanKey(o.Name), ""
}

func (a *App) openRelease() cmd {
	l := *a.subject()
	d, eff := newRelease(l, a.started, a.now)
	d.audited, d.operator = a.conf.Audit != nil, a.conf.Operator
	a.locks.movedAt = a.now // who asks about a row has chosen it
	a.dialog++
	a.release = d
	return a.perform(eff)
}

// openBulkOf asks whether several locks are to be released, each from the owner
// that is marked.
func (a *App) openBulkOf(m marks, what text.Safe) cmd {
	if why := a.forbidden(); why != "" {
		return a.complain(why)
	}
	if m.len() > maxBulk {
		return a.complain("at most " + itoa(maxBulk) + " locks are released at a time, so that their list can be read: mark fewer")
	}
	d, eff := newBulk(what, m.of(&a.live), func(id inspect.ID) string { return m.token[id] }, a.started, a.now)
	d.audited, d.operator = a.conf.Audit != nil, a.conf.Operator
	a.dialog++
	a.bulk = d
	return a.performBulk(eff)
}

// forbidden is why nothing may be written at all.
func (a *App) forbidden() text.Safe {
	if a.conf.ReadOnly != "" {
		return "releasing is off: " + cleanText(a.conf.ReadOnly)
	}
	return ""
}

// perform turns what the dialog wants into a command.
func (a *App) perform(e effect) cmd {
	t := ticket{a.dialog, e.id}
	switch {
	case e.read:
		return a.world.readLocks(t, a.release.id.Key)
	case e.execute:
		if a.forbidden() != "" {
			// The dialog cannot be opened in read-only mode; this is the
			// second lock on the same door.
			return nil
		}
		return a.world.execute(t, a.release.plan, e.dryRun)
	case e.copy != "":
		return a.world.copyText(e.copy, "the commands")
	}
	return nil
}

// performBulk turns what the dialog of several locks wants into commands.
func (a *App) performBulk(e bulkEffect) cmd {
	switch {
	case e.read:
		return a.world.readLocks(ticket{a.dialog, e.id}, a.bulk.keys()...)
	case e.copy != "":
		return a.world.copyText(e.copy, "the commands")
	case a.forbidden() != "":
		return nil
	}
	var cmds []cmd
	for _, s := range e.send {
		cmds = append(cmds, a.world.execute(ticket{a.dialog, s.id}, s.plan, false))
	}
	return batch(cmds...)
}

func (a *App) onBulkKey(k key) cmd {
	d := a.bulk
	e := a.bulk.onKey(k)
	if d.step != bulkClosed {
		return a.performBulk(e)
	}
	a.bulk = nil
	if !d.sent() {
		return nil
	}
	// What is done with loses its mark; what is not has one from now on.
	for _, it := range d.items {
		switch {
		case it.settled():
			a.marks.remove(it.id)
		case it.step != releaseRefused:
			a.marks.add(&it.lock)
		}
	}
	return nil
}
