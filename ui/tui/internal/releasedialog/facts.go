package releasedialog

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// What the release dialog says of a single lock.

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
	if from := words.TracedFrom(&t.lock, o, sc.Wall); from.Label != "" {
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
