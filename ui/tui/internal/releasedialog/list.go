package releasedialog

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/release"
	"dlock/inspect/release/policy"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// What the release dialog says of a list of locks, in rows.

// list is what the user should know about the locks, and a row for each. optional is how many lines at its end need
// not be read before a confirmation.
func (d *releaseDialog) list(sc *screen.Context, w int) (lines []string, optional int) {
	p := sc.NewPage(w)
	if d.step == releaseConfirming {
		d.warnings(sc, p)
	}
	required := len(p.Lines)

	// The names get what they need, as long as enough is left for the rest.
	ownerW := draw.Widest(d.items, len("HOLDER"), max(10, w*18/100), func(t attempt) text.Safe {
		return t.ownerText(sc)
	})
	table := draw.Table[attempt]{Kit: &sc.Kit, Width: w, Gap: 1, Columns: []draw.Column[attempt]{
		{
			Title: "LOCK",
			Width: 4,
			Most:  w - 2 - ownerW - max(20, w*40/100),
			Align: draw.Middle,
			Cell: func(t attempt) (draw.Style, text.Safe) {
				return sc.Plain, screen.Live.Key(t.id.Key)
			},
		},
		{
			Title: "HOLDER",
			Width: ownerW,
			Cell:  func(t attempt) (draw.Style, text.Safe) { return sc.Plain, t.ownerText(sc) },
		},
	}}

	head := table.Fit(d.items).Head()
	title := text.Safe("RESULT")
	if d.step == releaseConfirming {
		title = "PLAN"
	}
	p.Add(head.Add(sc.Dim, text.Fit(title, head.Room())).String())

	_, postponed := d.partition()
	for _, t := range d.rows() {
		glyph, st, outcome := t.outcomeCell(sc, d.allOwners, d.readAt)
		isLeftOut := d.step == releaseDone || d.step == releaseSending && t.confirmed == nil
		switch {
		case t.stage == stageReady && isLeftOut:
			glyph = sc.Glyph.Free
			st = sc.Weak
			outcome = words.Join(". ", "not released", fn.OnlyIf(t.MayBeInUse(), t.caution()))
		case slices.Contains(postponed, t):
			glyph = sc.Glyph.Free
			st = sc.Weak
			outcome = "not in this release. " + t.caution()
		case t.stage == stageReady && t.MayBeInUse():
			st = sc.Weak
			outcome = "may be in use; " + outcome
		case t.stage == stageReady && t.statedMark() != "":
			st = sc.Weak
			outcome = t.statedMark() + "; " + outcome
		}
		l := table.Row(draw.NewLine(w), *t).Add(st, glyph+" ")
		isAsked := d.step == releaseConfirming && t.stage == stageReady && !slices.Contains(postponed, t)
		needsReview := isAsked && (d.allOwners || t.needsReview(sc, d.readAt))
		if isAsked && !needsReview && text.Width(outcome) > l.Room() {
			outcome = sc.Truncate(t.briefPlan(sc), l.Room())
		}
		p.Add(draw.Hanging(l, l.Used, st, outcome)...)
		if needsReview {
			required = len(p.Lines)
		}
	}

	for _, line := range d.leftOutLines() {
		p.Text(sc.Plain, line)
	}
	if d.step == releaseConfirming && d.count() > 0 {
		d.outlook(sc, p)
	}
	if d.allOwners {
		return p.Lines, 0
	}
	return p.Lines, len(p.Lines) - required
}

// needsReview reports whether a lock's row has more to say than the summary of its list: its holder may be running,
// it may be data, or its release ends other locks too.
func (t *attempt) needsReview(sc *screen.Context, readAt time.Time) bool {
	facts := t.facts()
	_, state := sc.HolderFact(&facts, t.owner())
	_, isActive := t.alive(sc, readAt)
	mayBeRunning := state == holder.Alive || isActive || t.NeedsOwnQuestion() || t.statedMark() != ""
	mayBeData := t.mayBeData() || policy.NeedsCheck(&t.lock) || t.lock.StoresRecord()
	return mayBeRunning || mayBeData || len(t.Plan.Also) > 0
}

func (t *attempt) statedMark() text.Safe {
	return words.StatedToOutlast(&t.history, t.Conditions.HeldFor)
}

// briefPlan is [attempt.planCell] for one line, with the most important first.
func (t *attempt) briefPlan(sc *screen.Context) text.Safe {
	warnings := words.Join(", ",
		fn.OnlyIf(t.Plan.NoUndo != "", "NO UNDO"),
		fn.OnlyIf(t.lock.Waiters.Value > 0, "has waiters"),
	)
	if t.Plan.Does != "" {
		return words.Join(", ", warnings, words.Prose(t.Plan.Does))
	}
	age := t.listedAge(sc.Wall)
	return words.Join(", ", warnings, fn.OnlyIf(age.IsKnown(), "age "+age.HeldFor(sc.Format())), t.ttl(sc))
}

func (t *attempt) ttl(sc *screen.Context) text.Safe {
	expiry := t.lock.Expiry
	if t.chosen {
		expiry = t.owner().Expiry
	}
	if expiry.Never {
		return "no TTL"
	}
	return "TTL " + screen.Live.TTL(expiry, sc.Wall)
}

// rows are the locks in the order of the list. Those that have changed come first while the user is
// asked, since the end of a long list has been read before they changed.
func (d *releaseDialog) rows() []*attempt {
	var changed, others []*attempt
	for i := range d.items {
		t := &d.items[i]
		if d.step == releaseConfirming && t.stage == stageReady && t.MayBeInUse() {
			changed = append(changed, t)
		} else {
			others = append(others, t)
		}
	}
	return append(changed, others...)
}

// warnings lists each warning once, after the names of its locks unless it applies to all.
func (d *releaseDialog) warnings(sc *screen.Context, p *draw.Page) {
	const named = 3
	ready := d.asked()
	omitted := []inspect.WarningKind{inspect.WarnNotification}
	if d.allOwners {
		omitted = append(omitted, inspect.WarnOtherToken)
	}
	var order []string
	keys := make(map[string][]text.Safe)
	superseded := make(map[string]bool)
	for _, t := range ready {
		all := t.Plan.WarningsExcept(omitted...)
		if t.Plan.Does == "" && !t.MayBeInUse() { // the dialog's first line has that warning
			all = t.Plan.WarningsExcept(append(omitted, inspect.WarnHolderContinues)...)
		}
		if t.caution() != "" && t.Change != inspect.ChangeHeldBack { // that is about another lock
			all = append(slices.Clip(all), string(t.caution()))
			superseded[string(t.caution())] = true
		}
		for _, s := range all {
			if keys[s] == nil {
				order = append(order, s)
			}
			keys[s] = append(keys[s], sc.TruncateMiddle(screen.Live.Key(t.id.Key), 40))
		}
	}

	for _, s := range order {
		var which text.Safe
		if n := len(keys[s]); (n < len(ready) || superseded[s]) && !d.allOwners {
			more := fn.OnlyIf(n > named, " and "+words.Number(n-named)+" more")
			which = words.Join(", ", keys[s][:min(n, named)]...) + more
		}
		p.Labelled(sc.Weak, sc.Plain, "WARNING", words.Join(": ", which, words.Prose(s)))
	}
}

// outlook says of a list who comes next, and whether the release can be undone.
func (d *releaseDialog) outlook(sc *screen.Context, p *draw.Page) {
	ready := d.asked()
	if d.setup.AsksHolders && d.holderCheck == nil {
		p.Field("liveness", "press ctrl+r to run the holder command for each holder")
	}
	switch {
	case d.allOwners:
		free := ready[0].lock
		free.Owners = nil
		p.Field("waiters", sc.Voice().Successor(&free, inspect.Owner{}, sc.Wall))
		p.Styled(sc.Strong, "undo", "not possible: a split lock cannot be restored")
	case slices.ContainsFunc(ready, func(t *attempt) bool { return t.Plan.NoUndo == "" }):
		p.Field("undo", "press u within 1m, if the lock is free and its TTL has not expired")
	}
}

func (t *attempt) ownerText(sc *screen.Context) text.Safe {
	if t.stage != stageRefused {
		return lockdesc.ClientOf(&t.lock, new(t.owner())).ID(sc.Format())
	}
	return lockdesc.HoldersOf(&t.lock).Cell(sc.Format())
}

// verdict says of a lock whose owners were all released whether it is free, "" if nothing was sent.
func (d *releaseDialog) verdict(sc *screen.Context) text.Safe {
	done := fn.Map(d.at(stageDone), (*attempt).release)
	if len(done) == 0 {
		return ""
	}
	return sc.Voice().Outcome(words.Combined(done))
}

// outcomeCell is what would become, or has become, of a lock. With tokenOnly it leaves open whether
// the lock is free, which depends on the other rows.
func (t *attempt) outcomeCell(
	sc *screen.Context, tokenOnly bool, readAt time.Time,
) (glyph text.Safe, st draw.Style, message text.Safe) {
	outcome := func() text.Safe {
		if tokenOnly {
			return words.Prose(t.result.Outcome.Text())
		}
		return sc.Voice().Outcome(t.release())
	}
	switch {
	case t.stage == stageSent:
		return sc.Glyph.Arrow, sc.Strong, "in flight"
	case t.auditErr != "":
		return sc.Glyph.Unknown, sc.Weak, outcome() + " NOT RECORDED: " + t.auditErr
	case t.settled():
		glyph, st = sc.OutcomeGlyph(t.result.Outcome)
		return glyph, st, outcome()
	case t.stage == stageDone:
		return sc.Glyph.Silent, sc.Weak, outcome()
	case t.leftOut == release.OwnerRunning: // the line above the list says why
		return sc.Glyph.Free, sc.Weak, "skipped"
	case t.why != "":
		return sc.Glyph.Free, sc.Weak, "skipped: " + t.why
	}
	return t.planCell(sc, readAt)
}

// planCell is what would become of a lock that can be released.
func (t *attempt) planCell(sc *screen.Context, readAt time.Time) (glyph text.Safe, st draw.Style, message text.Safe) {
	const maxWholeToken = 11
	value := sc.Voice().TinyToken(&t.lock, t.token)
	if dialect.Filler(t.token) || len(t.token) <= maxWholeToken { // "web-" would not be recognized as web-3:33
		value = sc.Voice().ShortToken(&t.lock, t.token)
	}
	value = lockdesc.ClientOf(&t.lock, &inspect.Owner{Token: t.token}).WithNoun(value)

	nodes := words.Number(len(t.recipients())) + "/" + words.Number(t.lock.Votes.Of) + " nodes, "
	message = value + ", " + fn.OnlyIf(t.lock.Votes.Of > 1, nodes) + t.ttl(sc)
	if t.Plan.Does != "" {
		also := fn.OnlyIf(len(t.Plan.Also) > 0, ", along with "+screen.Live.Also(&t.Plan, len(t.Plan.Also)))
		message = words.Prose(t.Plan.Does) + also
	}
	if !t.chosen {
		message += fn.OnlyIf(t.lock.Waiters.Value > 0, "; "+sc.Voice().Successor(&t.lock, t.owner(), sc.Wall))
		message += fn.OnlyIf(t.Plan.NoUndo != "", "; NO UNDO")
	}
	message = words.Join("; ", message, words.Observed(t.evidence, readAt))

	facts := t.facts()
	answer, state := sc.HolderFact(&facts, t.owner())
	message = words.Join("; ", message, screen.FactText(answer))
	if state == holder.Alive {
		return sc.Glyph.This, sc.Weak, message
	}
	if alive, active := t.alive(sc, readAt); active {
		return sc.Glyph.This, sc.Weak, message + "; " + fn.OnlyIf(!facts.Sign(sc.Wall).Alive(), "liveness ") + alive
	}
	return sc.Glyph.This, sc.Plain, message
}

// summary counts the outcomes.
func (d *releaseDialog) summary() text.Safe {
	var released, gone, newHold, alone, left, inFlight, waiting int
	for _, it := range d.items {
		switch {
		case it.stage == stageSent:
			inFlight++
		case it.stage == stageDone && it.result.Outcome == inspect.OutReleased:
			released++
		case it.settled() && it.result.Outcome == inspect.OutChanged:
			newHold++
		case it.settled():
			gone++
		case d.step == releaseSending && it.stage == stageReady && it.confirmed != nil:
			waiting++
		case it.stage == stageRefused, it.leftForChange():
			alone++ // nor would be by another try
		default:
			left++
		}
	}

	some := func(n int, are text.Safe) text.Safe { return fn.OnlyIf(n > 0, ", "+text.Count(n)+" "+are) }
	alone += d.leftOutOfList()
	s := text.Count(released) + " released" +
		some(gone, "already gone") + some(newHold, "reacquired") + some(alone, "skipped") +
		some(inFlight, "in flight") + some(waiting, "pending") + some(left, "not released") + "."
	if d.step == releaseDone && left > 0 && !d.allOwners {
		s += " " + words.Verb(left, "It stays", "They stay") + " marked; press X to retry."
	}
	return s
}
