package tui

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// The undo of the last release: offered for a minute, asked, sent, told.

// lastRelease is what u is about.
type lastRelease struct {
	results []inspect.Result
	until   time.Time
}

// undoDialog asks whether to put locks back, and tells what became of that.
type undoDialog struct {
	items                 []undoItem
	agreed, stopped, done bool
	scroll                draw.Scroller
	openedAt              time.Time
}

// undoItem is one lock in the dialog: refused, ready, sent or done.
type undoItem struct {
	stage           stage
	release, result inspect.Result
	plan            inspect.Plan
	why, auditErr   text.Safe
}

func (d *undoDialog) count(s stage) (n int) {
	for i := range d.items {
		if d.items[i].stage == s {
			n++
		}
	}
	return n
}

// keepForUndo begins the minute for what a dialog has released. A dialog that has
// released nothing leaves the release before as it is.
func (a *App) keepForUndo(d *releaseDialog) {
	last := lastRelease{until: a.now.Add(words.UndoTime)}
	for _, t := range d.at(stageDone) {
		if t.result.Outcome == inspect.OutReleased {
			last.results = append(last.results, t.result)
		}
	}
	if len(last.results) > 0 {
		a.released, d.released = last, last
	}
}

// offer says for how long u is of use, "" if it is not.
func (r *lastRelease) offer(now time.Time) text.Safe {
	var left time.Duration
	for i := 0; i < len(r.results) && left < r.until.Sub(now); i++ {
		if p, err := inspect.PlanUndo(r.results[i], now); err == nil && (r.results[i].Freed || r.results[i].Reserved != "") {
			lease, ends := p.Lease.Remaining(now)
			left = max(left, min(r.until.Sub(now), pick(ends, lease, words.UndoTime)))
		}
	}
	if left <= 0 {
		return ""
	}
	return "u puts " + words.Verb(len(r.results), "it", "them") + " back (" + words.Number(int64((left+time.Second-1)/time.Second)) + "s)"
}

// undoOffer is the line above the keys after a release, "" when there is nothing to undo.
func (a *App) undoOffer(sc *scene) text.Safe {
	offer := a.released.offer(a.now)
	if offer == "" || a.undoing != nil {
		return ""
	}
	what := words.Plural(len(a.released.results), "lock", "locks")
	if len(a.released.results) == 1 {
		what = live.Key(a.released.results[0].Plan.ID.Key)
	}
	return sc.Truncate("released "+what+a.in(), max(0, sc.lay.w-5-text.Width(offer))) + ". " + offer
}

// noUndo is why there is no release to undo.
func (a *App) noUndo() text.Safe {
	switch {
	case a.forbidden() != "":
		return a.forbidden()
	case len(a.released.results) == 0:
		return "no release to undo"
	}
	return onlyIf(!a.now.Before(a.released.until), "too late: a release can be undone for a minute")
}

// askUndo opens the dialog, unless it is plain already that nothing can be put back.
func (a *App) askUndo() cmd {
	d, ids := &undoDialog{openedAt: a.now}, each(a.released.results, func(r inspect.Result) inspect.ID { return r.Plan.ID })
	found := locksAmong(ids, a.live.Locks)
	for _, r := range a.released.results {
		t := undoItem{stage: stageRefused, release: r}
		plan, err := inspect.PlanUndo(r, a.now)
		switch l := found[r.Plan.ID]; {
		case err != nil:
			t.why = reason(err)
		case l != nil && len(l.Holders()) > 0 && l.State == inspect.Held && indexOf(l.Holders(), plan.Token) < 0:
			t.why = live.Owner(l.Owners[0]) + " has it now"
		default:
			t.stage, t.plan = stageReady, plan
		}
		d.items = append(d.items, t)
	}
	if len(d.items) == 1 && d.count(stageReady) == 0 {
		return a.complain("not put back: " + d.items[0].why)
	}
	if d.count(stageReady) == 0 {
		d.done = true
	}
	a.dialog++
	a.undoing = d
	return nil
}

func (a *App) onUndoKey(k draw.Key) cmd {
	d := a.undoing
	move, moves := dialogMoves[k.Name]
	switch leaves := slices.Contains([]string{"esc", "q", "n", "enter"}, k.Name); {
	case k.Paste:
	case moves:
		d.scroll.Navigate(move)
	case d.count(stageSent) > 0:
		d.stopped = d.stopped || k.Name == "esc"
	case leaves:
		a.undoing = nil
	case k.Name != "y" || d.done || k.At.Sub(d.openedAt) < settle: // a word with "uy" in it is no yes
	case a.noUndo() != "":
		a.undoing = nil
		return a.complain(a.noUndo())
	default:
		d.agreed = true
		return a.sendUndos()
	}
	return nil
}

// sendUndos lets as many undos go as may be on their way at once.
func (a *App) sendUndos() cmd {
	d := a.undoing
	var cmds []cmd
	flying := d.count(stageSent)
	for i := range d.items {
		if t := &d.items[i]; t.stage == stageReady && !d.stopped && flying < bulkAtOnce {
			t.stage = stageSent
			cmds = append(cmds, a.world.execute(ticket{a.dialog, i}, t.plan, false))
			flying++
		}
	}
	if flying > 0 {
		return batch(cmds...)
	}
	// What may go better at another try stays on offer.
	d.done, a.released.results = true, nil
	for _, t := range d.items {
		if t.stage == stageReady || t.result.Outcome == inspect.OutNotReached || t.result.Outcome == inspect.OutRefused {
			a.released.results = append(a.released.results, t.release)
		}
	}
	return a.world.refresh()
}

// onExecuted gives what became of a plan to the dialog that has sent it.
func (a *App) onExecuted(m releasedMsg, at time.Time) cmd {
	switch d := a.release; {
	case m.dialog != a.dialog:
	case a.undoing != nil:
		t := &a.undoing.items[m.id]
		t.stage, t.result = stageDone, m.result
		if m.auditErr != nil {
			t.auditErr = words.Prose(m.auditErr.Error())
		}
		return a.sendUndos()
	case d != nil:
		if more := d.onResult(m.id, m.result, m.auditErr, at); d.step == releaseSending {
			return a.perform(more)
		}
		a.keepForUndo(d)
	}
	return a.world.refresh()
}
