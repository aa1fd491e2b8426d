package releasedialog

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/release"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// What the release dialog says of its locks: of a single lock in full, of a list in rows.

// choosing lists the owners, of very many those around the cursor.
func (t *attempt) choosing(sc *screen.Context, p *draw.Page, choice, room int) {
	ask := text.Safe("Multiple clients claim this lock. Select the token to delete.")
	rest := text.Safe("Other tokens are not affected.")
	if !t.lock.Disputed() {
		ask = "This lock is shared. Select the holder to release."
		rest = "Other active holders are not affected."
	}
	if choice == len(t.lock.Owners) {
		rest = "Every token is deleted."
	}
	p.Text(sc.Strong, ask)
	p.Gap()
	key := screen.Live.Key(t.id.Key)
	linesBelow := 4 // a gap, a sentence, and at times a remark
	if sc.Layout.Short() {
		key = sc.TruncateMiddle(key, p.Width-draw.LabelWidth) // the confirmation has it in full
		linesBelow = 1
	}
	p.Field("lock", key)
	p.Gap()
	dropGapsIfShort(sc, p)

	name := func(o inspect.Owner) text.Safe { return lockdesc.ClientOf(&t.lock, &o).ID(sc.Format()) }
	nameW := draw.Widest(t.lock.Owners, 0, 28, name)
	rows := max(1, room-len(p.Lines)-linesBelow)
	from := max(0, min(choice-rows/2, t.choices()-rows))
	if rows < t.choices() {
		rest += " (" + words.Number(choice+1) + " of " + words.Number(t.choices()) + ")"
	}
	for i := from; i < min(from+rows, t.choices()); i++ {
		l := sc.NewRow(p.Width, i == choice, " ")
		if i == len(t.lock.Owners) {
			p.Add(l.Add(sc.Strong, t.bothOrAll()).Add(sc.Plain, ": releases the lock; stop the holders first").String())
			break
		}
		o := t.lock.Owners[i]
		who := name(o)
		token := sc.Voice().ShortToken(&t.lock, o.Token)
		l.Add(sc.Strong, sc.Voice().OwnerLetter(&t.lock, i)+"  ").Add(sc.Plain, sc.Fit(who, nameW)+"  ")
		if who != token {
			l.Add(sc.Plain, token+"  ")
		}
		l.Add(sc.Plain, fn.OnlyIf(t.lock.OnRedis(), words.OnNodes(o)+"  TTL "+screen.Live.TTL(o.Expiry, sc.Wall)))
		p.Add(l.String())
	}
	p.Gap()
	p.Text(sc.Dim, rest)
}

// factLines is what the user should read before confirming. Unless roomy, it leaves out blank lines.
func (t *attempt) factLines(sc *screen.Context, w int, readAt time.Time, roomy bool) []string {
	p := sc.NewPage(w)
	gap := func() {
		if roomy {
			p.Gap()
		}
	}

	facts := t.facts()
	o := t.owner()
	p.Field("lock", screen.Live.Key(t.id.Key))
	b, d := t.describe(sc, readAt)
	owner := words.DescribeOwner(b, &t.lock, o)
	p.Field(owner.Label, words.Join("   ", owner.Short, t.age(b)))
	if from := words.HeardFrom(&t.lock, o, sc.Wall); from.Label != "" {
		detail := from.Short
		if roomy {
			detail = from.Text
		}
		p.Field(from.Label, words.Join(" ", from.Lead, detail))
	}

	alive, active := t.alive(sc, readAt)
	// A missing renewal shows less than the holder command's answer, but evidence of a live holder is always shown.
	if status := sc.AddAnswer(p, "check", &facts, o); active || status != holder.Alive && status != holder.Gone {
		st := sc.Strong
		if active {
			st = sc.Weak
		}
		p.Styled(st, "liveness", alive)
	}
	p.Field(d.Of(words.FactExpiry).Label, d.Of(words.FactExpiry).Text)
	successors := text.Safe("waiters")
	if words.OthersStay(&t.lock, o) {
		successors = "others"
	}
	p.Field(successors, sc.Voice().Successor(&t.lock, o, sc.Wall))
	undoStyle := sc.Strong
	if t.Plan.NoUndo == "" {
		undoStyle = sc.Plain
	}
	p.Styled(undoStyle, "undo", words.UndoChance(&t.Plan, &t.lock, sc.Wall))
	if t.Plan.Does != "" {
		gap()
		t.endingFacts(sc, p)
		return p.Lines
	}

	gap()
	// The first line and the dry run show these.
	shown := []inspect.WarningKind{inspect.WarnMayBeData, inspect.WarnNotification}
	firstLineIsOtherWarning := t.mayBeData() || roomy && t.caution() != ""
	if !firstLineIsOtherWarning {
		shown = append(shown, inspect.WarnHolderContinues)
	}
	for i, s := range screen.CleanAll(t.Plan.WarningsExcept(shown...)) {
		p.Labelled(sc.Weak, sc.Plain, fn.OnlyIf(i == 0, "WARNING"), s)
	}
	if len(t.recipients()) == 0 {
		p.Text(sc.Strong, "No nodes to send the release to.")
	}
	return p.Lines
}

// dryRun shows the commands that a release would send, and what they do.
func (t *attempt) dryRun(sc *screen.Context, p *draw.Page) {
	sc.AddSteps(p, "command", &t.Plan)
	p.Field("effect", words.Does(&t.Plan))
	if t.Plan.Does == "" && len(t.Plan.Keys()) > 1 {
		p.Field("keys", screen.Live.Changes(&t.Plan))
	}
	for _, s := range t.Plan.WarningsOf(inspect.WarnNotification) {
		p.Field("waiters", words.Prose(s))
	}
	t.outcomes(sc, p, slices.DeleteFunc(slices.Clone(t.result.Nodes), func(n inspect.NodeOutcome) bool {
		return n.Outcome == inspect.OutNotSent
	}))
}

// outcomes lists what happened on these nodes.
func (t *attempt) outcomes(sc *screen.Context, p *draw.Page, nodes []inspect.NodeOutcome) {
	if len(nodes) == 0 {
		return
	}
	p.Gap()
	nameW := draw.Widest(nodes, 4, 16, func(n inspect.NodeOutcome) text.Safe { return text.CleanMax(n.Node, 40) })
	r := t.release()
	for _, n := range nodes {
		glyph, st := sc.OutcomeGlyph(n.Outcome)
		l := draw.NewLine(p.Width).Add(sc.Plain, "  "+sc.Fit(text.CleanMax(n.Node, 40), nameW)+" ").Add(st, glyph+" ")
		p.Add(draw.Hanging(l, l.Used, sc.Plain, r.OnNode(n, sc.Wall))...)
	}
}

// list is one line for each lock, and what the user should know about them.
func (d *releaseDialog) list(sc *screen.Context, w int) []string {
	p := sc.NewPage(w)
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
		}
		l := table.Row(draw.NewLine(w), *t).Add(st, glyph+" ")
		p.Add(draw.Hanging(l, l.Used, st, outcome)...)
	}

	for _, line := range d.leftOutLines() {
		p.Text(sc.Plain, line)
	}
	if d.step == releaseConfirming && d.count() > 0 {
		d.outlook(sc, p)
	}
	if d.step == releaseConfirming {
		d.warnings(sc, p)
	}
	return p.Lines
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
	expiry := t.lock.Expiry
	if t.chosen {
		expiry = t.owner().Expiry
	}
	ttl := "TTL " + screen.Live.TTL(expiry, sc.Wall)
	if expiry.Never {
		ttl = "no TTL"
	}
	const maxWholeToken = 11
	value := sc.Voice().TinyToken(&t.lock, t.token)
	if dialect.Filler(t.token) || len(t.token) <= maxWholeToken { // "web-" would not be recognized as web-3:33
		value = sc.Voice().ShortToken(&t.lock, t.token)
	}
	value = lockdesc.ClientOf(&t.lock, &inspect.Owner{Token: t.token}).WithNoun(value)

	nodes := words.Number(len(t.recipients())) + "/" + words.Number(t.lock.Votes.Of) + " nodes, "
	message = value + ", " + fn.OnlyIf(t.lock.Votes.Of > 1, nodes) + ttl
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
