package tui

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
)

// What the release dialog says of its locks: of a single lock in full, of a list in rows.

// choosing lists the owners, of very many those around the cursor.
func (t *attempt) choosing(sc *scene, p *draw.Page, choice, room int) {
	ask, rest := text.Safe("Several owners claim this lock. Which token is to be deleted?"), text.Safe("The other owners' tokens stay where they are.")
	if !t.lock.Disputed() {
		ask, rest = "Several hold this lock together. Whose part is to be released?", "The others keep their parts."
	}
	p.Text(sc.Strong, ask)
	p.Gap()
	p.Field("lock", keyText(t.id.Key))
	p.Gap()
	nameW := draw.Widest(t.lock.Owners, 0, 28, func(o inspect.Owner) text.Safe { return ownerText(sc.kit, o) })
	rows := max(1, room-len(p.Lines)-4) // below them stand two more lines, and at times a remark
	from := max(0, min(choice-rows/2, len(t.lock.Owners)-rows))
	if rows < len(t.lock.Owners) {
		rest += " This is " + itoa(choice+1) + " of " + itoa(len(t.lock.Owners)) + "."
	}
	for i := from; i < min(from+rows, len(t.lock.Owners)); i++ {
		o := t.lock.Owners[i]
		l := sc.NewRow(p.Width, i == choice, " ")
		who, token := ownerText(sc.kit, o), sc.shortOf(&t.lock, o.Token)
		l.Add(sc.Strong, ownerLetter(i)+"  ").Add(sc.Plain, sc.Fit(who, nameW)+"  ")
		if called(&o) != "" && who != token {
			l.Add(sc.Plain, token+"  ")
		}
		l.Add(sc.Plain, onNodes(o)+"  ends "+ttlText(o.Expiry, sc.wall))
		p.Add(l.String())
	}
	p.Gap()
	p.Text(sc.Dim, rest)
}

// factLines is what a person should read before saying yes.
func (t *attempt) factLines(sc *scene, w int, readAt time.Time, roomy bool) []string {
	p := sc.NewPage(w)
	gap := func() {
		if roomy {
			p.Gap()
		}
	}
	facts, o := t.facts(), t.owner()
	p.Field("lock", keyText(t.id.Key))
	who, token := ownerText(sc.kit, o), sc.shortOf(&t.lock, t.token)
	if who == token {
		who = "not named"
	}
	p.Field("holder", who+"   token "+token+"   "+heldSentence(&facts, sc.wall))
	alive, hint := aliveHint(&facts, sc.since, sc.wall)
	st := sc.Strong
	if alive == lifeAlive {
		st = sc.Weak
	}
	p.Styled(st, "alive?", hint)
	ends := t.lock
	if ends.Disputed() {
		ends.Owners, ends.Expiry = []inspect.Owner{o}, o.Expiry // the others' copies stay
	}
	p.Field("ends", expiryText(&ends, sc.wall))
	stores := " this token on " + itoa(len(o.Votes)) + " of " + itoa(t.lock.Votes.Of)
	read := draw.NewLine(w).Add(sc.Dim, text.Fit("read", draw.FieldWidth)+" ").Add(sc.Plain, since(sc.wall, readAt)+"  ")
	for i := range t.lock.Copies {
		c := &t.lock.Copies[i]
		node := text.CleanMax(c.Node, 12)
		if read.Used+text.Width(node)+3 > w {
			break
		}
		read.Add(sc.Plain, node+" ").Add(sc.answer(c.Answer)).Add(sc.Plain, " ")
	}
	if read.Used+text.Width(stores) > w {
		p.Add(read.String())
		read = draw.NewLine(w).To(draw.FieldWidth)
	}
	p.Add(read.Add(sc.Plain, stores).String())
	gap()
	warnings := cleaned(t.plan.Warnings)
	if len(warnings) == 0 {
		warnings = append(warnings, "After a release another client can enter while this one still works.")
	}
	label := text.Safe("WARNING")
	for _, s := range warnings {
		p.Labelled(sc.Weak, sc.Plain, label, s)
		label = ""
	}
	gap()
	to := t.recipients()
	if len(to) == 0 {
		p.Text(sc.Strong, "There is no node to send anything to.")
		return p.Lines
	}
	// The command is a script of up to a hundred lines: nobody reads it here,
	// and the facts would be lost to it. ctrl+y has it in full.
	p.Field("sends", "compare-and-delete to "+listed(to)+", if its token is still "+token)
	if keys := t.plan.Keys(); len(keys) > 1 {
		p.Field("changes", join(", ", each(keys, keyText)...))
	}
	return p.Lines
}

// outcomes lists what happened, or would, per node.
func (t *attempt) outcomes(sc *scene, p *draw.Page) {
	p.Gap()
	nameW := draw.Widest(t.result.Nodes, 4, 16, func(n inspect.NodeOutcome) text.Safe { return text.CleanMax(n.Node, 40) })
	for _, n := range t.result.Nodes {
		glyph, st, words := sc.outcome(n, slices.Contains(t.recipients(), n.Node))
		l := draw.NewLine(p.Width).Add(sc.Plain, "  "+sc.Fit(text.CleanMax(n.Node, 40), nameW)+" ").Add(st, glyph+" ")
		p.Add(draw.Hanging(l, l.Used, sc.Plain, words)...)
	}
}

// outcome is what happened on one node, or would if it is planned, in words.
func (sc *scene) outcome(n inspect.NodeOutcome, planned bool) (glyph text.Safe, st draw.Style, words text.Safe) {
	left := text.Safe("")
	switch {
	case n.Expiry.Never:
		left = "; its copy has no expiry and stays until somebody deletes it"
	case n.Expiry.IsKnown():
		if d, _ := n.Expiry.Remaining(sc.wall); d > 0 {
			left = "; its copy ends in at most " + text.Duration(d)
		} else {
			left = "; its copy has ended by now"
		}
	}
	detail := text.Safe("")
	if n.Detail != "" {
		// The outcome says that much already.
		detail = ": " + cleanText(n.Detail)
	}
	switch n.Outcome {
	case inspect.OutReleased:
		return sc.Glyph.This, sc.Calm, "deleted"
	case inspect.OutAlreadyGone:
		return sc.Glyph.Free, sc.Dim, "was already gone" + detail
	case inspect.OutChanged:
		if !planned { // it was another's from the beginning
			return sc.Glyph.Other, sc.Other, "not touched" + detail
		}
		return sc.Glyph.Other, sc.Other, "owner changed, not touched" + detail
	case inspect.OutCameBack:
		return sc.Glyph.This, sc.Weak, "came back: its holder re-created it" + left
	case inspect.OutNotReached:
		return sc.Glyph.Silent, sc.Weak, "not reached" + detail + left
	case inspect.OutRefused:
		return sc.Glyph.Silent, sc.Weak, "refused" + detail + left
	case inspect.OutNotSent:
		if !planned {
			return sc.Glyph.Free, sc.Dim, "would be left alone" + detail
		}
		return sc.Glyph.Arrow, sc.Calm, "would be sent the command"
	default:
		return sc.Glyph.Unknown, sc.Weak, cleanText(string(n.Outcome)) + detail
	}
}

// outcomeSum is what became of a release, and whether anybody can take the
// lock now.
func (t *attempt) outcomeSum(sc *scene) text.Safe {
	r := t.result
	deleted, silent := 0, 0
	for _, n := range r.Nodes {
		switch n.Outcome {
		case inspect.OutReleased:
			deleted++
		case inspect.OutNotReached:
			silent++
		}
	}
	var sum text.Safe
	switch r.Outcome {
	case inspect.OutReleased:
		sum = "Deleted on " + itoa(deleted) + " of " + itoa(len(r.Nodes)) + "."
	case inspect.OutAlreadyGone:
		sum = "It was gone already; nothing had to be deleted."
	case inspect.OutChanged:
		sum = "It has another token by now, which was not touched."
	case inspect.OutCameBack:
		sum = "It came back: its holder is alive and re-created it. Stop that process first."
	case inspect.OutRefused, inspect.OutNotReached:
		// That is what became of it on most nodes, not on all.
		switch {
		case deleted > 0:
			sum = "Deleted on only " + itoa(deleted) + " of " + itoa(len(r.Nodes)) + "."
		case r.Outcome == inspect.OutRefused:
			sum = "It was refused."
		case silent < len(r.Nodes):
			sum = "Too few nodes were reached."
		default:
			sum = "No node was reached."
		}
	default:
		sum = cleanText(string(r.Outcome)) + "."
	}
	if next, ok := t.successor(); ok && r.Outcome != inspect.OutCameBack {
		return sum + " " + ownerText(sc.kit, next) + " holds it now: a new holder, leave it alone."
	}
	if r.Freed {
		return sum + " FREE: a client can take it now."
	}
	if r.Reserved != "" {
		return sum + " NOT FREE for all: " + cleanText(r.Reserved) + "."
	}
	if r.Outcome == inspect.OutReleased && len(t.lock.Holders()) > 1 {
		return sum + " The others hold it still."
	}
	switch {
	case r.Outcome == inspect.OutChanged:
		return sum
	case deleted > 0 && deleted == len(r.Nodes):
		return sum + " Somebody else has taken it already, or is about to."
	case len(t.lock.Copies) == 1 && silent > 0:
		return sum + " Whether it is free is not known."
	case len(t.lock.Copies) == 1:
		return sum + " NOT FREE: the server stores it still."
	case silent > 0:
		return sum + " NOT FREE yet: too many nodes may still store something for it."
	default:
		return sum + " NOT FREE yet: too many nodes still store something for it."
	}
}

// list is one line for each lock, and what a person should know about them.
func (d *releaseDialog) list(sc *scene, w int) []string {
	p := sc.NewPage(w)
	// The names get what they need, as long as enough is left for the rest.
	ownerW := draw.Widest(d.items, 5, max(10, w*18/100), func(t attempt) text.Safe { return t.ownerText(sc) })
	table := draw.Table[attempt]{Kit: &sc.Kit, Width: w, Gap: 1, Columns: []draw.Column[attempt]{
		{Title: "LOCK", Width: 4, Most: w - 2 - ownerW - max(20, w*40/100), Align: draw.Middle, Cell: func(t attempt) (draw.Style, text.Safe) {
			return sc.Plain, keyText(t.id.Key)
		}},
		{Title: "OWNER", Width: ownerW, Cell: func(t attempt) (draw.Style, text.Safe) { return sc.Plain, t.ownerText(sc) }},
	}}
	head := table.Fit(d.items).Head()
	title := pick[text.Safe](d.step == releaseConfirming, "WHAT WOULD HAPPEN", "WHAT HAPPENED")
	p.Add(head.Add(sc.Dim, text.Fit(title, head.Room())).String())
	for _, t := range d.items {
		glyph, st, fate := t.fate(sc)
		l := table.Row(draw.NewLine(w), t).Add(st, glyph+" ")
		p.Add(draw.Hanging(l, l.Used, st, fate)...)
	}
	var seen []string
	for _, t := range d.at(stageReady) {
		for _, s := range t.plan.Warnings {
			if d.step == releaseConfirming && !slices.Contains(seen, s) {
				seen = append(seen, s)
				p.Labelled(sc.Weak, sc.Plain, "WARNING", cleanText(s))
			}
		}
	}
	return p.Lines
}

func (t *attempt) ownerText(sc *scene) text.Safe {
	if t.stage != stageRefused {
		return ownerText(sc.kit, t.owner())
	}
	return ownersText(sc.kit, &t.lock)
}

// fate is what would become, or has become, of a lock.
func (t *attempt) fate(sc *scene) (glyph text.Safe, st draw.Style, words text.Safe) {
	switch {
	case t.stage == stageSent:
		return sc.Glyph.Arrow, sc.Soon, "on its way"
	case t.stage == stageDone:
		words := t.outcomeSum(sc)
		switch {
		case t.auditErr != "":
			return sc.Glyph.Unknown, sc.Weak, words + " NOT RECORDED: " + t.auditErr
		case t.result.Outcome == inspect.OutReleased:
			return sc.Glyph.This, sc.Calm, words
		case t.result.Outcome == inspect.OutChanged:
			return sc.Glyph.Other, sc.Other, words
		case t.settled():
			return sc.Glyph.Free, sc.Dim, words
		}
		return sc.Glyph.Silent, sc.Weak, words
	case t.why != "":
		return sc.Glyph.Free, sc.Weak, "left alone: " + t.why
	}
	words = "if still " + sc.tinyOf(&t.lock, t.token) + ", on " + itoa(len(t.recipients())) + "/" + itoa(t.lock.Votes.Of) + ", ends " + ttlText(t.lock.Expiry, sc.wall)
	facts := t.facts()
	if alive, _ := aliveHint(&facts, sc.since, sc.wall); alive == lifeAlive {
		return sc.Glyph.This, sc.Weak, words + "; holder probably ALIVE"
	}
	return sc.Glyph.This, sc.Plain, words
}

// summary counts what has become of the locks.
func (d *releaseDialog) summary() text.Safe {
	var released, gone, anew, alone, left, flying, waiting int
	for _, it := range d.items {
		switch {
		case it.stage == stageSent:
			flying++
		case it.stage == stageDone && it.result.Outcome == inspect.OutReleased:
			released++
		case it.stage == stageDone && it.result.Outcome == inspect.OutChanged:
			anew++
		case it.settled():
			gone++
		case it.stage == stageRefused, it.stage == stageOvertaken:
			alone++ // nor would be by another try
		case d.step == releaseSending && it.stage == stageReady:
			waiting++
		default:
			left++
		}
	}
	some := func(n int, are text.Safe) text.Safe { return onlyIf(n > 0, ", "+text.Count(n)+" "+are) }
	s := text.Count(released) + " released" + some(gone, "were gone already") + some(anew, "taken anew meanwhile") + some(alone, "left alone") +
		some(flying, "on their way") + some(waiting, "to go") + some(left, "not released") + "."
	if d.step == releaseDone && left > 0 {
		s += " " + verb(left, "It stays", "They stay") + " marked; X goes on."
	}
	return s
}
