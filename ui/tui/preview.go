package tui

import (
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// previewPanes draws what stands below the table.
func (sc *scene) previewPanes(l *inspect.Lock) []string {
	h, w := sc.lay.preview, sc.lay.w
	if !sc.lay.boxed {
		return sc.previewLines(l, h)
	}
	if !sc.lay.events {
		return sc.Pane(w, h, sc.previewTitle(l), "enter: in full", sc.cutOff(sc.preview(l, w-4, h-2), w-4, h-2))
	}
	lw := w * 55 / 100
	rw := w - lw
	left := sc.Pane(lw, h, sc.previewTitle(l), "enter: in full", sc.cutOff(sc.preview(l, lw-4, h-2), lw-4, h-2))
	right := sc.Pane(rw, h, "Events", "3: all", sc.newestEvents(rw-4, h-2))
	for i := range left {
		left[i] += right[i]
	}
	return left
}

// cutOff leaves the first h lines, and says so if there are more.
func (sc *scene) cutOff(lines []string, w, h int) []string {
	if len(lines) <= h || h < 1 {
		return lines
	}
	lines = lines[:h]
	lines[h-1] = draw.NewLine(w).Add(sc.Dim, sc.Truncate(sc.Glyph.Ellipsis+" enter shows the rest", w)).String()
	return lines
}

func (sc *scene) previewTitle(l *inspect.Lock) text.Safe {
	if l == nil {
		return "No lock selected"
	}
	return live.Key(l.ID.Key)
}

// restated are findings that say in a sentence what a preview shows anyway: in
// the state, the nodes' columns and the owners. Of them it has the advice alone.
var restated = []string{"split", "partial", "degraded", "leftover"}

// inState reports whether a lock's state or flags say what the finding is about,
// so that its advice can be understood without its evidence.
func inState(l *inspect.Lock, f *inspect.Finding) bool {
	return f.ID == string(l.State) || l.Has(inspect.Flag(f.ID))
}

// preview is a lock in a few lines: what its state means and what to do, which
// are never cut off, then each node's copy, who claims it, and the evidence.
func (sc *scene) preview(l *inspect.Lock, w, h int) []string {
	if l == nil {
		return nil
	}
	word := words.Headline(sc.snap, l)
	st, _ := sc.badge(word)
	state := draw.NewLine(w).Add(st, " "+word+" ").Add(sc.Plain, " ")
	why := live.Why(sc.snap, l, sc.now)
	if len(l.Findings) > 0 && l.Findings[0].ID == string(inspect.Perhaps) {
		why = words.Prose(l.Findings[0].Text) // the same, with the reason
	}
	out := draw.Hanging(state, state.Used, sc.Plain, why)
	worst := 0 // findings that are told here already
	if len(l.Findings) > 0 {
		f := &l.Findings[0]
		if f.ID == string(inspect.Perhaps) {
			out, worst = append(out, sc.remark(w, "do", f.Advice)...), 1
		} else if inState(l, f) {
			out = append(out, sc.remark(w, "do", f.Advice)...)
		} else if f.Severity != inspect.Low {
			out = append(out, sc.remark(w, "note", f.Text)...)
			out = append(out, sc.remark(w, "do", f.Advice)...)
			worst = 1
		}
	}
	// Who has it matters more than which node stores what.
	owners := 0
	for i := range l.Owners {
		if len(l.Owners) == 1 || words.Called(&l.Owners[i]) != "" {
			owners++
		}
	}
	columns := len(l.Copies) > 1 && len(l.Copies)*9 <= w && len(out)+3+min(owners, 3)+1 <= h
	if columns {
		out = append(out, sc.copiesColumns(l, w, 9)...)
	}
	gap := len(out)
	out = append(out, draw.NewLine(w).String())
	for i, o := range l.Owners {
		if columns && len(l.Owners) > 1 && words.Called(&o) == "" {
			continue // the columns have told all there is
		}
		if i == 2 && len(l.Owners) > 3 {
			out = append(out, draw.NewLine(w).Add(sc.Dim, "and "+words.Number(len(l.Owners)-2)+" more owners").String())
			break
		}
		ln := draw.NewLine(w).Add(sc.Dim, sc.Fit("owner"+onlyIf(len(l.Owners) > 1, " "+words.Letter(i)), 8)).Add(sc.Strong, sc.voice().Owner(o))
		if i == 0 && !l.HeldSince.IsZero() {
			ln.Add(sc.Plain, "  for "+sc.voice().HeldFor(l, sc.now))
		}
		if o.Name != "" {
			ln.Add(sc.Dim, "  "+sc.voice().ShortToken(l, o.Token))
		}
		ln.Add(sc.Plain, "  "+words.Where(l, o))
		out = append(out, ln.String())
	}
	if l.State != inspect.Expired {
		out = append(out, draw.NewLine(w).Add(sc.Dim, sc.Fit("ends", 8)).Add(sc.Plain, expiryShort(l, sc)).String())
	}
	for i, f := range l.Findings[worst:] {
		said := f.Text
		if slices.Contains(restated, f.ID) || f.ID == "unknown" && l.Votes.Unreachable > 0 {
			said = ""
		}
		if i+worst > 0 || !inState(l, &f) {
			said = strings.TrimSpace(said + " " + f.Advice)
		}
		out = append(out, sc.remark(w, "note", said)...)
	}
	if len(out) > h {
		out = slices.Delete(out, gap, gap+1)
	}
	return out
}

// remark is a sentence after a short word, nothing if it is empty.
func (sc *scene) remark(w int, word text.Safe, said string) []string {
	if said == "" {
		return nil
	}
	return draw.Hanging(draw.NewLine(w).Add(sc.Weak, word), 8, sc.Plain, words.Prose(said))
}

func expiryShort(l *inspect.Lock, sc *scene) text.Safe {
	s := words.Ends(l, sc.now)
	if l.Renewals > 0 {
		s += "; " + words.Renewals(l, sc.since, sc.now)
	}
	return s
}

// copiesColumns is one narrow column per node: its name and answer, the
// token, the time to live.
func (sc *scene) copiesColumns(l *inspect.Lock, w, colW int) []string {
	a, b, c := draw.NewLine(w), draw.NewLine(w), draw.NewLine(w)
	for i := range l.Copies {
		cp := &l.Copies[i]
		st, glyph := sc.answer(cp.Answer)
		x := i * colW
		a.To(x).Add(sc.Plain, sc.Truncate(text.CleanMax(cp.Node, 24), colW-3)+" ").Add(st, glyph)
		second, third := sc.voice().ShortCopy(l, cp, sc.now)
		b.To(x).Add(st, sc.Truncate(second, colW-1))
		c.To(x).Add(sc.Dim, sc.Truncate(third, colW-1))
	}
	return []string{a.String(), b.String(), c.String()}
}

// previewLines is the preview of a small screen: a rule and two lines.
func (sc *scene) previewLines(l *inspect.Lock, h int) []string {
	w := sc.lay.w
	out := []string{sc.Rule(w, sc.previewTitle(l), "")}
	if l == nil {
		return draw.Fill(out, w, h)
	}
	first := draw.NewLine(w).Add(sc.Plain, " ")
	copies := l.Copies
	if len(copies) == 1 && len(l.Owners) > 0 {
		// What the only node has is the state; who has it is not in the row.
		first.Add(sc.Dim, "owner ").Add(sc.Strong, sc.voice().Owners(l))
		if !l.HeldSince.IsZero() {
			first.Add(sc.Plain, "  for "+sc.voice().HeldFor(l, sc.now))
		}
		copies = nil
	}
	for i := range copies {
		c := &copies[i]
		what, when := sc.voice().ShortCopy(l, c, sc.now)
		if c.Answer == inspect.AnswerUnreachable && when != "-" {
			what = when
		}
		piece := text.CleanMax(c.Node, 12) + " "
		if first.Used+text.Width(piece)+text.Width(what)+4 > w {
			break
		}
		st, glyph := sc.answer(c.Answer)
		first.Add(sc.Plain, piece).Add(st, glyph+" "+what).Add(sc.Plain, "  ")
	}
	out = append(out, first.String())
	st := sc.Dim
	if len(l.Findings) > 0 && l.Sure() {
		st = sc.Weak
	}
	parts := sc.previewText(l, h-len(out))
	for i, s := range parts {
		if len(out) == h-1 && i < len(parts)-1 { // the last line there is
			s = sc.Truncate(s+" "+parts[i+1], w-2)
		}
		out = append(out, draw.NewLine(w).Add(sc.Plain, " ").Add(st, s).String())
	}
	return draw.Fill(out, w, h)
}

// previewText is what a small screen says about a lock, in lines: what is wrong
// and what to do. Without room for both it is the latter, if the state tells the
// former.
func (sc *scene) previewText(l *inspect.Lock, room int) []text.Safe {
	w := sc.lay.w - 2
	if len(l.Findings) > 0 {
		f := &l.Findings[0]
		if both := draw.Wrap(words.Prose(f.Text)+" "+words.Prose(f.Advice), w); len(both) <= room || f.Advice == "" {
			return both
		}
		if !inState(l, f) || !l.Sure() {
			return draw.Wrap(words.Prose(f.Text), w)
		}
		return draw.Wrap(words.Prose(f.Advice), w)
	}
	s := live.Why(sc.snap, l, sc.now)
	if l.State != inspect.Expired {
		s += "; ends " + expiryShort(l, sc)
	}
	return draw.Wrap(s, w)
}

// newestEvents lists what happened last, newest first, in two lines each
// where one does not do.
func (sc *scene) newestEvents(w, h int) []string {
	var out []string
	events := sc.snap.Events
	for i, alike := range eventRows(events) {
		if len(out) >= h {
			break
		}
		e := &events[i]
		subject, detail := eventSubject(e), sc.voice().EventDetail(e)
		if alike > 1 {
			subject, detail = text.Count(alike)+" locks", text.CleanMax(e.Node, 40)+": such as "+live.Key(e.Key)
		}
		ln := draw.NewLine(w).Add(sc.Dim, words.Clock(e.At, false)+" ").Add(sc.eventStyle(e), sc.Fit(live.Event(e), 11)).Add(sc.Plain, " ")
		ln.Add(sc.Plain, sc.TruncateMiddle(subject, ln.Room()))
		out = append(out, ln.String())
		if e.Key == "" && e.Node == "" {
			continue // its text is all there is to say
		}
		if detail != "" && len(out) < h && h >= 8 && notable(e.Kind) {
			out = append(out, draw.NewLine(w).To(9).Add(sc.Dim, sc.Truncate(detail, w-9)).String())
		}
	}
	if len(out) == 0 {
		out = append(out, draw.NewLine(w).Add(sc.Dim, "nothing has happened since dlock began to watch").String())
	}
	return out
}
