package tui

import (
	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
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
		return words.WhyNoOwner(l)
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
	case a.inOverview():
		a.locks.movedAt = a.now
		return a.tell("no lock was selected; X again asks about the first")
	}
	a.locks.movedAt = a.now // who asks about a row has chosen it
	return a.openRelease("", []*inspect.Lock{a.subject()}, nil)
}

func (a *App) releaseBy(arg string) cmd {
	switch arg {
	case "":
		return a.keys.named("release").press(a)
	case "marked":
		if a = a.withMarks().focused(); a.marks.len() == 0 {
			return a.complain("no lock is marked; m marks one")
		}
		return a.openRelease(words.Plural(a.marks.len(), "marked lock", "marked locks"), a.marks.of(&a.live), a.marks.token)
	case "owner":
		owned, name, why := a.ownersLocks()
		if why != "" {
			return a.complain(why)
		}
		what := words.Plural(owned.len(), "lock", "locks") + " of " + name
		if a.live.Scan.Passes == 0 {
			what += ", found so far"
		}
		return a.openRelease(what, owned.of(&a.live), owned.token)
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
	return owned, words.Name(o.Name), ""
}

// openRelease opens the dialog; the arguments are those of newRelease.
func (a *App) openRelease(what text.Safe, locks []*inspect.Lock, tokens map[inspect.ID]string) cmd {
	switch {
	case a.forbidden() != "":
		return a.complain(a.forbidden())
	case len(locks) == 0:
		return a.complain("this lock is gone already")
	case len(locks) > maxBulk:
		return a.complain("at most " + words.Number(maxBulk) + " locks are released at a time, so that their list can be read: mark fewer")
	}
	d, e := newRelease(what, locks, tokens, a.now)
	if a.conf.Audit != nil {
		d.recorded = words.Join(" as operator ", "Recorded in the audit file", words.Prose(a.conf.Operator)) + "."
	}
	d.asksHolders = a.asksHolders()
	a.dialog++
	a.release = d
	return a.perform(e)
}

// forbidden is why nothing may be written at all.
func (a *App) forbidden() text.Safe {
	if a.conf.ReadOnly != "" {
		return "releasing is off" + a.in() + ": " + words.Prose(a.conf.ReadOnly)
	}
	return ""
}

// perform turns what the dialog wants into a command.
func (a *App) perform(e effect) cmd {
	switch {
	case e.read:
		return a.world.readLocks(ticket{a.dialog, e.id}, a.release.keys()...)
	case e.copy != "":
		return a.world.copyText(e.copy, "the commands")
	case a.forbidden() != "":
		// The dialog cannot be opened in read-only mode; this is the
		// second lock on the same door.
		return nil
	}
	return batch(each(e.send, func(s shipment) cmd { return a.world.execute(ticket{a.dialog, s.id}, s.plan, e.dryRun) })...)
}

func (a *App) onReleaseKey(k draw.Key) cmd {
	d := a.release
	// A lease may be short, so u need not wait for the dialog to be closed.
	if d.step == releaseDone && k.Name == "u" && len(d.released.results) > 0 {
		a.closeRelease()
		return a.keys.named("undo").press(a)
	}
	if e := d.onKey(k); d.step != releaseClosed {
		return batch(a.perform(e), a.inquireForDialog(e.inquire))
	}
	a.closeRelease()
	return nil
}

func (a *App) closeRelease() {
	d := a.release
	a.release = nil
	if d.inquiry != nil {
		d.inquiry.stop()
	}
	if d.oneLock() || len(d.at(stageDone)) == 0 {
		return
	}
	// What is done with loses its mark; what is not has a mark from now on, for the
	// token that was meant.
	for _, t := range d.items {
		if t.settled() {
			a.marks.remove(t.id)
		} else if t.stage != stageRefused {
			a.marks.set(t.id, t.token)
		}
	}
}

// tickDialog lets an open dialog look again.
func (a *App) tickDialog() cmd {
	if !a.asking() {
		return nil
	}
	return a.perform(a.release.onTick(a.now))
}
