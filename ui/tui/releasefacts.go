package tui

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
)

// What the release dialog says of its locks: of a single lock in full, of a list in rows.

// choosing lists the owners, of very many those around the cursor.
func (t *attempt) choosing(p *page, choice, room int) {
	sc := p.sc
	ask, rest := text.Safe("Several owners claim this lock. Which token is to be deleted?"), text.Safe("The other owners' tokens stay where they are.")
	if !t.lock.Disputed() {
		ask, rest = "Several hold this lock together. Whose part is to be released?", "The others keep their parts."
	}
	p.text(sc.strong, ask)
	p.gap()
	p.field("lock", keyText(t.id.Key))
	p.gap()
	nameW := 0
	for _, o := range t.lock.Owners {
		nameW = max(nameW, min(28, text.Width(ownerText(sc.kit, o))))
	}
	rows := max(1, room-len(p.lines)-4) // below them stand two more lines, and at times a remark
	from := max(0, min(choice-rows/2, len(t.lock.Owners)-rows))
	if rows < len(t.lock.Owners) {
		rest += " This is " + itoa(choice+1) + " of " + itoa(len(t.lock.Owners)) + "."
	}
	for i := from; i < min(from+rows, len(t.lock.Owners)); i++ {
		o := t.lock.Owners[i]
		l := newLine(p.w)
		if i == choice {
			l.over = &sc.cursor
			l.add(sc.plain, sc.g.cursor+" ")
		} else {
			l.add(sc.plain, "  ")
		}
		who, token := ownerText(sc.kit, o), sc.shortOf(&t.lock, o.Token)
		l.add(sc.strong, ownerLetter(i)+"  ").add(sc.plain, sc.g.fit.Fit(who, nameW)+"  ")
		if called(&o) != "" && who != token {
			l.add(sc.plain, token+"  ")
		}
		l.add(sc.plain, onNodes(o)+"  ends "+ttlText(o.Expiry, sc.wall))
		p.add(l.String())
	}
	p.gap()
	p.text(sc.dim, rest)
}

// factLines is what a person should read before saying yes.
func (t *attempt) factLines(sc *scene, w int, readAt time.Time, roomy bool) []string {
	p := &page{sc: sc, w: w}
	gap := func() {
		if roomy {
			p.gap()
		}
	}
	facts, o := t.facts(), t.owner()
	p.field("lock", keyText(t.id.Key))
	who, token := ownerText(sc.kit, o), sc.shortOf(&t.lock, t.token)
	if who == token {
		who = "not named"
	}
	p.field("holder", who+"   token "+token+"   "+heldSentence(&facts, sc.wall))
	alive, hint := aliveHint(&facts, sc.since, sc.wall)
	st := sc.strong
	if alive == lifeAlive {
		st = sc.weak
	}
	p.styled(st, "alive?", hint)
	ends := t.lock
	if ends.Disputed() {
		ends.Owners, ends.Expiry = []inspect.Owner{o}, o.Expiry // the others' copies stay
	}
	p.field("ends", expiryText(&ends, sc.wall))
	stores := " this token on " + itoa(len(o.Votes)) + " of " + itoa(t.lock.Votes.Of)
	read := newLine(w).add(sc.dim, text.Fit("read", fieldWidth)+" ").add(sc.plain, since(sc.wall, readAt)+"  ")
	for i := range t.lock.Copies {
		c := &t.lock.Copies[i]
		node := text.CleanMax(c.Node, 12)
		if read.used+text.Width(node)+3 > w {
			break
		}
		read.add(sc.plain, node+" ").add(sc.answerStyle(c.Answer), sc.g.answer(c.Answer)).add(sc.plain, " ")
	}
	if read.used+text.Width(stores) > w {
		p.add(read.String())
		read = newLine(w).to(fieldWidth)
	}
	p.add(read.add(sc.plain, stores).String())
	gap()
	warnings := cleaned(t.plan.Warnings)
	if len(warnings) == 0 {
		warnings = append(warnings, "After a release another client can enter while this one still works.")
	}
	label := text.Safe("WARNING")
	for _, s := range warnings {
		p.labelled(sc.weak, sc.plain, label, s)
		label = ""
	}
	gap()
	to := t.recipients()
	if len(to) == 0 {
		p.text(sc.strong, "There is no node to send anything to.")
		return p.lines
	}
	// The command is a script of up to a hundred lines: nobody reads it here,
	// and the facts would be lost to it. ctrl+y has it in full.
	p.field("sends", "compare-and-delete to "+listed(to)+", if its token is still "+token)
	if keys := t.plan.Keys(); len(keys) > 1 {
		p.field("changes", join(", ", each(keys, keyText)...))
	}
	return p.lines
}

// outcomes lists what happened, or would, per node.
func (t *attempt) outcomes(p *page) {
	sc := p.sc
	p.gap()
	nameW := 4
	for _, n := range t.result.Nodes {
		nameW = max(nameW, min(16, text.Width(text.CleanMax(n.Node, 40))))
	}
	for _, n := range t.result.Nodes {
		glyph, st, words := sc.outcome(n, slices.Contains(t.recipients(), n.Node))
		l := newLine(p.w).add(sc.plain, "  "+sc.g.fit.Fit(text.CleanMax(n.Node, 40), nameW)+" ").add(st, glyph+" ")
		p.add(hanging(l, l.used, sc.plain, words)...)
	}
}

// outcome is what happened on one node, or would if it is planned, in words.
func (sc *scene) outcome(n inspect.NodeOutcome, planned bool) (glyph text.Safe, st style, words text.Safe) {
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
		return sc.g.this, sc.calm, "deleted"
	case inspect.OutAlreadyGone:
		return sc.g.free, sc.dim, "was already gone" + detail
	case inspect.OutChanged:
		if !planned { // it was another's from the beginning
			return sc.g.other, sc.other, "not touched" + detail
		}
		return sc.g.other, sc.other, "owner changed, not touched" + detail
	case inspect.OutCameBack:
		return sc.g.this, sc.weak, "came back: its holder re-created it" + left
	case inspect.OutNotReached:
		return sc.g.silent, sc.weak, "not reached" + detail + left
	case inspect.OutRefused:
		return sc.g.silent, sc.weak, "refused" + detail + left
	case inspect.OutNotSent:
		if !planned {
			return sc.g.free, sc.dim, "would be left alone" + detail
		}
		return sc.g.arrow, sc.calm, "would be sent the command"
	default:
		return sc.g.unknown, sc.weak, cleanText(string(n.Outcome)) + detail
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
	p := &page{sc: sc, w: w}
	// The names get what they need, as long as enough is left for the rest.
	keyW, ownerW := 4, 5
	for _, it := range d.items {
		keyW = max(keyW, text.Width(keyText(it.id.Key)))
		ownerW = max(ownerW, text.Width(it.ownerText(sc)))
	}
	ownerW = min(ownerW, max(10, w*18/100))
	keyW = min(keyW, w-2-ownerW-max(20, w*40/100))
	fateW, title := w-keyW-ownerW-2, text.Safe("WHAT HAPPENED")
	if d.step == releaseConfirming {
		title = "WHAT WOULD HAPPEN"
	}
	p.add(newLine(w).add(sc.dim, text.Fit("LOCK", keyW)+" "+text.Fit("OWNER", ownerW)+" "+text.Fit(title, fateW)).String())
	for _, it := range d.items {
		glyph, st, fate := it.fate(sc)
		l := newLine(w).add(sc.plain, sc.g.fit.FitMiddle(keyText(it.id.Key), keyW)+" ")
		l.add(sc.plain, sc.g.fit.Fit(it.ownerText(sc), ownerW)+" ").add(st, glyph+" ")
		p.add(hanging(l, l.used, st, fate)...)
	}
	var seen []string
	for _, t := range d.at(stageReady) {
		for _, s := range t.plan.Warnings {
			if d.step == releaseConfirming && !slices.Contains(seen, s) {
				seen = append(seen, s)
				p.labelled(sc.weak, sc.plain, "WARNING", cleanText(s))
			}
		}
	}
	return p.lines
}

func (t *attempt) ownerText(sc *scene) text.Safe {
	if t.stage != stageRefused {
		return ownerText(sc.kit, t.owner())
	}
	return ownersText(sc.kit, &t.lock)
}

// fate is what would become, or has become, of a lock.
func (t *attempt) fate(sc *scene) (glyph text.Safe, st style, words text.Safe) {
	switch {
	case t.stage == stageSent:
		return sc.g.arrow, sc.soon, "on its way"
	case t.stage == stageDone:
		words := t.outcomeSum(sc)
		switch {
		case t.auditErr != "":
			return sc.g.unknown, sc.weak, words + " NOT RECORDED: " + t.auditErr
		case t.result.Outcome == inspect.OutReleased:
			return sc.g.this, sc.calm, words
		case t.result.Outcome == inspect.OutChanged:
			return sc.g.other, sc.other, words
		case t.settled():
			return sc.g.free, sc.dim, words
		}
		return sc.g.silent, sc.weak, words
	case t.why != "":
		return sc.g.free, sc.weak, "left alone: " + t.why
	}
	words = "if still " + sc.tinyOf(&t.lock, t.token) + ", on " + itoa(len(t.recipients())) + "/" + itoa(t.lock.Votes.Of) + ", ends " + ttlText(t.lock.Expiry, sc.wall)
	facts := t.facts()
	if alive, _ := aliveHint(&facts, sc.since, sc.wall); alive == lifeAlive {
		return sc.g.this, sc.weak, words + "; holder probably ALIVE"
	}
	return sc.g.this, sc.plain, words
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
