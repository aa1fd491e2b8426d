package tui

import (
	"context"
	"slices"
	"strings"

	"dlock/demo"
	"dlock/inspect"
	"dlock/ui/text"
)

// tourView is the guided tour: what a step is about, what has been seen of it
// so far, and what the nodes have meanwhile.
type tourView struct {
	latest demo.TourStatus
	known  bool
	// wanted is the step to be on the screen. going says that a step is
	// being done, and leave ends it.
	wanted int
	going  bool
	leave  context.CancelFunc
}

// The tour has no rows to move through.
func (*tourView) navigate(move) {}
func (*tourView) length() int   { return 0 }

// step is the step on the screen: where one that was asked for has not begun,
// that is all there is to say of it.
func (v *tourView) step() demo.TourStatus {
	s := v.latest
	if s.Step != v.wanted && v.wanted < len(demo.Steps) {
		to := demo.Steps[v.wanted]
		s = demo.TourStatus{Seen: demo.Seen{Step: v.wanted, Of: len(demo.Steps), Title: to.Title, Text: to.Text}, Running: true, Nodes: v.latest.Nodes}
	}
	return s
}

func (v *tourView) view(sc *scene) []string {
	h, w := sc.lay.body(), sc.lay.w
	if !v.known {
		return fill([]string{newLine(w).add(sc.dim, "  The tour begins.").String()}, w, h)
	}
	s := v.step()
	inner := sc.lay.inner()
	locks := v.locks(sc, inner, s)
	below := min(len(locks), max(3, h/4)) + sc.lay.chrome()
	told := v.told(sc, inner, s)
	if sc.lay.boxed {
		list := v.steps(sc, s)
		told = sideBySide(inner, list, v.told(sc, inner-text.AnsiWidth(list[0])-3, s))
	}
	room := h - below - sc.lay.chrome()
	if over := len(told) - room; over > 0 {
		// What is seen counts; the text has been read by then.
		told = told[over:]
	}
	title := "Tour " + itoa(s.Step+1) + " of " + itoa(s.Of) + ": " + cleanText(s.Title)
	remark := sc.g.arrow + " next"
	switch {
	case s.Running:
		remark = "going on"
	case s.Step == s.Of-1:
		remark = "the end; q leaves"
	}
	where := "On the nodes, " + itoa(len(s.Nodes)) + " of them"
	return append(sc.framedIn(h-below, title, remark, told), sc.framedIn(below, where, "", locks)...)
}

// steps lists all steps.
func (v *tourView) steps(sc *scene, s demo.TourStatus) []string {
	w := 0
	for _, x := range demo.Steps {
		w = max(w, text.Width(cleanText(x.Title))+6)
	}
	var out []string
	for i, x := range demo.Steps {
		st := sc.dim
		mark := text.Safe("  ")
		if i == s.Step {
			st, mark = sc.strong, sc.g.cursor+" "
		}
		out = append(out, newLine(w).add(st, mark+text.FitRight(itoa(i+1), 2)+" "+cleanText(x.Title)).String())
	}
	return out
}

// told is the step's text and what has been seen so far.
func (v *tourView) told(sc *scene, w int, s demo.TourStatus) []string {
	var out []string
	sentence := func(st style, mark, s text.Safe) {
		out = append(out, hanging(newLine(w).to(2).add(sc.calm, mark), 4, st, s)...)
	}
	for _, part := range wrap(cleanText(s.Text), w-2) {
		out = append(out, newLine(w).add(sc.plain, " ").add(sc.strong, part).String())
	}
	out = append(out, newLine(w).String())
	for _, l := range s.Lines {
		sentence(sc.plain, sc.g.this, cleanText(l))
	}
	switch {
	case s.Err != nil && !s.Running:
		sentence(sc.weak, sc.g.silent, "This is not what should be seen: "+cleanText(s.Err.Error()))
	case s.Running:
		sentence(sc.dim, sc.g.free, sc.ellipsis())
	}
	return out
}

// locks is what the nodes have: the tour's nodes, and each lock on them.
func (v *tourView) locks(sc *scene, w int, s demo.TourStatus) []string {
	ln := newLine(w).add(sc.plain, " ")
	for _, n := range s.Nodes {
		st, glyph := sc.calm, sc.g.this
		if words := labWord(n.State); words != "up" {
			st, glyph = sc.weak, sc.g.silent
		}
		ln.add(sc.plain, text.CleanMax(n.Name, 16)+" ").add(st, glyph+" "+labWord(n.State)).add(sc.plain, "   ")
	}
	out := []string{ln.String()}
	if !sc.loaded {
		return out
	}
	locks := slices.Clone(sc.snap.Locks)
	slices.SortFunc(locks, func(a, b *inspect.Lock) int { return strings.Compare(a.ID.Key, b.ID.Key) })
	for _, l := range locks {
		ln := newLine(w).add(sc.plain, " ")
		b := sc.badge(l)
		ln.add(b.style, sc.g.fit.Fit(b.glyph+" "+b.word, 11)).add(sc.plain, " ")
		strip(sc, ln, l)
		ln.add(sc.plain, "  "+sc.g.fit.FitMiddle(keyText(l.ID.Key), min(24, w/3))+"  ")
		if l.State != inspect.Expired {
			ln.add(sc.plain, ownersText(sc.kit, l)+"  ")
			if d, ok := l.Expiry.Remaining(sc.now); ok && d > 0 {
				ln.add(sc.dim, text.Duration(d)+" left")
			}
		}
		out = append(out, ln.String())
	}
	if len(locks) == 0 {
		out = append(out, newLine(w).add(sc.dim, " no lock at present").String())
	}
	return out
}
