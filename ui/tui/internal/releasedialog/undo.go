package releasedialog

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// The undo of the last release is offered for a minute. The dialog confirms it, sends it and shows the result.

// lastRelease is what u is about.
type lastRelease struct {
	results []inspect.Result
	until   time.Time
}

// undoDialog asks whether to put locks back, and shows the result.
type undoDialog struct {
	items                 []undoItem
	agreed, stopped, done bool
	scroll                draw.Scroller
	openedAt              time.Time
	earlyYes              bool // a y was ignored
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

// offer says for how long u is of use, "" if it is not. During an outage it says what
// the undo needs; u still tries, because the nodes may be back before the snapshot shows it.
func (r *lastRelease) offer(s *inspect.Snapshot, now time.Time) text.Safe {
	var left time.Duration
	for i := 0; i < len(r.results) && left < r.until.Sub(now); i++ {
		p, err := inspect.PlanUndo(r.results[i], now)
		if err == nil && (r.results[i].Freed || r.results[i].Reserved != "") {
			lease, ends := p.Lease.Remaining(now)
			if !ends {
				lease = words.UndoTime
			}
			left = max(left, min(r.until.Sub(now), lease))
		}
	}
	if left <= 0 {
		return ""
	}

	seconds := words.Number(int64((left+time.Second-1)/time.Second)) + "s"
	t := s.Target
	if s.Quorum().HidesAllLocks() {
		needs := text.Safe("a quorum")
		if len(t.Nodes) == 1 {
			needs = "access to " + text.CleanMax(t.Nodes[0].Name, 24)
		}
		return "undo needs " + needs + " (" + seconds + " left)"
	}
	return "press u to undo (" + seconds + ")"
}

// keepForUndo starts the minute in which the finished release can be undone. One that has
// released nothing leaves the earlier release on offer.
func (d *Dialog) keepForUndo(now time.Time) {
	last := lastRelease{until: now.Add(words.UndoTime)}
	for _, t := range d.release.at(stageDone) {
		if t.result.Outcome == inspect.OutReleased {
			last.results = append(last.results, t.result)
		}
	}
	if len(last.results) > 0 {
		d.last = last
		d.release.released = last
	}
}

// UndoUntil is when the last release can no longer be undone, zero if there was none.
func (d *Dialog) UndoUntil() time.Time { return d.last.until }

// UndoOffer is the message line after a release, "" when there is nothing to undo. s is the
// deployment of the release, and in names it if there are several.
func (d *Dialog) UndoOffer(sc *screen.Context, s *inspect.Snapshot, in text.Safe, now time.Time) text.Safe {
	offer := d.last.offer(s, now)
	if offer == "" || d.undo != nil {
		return ""
	}
	what := words.Plural(len(d.last.results), "lock", "locks")
	if len(d.last.results) == 1 {
		what = screen.Live.Key(d.last.results[0].Plan.ID.Key)
	}
	return sc.Truncate("released "+what+in, max(0, sc.Layout.Width-5-text.Width(offer))) + "; " + offer
}

// WhyNoUndo is why there is no release to undo, "" if there is one.
func (d *Dialog) WhyNoUndo(now time.Time) text.Safe {
	if len(d.last.results) == 0 {
		return "no release to undo"
	}
	return fn.OnlyIf(!now.Before(d.last.until), "cannot undo: the release was more than 1m ago")
}

// OpenUndo opens the undo dialog, unless the newest locks show that the one released lock
// cannot be put back.
func (d *Dialog) OpenUndo(locks []*inspect.Lock, now time.Time) Effect {
	u := &undoDialog{openedAt: now}
	ids := fn.Map(d.last.results, func(r inspect.Result) inspect.ID { return r.Plan.ID })
	found := locksAmong(ids, locks)
	for _, r := range d.last.results {
		t := undoItem{stage: stageRefused, release: r}
		plan, err := inspect.PlanUndo(r, now)
		l := found[r.Plan.ID]
		isHeld := l != nil && len(l.Holders()) > 0 && l.State == inspect.Held
		switch {
		case err != nil:
			t.why = reason(err)
		case isHeld && lockinfo.OwnerIndex(l.Holders(), plan.Token) < 0:
			t.why = "another client has acquired it" // the snapshot's holder may not be the current one
		default:
			t.stage = stageReady
			t.plan = plan
		}
		u.items = append(u.items, t)
	}

	u.done = u.count(stageReady) == 0
	if u.done && len(u.items) == 1 {
		return Effect{Refusal: "not restored: " + u.items[0].why}
	}
	d.undo = u
	return Effect{}
}

func (d *Dialog) onUndoKey(k draw.Key) Effect {
	u := d.undo
	move, moves := screen.DialogMoves[k.Name]
	switch leaves := slices.Contains([]string{"esc", "q", "n", "enter"}, k.Name); {
	case k.Paste:
	case moves:
		u.scroll.Navigate(move)
	case u.count(stageSent) > 0:
		u.stopped = u.stopped || k.Name == "esc"
	case leaves:
		d.undo = nil
	case k.Name != "y" || u.done:
	case k.At.Sub(u.openedAt) < settle: // a word with "uy" in it is no yes
		u.earlyYes = true
	case d.WhyNoUndo(k.At) != "":
		d.undo = nil
		return Effect{Refusal: d.WhyNoUndo(k.At)}
	default:
		u.agreed = true
		return d.sendUndos()
	}
	return Effect{}
}

// sendUndos sends as many plans as may be in flight at once, and finishes when none is left.
func (d *Dialog) sendUndos() (e Effect) {
	u := d.undo
	inFlight := u.count(stageSent)
	for i := range u.items {
		if t := &u.items[i]; t.stage == stageReady && !u.stopped && inFlight < minInFlight {
			t.stage = stageSent
			e.Send = append(e.Send, Request{ID: i, Plan: t.plan})
			inFlight++
		}
	}
	if inFlight > 0 {
		return e
	}

	// What may succeed at another try stays on offer.
	u.done = true
	d.last.results = nil
	for _, t := range u.items {
		failed := t.result.Outcome == inspect.OutNotReached || t.result.Outcome == inspect.OutRefused
		if t.stage == stageReady || failed {
			d.last.results = append(d.last.results, t.release)
		}
	}
	return Effect{Refresh: true}
}

func (t *undoItem) finish(r inspect.Result, auditErr error) {
	t.stage = stageDone
	t.result = r
	if auditErr != nil {
		t.auditErr = words.Prose(auditErr.Error())
	}
}
