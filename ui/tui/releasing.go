package tui

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/release"
	"dlock/lockcore/typed"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/releasedialog"
	"dlock/ui/tui/internal/screen"
)

// This file opens the release dialog and carries out its effects.

// noRelease is why the dialog cannot be opened for the selection.
func (a *App) noRelease() text.Safe {
	switch l := a.subject(); {
	case a.forbidden() != "":
		return a.forbidden()
	case a.view == viewLocks && a.marks.Len() > 0, l == nil && a.leakAge() != "":
		return ""
	case l == nil:
		return a.noSubject()
	case l.State == inspect.Expired:
		return "" // a waiter may have acquired it since the snapshot; the dialog reads it again
	default:
		return words.WhyNoOwner(l)
	}
}

// leakAge is the age for the release of the selected row if that stands for a large leak, and otherwise "".
func (a *App) leakAge() string {
	if a.view != viewLocks {
		return ""
	}
	return a.locks.LeakAge(a.screenContext())
}

// releaseIdle reports whether the screen shows nothing that could be released.
func (a *App) releaseIdle() bool {
	l := a.subject()
	hasMarks := a.view == viewLocks && a.marks.Len() > 0
	// A healthy lock is free only between two holds, and the dialog reads it again.
	isLost := l != nil && l.State == inspect.Expired && l.Status().Problem()
	return isLost && !hasMarks || a.storeRefuses() || a.shown.Quorum().HidesAllLocks()
}

// askRelease opens the dialog for the marked locks, or for the selected lock or leak.
func (a *App) askRelease() cmd {
	if a.view == viewLocks && a.marks.Len() > 0 {
		return a.releaseBy("marked")
	}
	a.cursorNotice = a.noticeBeforeRelease()
	switch {
	case a.cursorNotice != nil:
		return nil
	case a.inOverview():
		a.chooseRow()
		return a.tell("selected the first lock; press X again to release it")
	}
	a.chooseRow() // who asks about a row has chosen it
	age := a.leakAge()
	if age != "" {
		return a.releaseByAge([]string{age}, release.Conditions{SparesStated: true})
	}
	return a.openRelease("", []*inspect.Lock{a.subject()}, nil)
}

func (a *App) releaseBy(arg string) cmd {
	fields := strings.Fields(arg)
	if len(fields) > 0 && fields[0] == "held" {
		return a.releaseByAge(fields[1:], release.Conditions{})
	}
	switch arg {
	case "":
		return a.keys.named("release").press(a)
	case "marked":
		a = a.withMarks().focused()
		if a.marks.Len() == 0 {
			return a.complain("no locks marked; press space to mark one")
		}
		what := words.Plural(a.marks.Len(), "marked lock", "marked locks")
		return a.openRelease(what, a.marks.Locks(&a.live), a.marks.Tokens)
	case "owner":
		return a.releaseByOwner()
	}
	return a.complain("usage: release [marked|owner|held TIME [GLOB]]")
}

// releaseByOwner opens the dialog for all locks of the selected lock's holder.
func (a *App) releaseByOwner() cmd {
	owned, name, why := a.ownersLocks()
	if why != "" {
		return a.complain(why)
	}
	what := words.Plural(owned.Len(), "lock", "locks") + " held by " + name
	if a.live.Scan.Passes == 0 {
		what += " (found so far)"
	}
	if a.forbidden() != "" {
		return a.complain(a.forbidden())
	}
	a.dialogs++
	locks := owned.Locks(&a.live)
	return a.perform(a.dialog.OpenReleaseByOwner(what, locks, owned.Tokens, a.dialogSetup(locks), a.now))
}

// releaseByAge opens the dialog for the locks that match a glob, or else for those of the selected group. It adds
// the age to the conditions.
func (a *App) releaseByAge(args []string, c release.Conditions) cmd {
	const usage = "usage: release held TIME [GLOB], with a time that no healthy hold lasts, such as 1m"
	if len(args) == 0 || len(args) > 2 {
		return a.complain(usage)
	}

	heldFor, err := typed.Duration(args[0])
	patterns := a.selectedPatterns()
	var scope string
	var matches func(key string) bool
	switch {
	case err != nil || heldFor < time.Second:
		return a.complain(usage)
	case a.forbidden() != "":
		return a.complain(a.forbidden())
	case len(args) == 2:
		scope = typed.Word(args[1])
		matches = func(key string) bool { return dialect.GlobMatches(scope, key) }
	case patterns == nil:
		return a.complain("select a lock or a group first, or add a glob")
	default:
		scope = patterns[0]
		matches = func(key string) bool { return a.mutes.groupOf(key) == scope }
	}

	locks := slices.DeleteFunc(slices.Clone(a.live.Locks), func(l *inspect.Lock) bool {
		return l.Companion != nil || l.State == inspect.Expired || !matches(l.ID.Key)
	})
	what := screen.Live.Key(scope) + fn.OnlyIf(a.live.Scan.Passes == 0, " (found so far)")
	a.dialogs++
	c.HeldFor = heldFor
	return a.perform(a.dialog.OpenReleaseByAge(what, locks, c, a.dialogSetup(locks), a.now))
}

func (a *App) dialogSetup(locks []*inspect.Lock) releasedialog.Setup {
	note := words.Join(" as ", "Recorded in the audit log", words.Prose(a.conf.Operator))
	return releasedialog.Setup{
		Recorded:     fn.OnlyIf(a.conf.Audit != nil, note+"."),
		AsksHolders:  a.asksHolders(),
		InQuietGroup: slices.ContainsFunc(locks, a.locks.InQuietGroup),
	}
}

// ownersLocks returns the locks with the same holder name as the selected lock. Each has its token,
// so that a lock which changes hands meanwhile is not released.
func (a *App) ownersLocks() (owned lockinfo.Marks, name, why text.Safe) {
	l := a.subject()
	if l == nil {
		return owned, "", a.noSubject()
	}
	o, ok := l.Holder()
	if !ok || o.Called() == "" {
		return owned, "", "unknown holder: mark the locks individually"
	}
	for _, other := range a.shown.Locks {
		i := slices.IndexFunc(other.Owners, func(one inspect.Owner) bool {
			return release.OwnedBy(other, one, o.Called())
		})
		if i >= 0 {
			owned.Set(other.ID, other.Owners[i].Token)
		}
	}
	return owned, text.Name(o.Called()), ""
}

// openRelease opens the dialog; the arguments are those of OpenRelease.
func (a *App) openRelease(what text.Safe, locks []*inspect.Lock, tokens map[inspect.ID]string) cmd {
	if why := a.forbidden(); why != "" {
		return a.complain(why)
	}
	a.dialogs++
	return a.perform(a.dialog.OpenRelease(what, locks, tokens, a.dialogSetup(locks), a.now))
}

// forbidden is why nothing may be written at all.
func (a *App) forbidden() text.Safe {
	if a.conf.ReadOnly != "" {
		return "release is disabled" + a.in() + ": " + words.Prose(a.conf.ReadOnly)
	}
	return ""
}

// perform turns what the dialog wants into commands.
func (a *App) perform(e releasedialog.Effect) cmd {
	var cmds []cmd
	switch {
	case e.Refusal != "":
		return a.complain(e.Refusal)
	case e.Refresh:
		return a.backend.refresh()
	case e.Read != nil:
		if e.Trace != nil && a.conf.FollowSamples != nil {
			e.Trace.Globs = a.live.Scan.Match
			a.conf.FollowSamples(a.guardContext(), e.Trace.Add)
		}
		guarding := a.backend.ctx
		if e.Guard != nil {
			// Releases that are in flight when the program quits still need their connections.
			guarding = a.guardContext()
		}
		cmds = append(cmds, a.backend.readLocks(guarding, ticket{a.dialogs, e.ID}, e))
	case e.Copy != "":
		cmds = append(cmds, a.backend.copyText(e.Copy, "the commands"))
	case a.forbidden() == "": // the dialog does not open in read-only mode; this is a second check
		for _, r := range e.Send {
			cmds = append(cmds, a.backend.execute(ticket{a.dialogs, r.ID}, r.Plan, e.DryRun, a.saver(r)))
		}
	}
	if e.Inquire != nil {
		q, ask := a.checkHolders(e.Inquire)
		a.dialog.OnInquiry(q)
		cmds = append(cmds, ask)
	}
	return batch(cmds...)
}

// saver returns what saves a request's possible data and words the result. It runs outside the screen's loop, and
// fails if the release must not be sent.
func (a *App) saver(r releasedialog.Request) func() (text.Safe, error) {
	save := a.conf.SaveCopy
	target := a.live.Target
	return func() (text.Safe, error) {
		if save == nil || r.PossibleData == nil {
			return "", nil
		}
		sentence, err := save(target, r.PossibleData, &r.Plan)
		if err == nil {
			return words.Prose(sentence), nil
		}
		failure := "NO COPY SAVED: " + words.Prose(err.Error()) + "."
		if r.MustCopy {
			return failure, err
		}
		return failure, nil
	}
}

// refusedWithoutCopy is the result of a plan that was not sent.
func refusedWithoutCopy(p inspect.Plan, cause error) inspect.Result {
	r := inspect.Result{Plan: p, Outcome: inspect.OutRefused, At: time.Now()}
	for _, s := range p.Steps {
		r.Nodes = append(r.Nodes, inspect.NodeOutcome{
			Node:    s.Node,
			Key:     s.Key,
			Outcome: inspect.OutRefused,
			Detail:  "nothing was sent: " + words.NeedsCopy(cause),
			Expiry:  s.Expiry,
		})
	}
	return r
}

// guardContext lasts until the release dialog closes, like those of its earlier guards.
func (a *App) guardContext() context.Context {
	guarding, end := context.WithCancel(context.WithoutCancel(a.backend.ctx))
	if a.endGuard != nil {
		context.AfterFunc(guarding, a.endGuard)
	}
	a.endGuard = end
	return guarding
}

// onLocksRead gives the reply to the dialog that has asked for it.
func (a *App) onLocksRead(m lockReadMsg, at time.Time) cmd {
	if m.dialog != a.dialogs {
		return nil
	}
	if m.guard != nil {
		a.dialog.OnGuard(m.guard)
	}
	for g, changes := range m.written {
		a.dialog.OnWritten(g, changes)
	}
	return a.perform(a.dialog.OnRead(m.id, m.snap, m.err, at))
}

// dialogKey gives a key to the open dialog, and ends the guard of a release dialog that it closes.
func (a *App) dialogKey(k draw.Key) releasedialog.Effect {
	e := a.dialog.OnKey(k, &a.marks)
	if a.endGuard != nil && (e.EndGuards || !a.dialog.Releasing()) {
		a.endGuard()
		a.endGuard = nil
	}
	return e
}

// undoOffer is the line above the keys after a release, "" when there is nothing to undo.
func (a *App) undoOffer(sc *screen.Context) text.Safe {
	return a.dialog.UndoOffer(sc, &a.live, a.in(), a.now)
}

// noUndo is why there is no release to undo.
func (a *App) noUndo() text.Safe { return cmp.Or(a.forbidden(), a.dialog.WhyNoUndo(a.now)) }

func (a *App) askUndo() cmd {
	a.dialogs++
	return a.perform(a.dialog.OpenUndo(a.live.Locks, a.now))
}

// onExecuted gives the result of a plan to the dialog that has sent it.
func (a *App) onExecuted(m releasedMsg, at time.Time) cmd {
	if m.result.Outcome == inspect.OutReleased && !m.result.DryRun {
		a.advice.recordRelease(at)
	}
	if m.dialog != a.dialogs {
		return a.backend.refresh()
	}
	a.dialog.OnSaved(m.saved)
	next := a.perform(a.dialog.OnResult(m.id, m.result, m.auditErr, at))
	a.uncoverQueue(m.result)
	return next
}
