package releasedialog

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// render draws the dialog over the screen below.
func (d *undoDialog) render(sc *screen.Context, below []string) []string {
	w, room := dialogSize(sc, len(d.items) == 1)
	head := sc.NewPage(w)
	body := sc.NewPage(w)
	var plans []inspect.Plan // of what is or will be put back
	for _, t := range d.items {
		if t.stage == stageReady && !d.agreed || t.result.Outcome == inspect.OutPutBack {
			plans = append(plans, t.plan)
		}
	}

	hints := []screen.Hint{{Key: "y", Word: "restore", Weight: 9}, {Key: "n", Word: "cancel", Weight: 10}}
	switch n := len(plans); {
	case d.done:
		hints = []screen.Hint{{Key: "esc", Word: "close", Weight: 10}}
		message := words.Number(n) + " of " + words.Plural(len(d.items), "lock", "locks") + " restored."
		if len(d.items) == 1 {
			if n == 1 {
				message = "Lock restored."
			} else {
				message = "Lock not restored."
			}
		}
		head.Text(sc.Strong, message)
	case d.agreed:
		hints = []screen.Hint{{Key: "esc", Word: "stop", Weight: 10}}
		head.Text(sc.Strong, "Restoring locks that are still free.")
	case len(d.items) == 1:
		head.Text(sc.Strong, "Restore the lock ("+restoredAs(sc, &plans[0])+")? y/n")
	default:
		head.Text(sc.Strong, "Restore "+words.Plural(n, "lock", "locks")+"? y/n")
	}
	if d.earlyYes && !d.agreed {
		head.Text(sc.Weak, "y ignored (too soon after u): press y again to confirm")
	}

	if len(plans) > 0 && !d.agreed {
		body.Paragraph(sc.Plain, words.UndoCaveat(plans...))
	}
	body.Gap()
	nameW := draw.Widest(d.items, 4, w/2, func(t undoItem) text.Safe { return screen.Live.Key(t.release.Plan.ID.Key) })
	for i := range d.items {
		name := screen.Live.Key(d.items[i].release.Plan.ID.Key)
		if text.Width(name) > nameW {
			body.Text(sc.Plain, name)
			name = ""
		}
		l := draw.NewLine(w).Add(sc.Plain, sc.Fit(name, nameW)+"  ")
		st, message := d.outcomeCell(sc, &d.items[i])
		body.Add(draw.Hanging(l, l.Used, st, message)...)
	}
	if len(plans) > 0 && d.done {
		body.Paragraph(sc.Plain, "Check that the holder is still running: it may have stopped after losing the lock.")
	}

	dropGapsIfShort(sc, body)
	d.scroll.Set(len(body.Lines), max(1, room-len(head.Lines)))
	more := fn.OnlyIf(d.scroll.Below() > 0, "pgdn: "+words.Plural(d.scroll.Below(), "more line", "more lines"))
	content := slices.Concat(head.Lines, d.scroll.Show(body.Lines))
	where := words.Servers(sc.Target(), &inspect.Lock{ID: d.items[0].release.Plan.ID}, false, 1)
	return dialogOver(sc, below, w, room, "Undo release", where,
		more, content[:min(len(content), room)], hints)
}

// outcomeCell is what would become, or has become, of a lock.
func (d *undoDialog) outcomeCell(sc *screen.Context, t *undoItem) (draw.Style, text.Safe) {
	switch {
	case t.stage == stageRefused:
		return sc.Weak, "not restored: " + t.why
	case t.stage == stageSent:
		return sc.Plain, "in flight"
	case t.auditErr != "":
		return sc.Weak, sc.Voice().Undone(&t.result, sc.Wall) + ". NOT RECORDED: " + t.auditErr
	case t.stage == stageDone:
		st := sc.Weak
		if t.result.Outcome == inspect.OutPutBack {
			st = sc.Plain
		}
		return st, sc.Voice().Undone(&t.result, sc.Wall)
	case d.stopped:
		return sc.Weak, "not restored: cancelled"
	}
	return sc.Plain, restoredAs(sc, &t.plan)
}

// restoredAs is the holder and the TTL with which a lock would be restored.
func restoredAs(sc *screen.Context, p *inspect.Plan) text.Safe {
	c := lockdesc.ClientNamed(p.Owner, p.Token)
	return fn.OnlyIf(c.IsKnown(), "holder ") + c.Label(sc.Format()) + ", " + words.LeaseLeft(p, sc.Wall)
}
