package tui

import (
	"context"
	"slices"
	"strings"

	"dlock/demo"
	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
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
func (*tourView) Navigate(draw.Move) {}
func (*tourView) Length() int        { return 0 }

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
		return draw.Fill([]string{draw.NewLine(w).Add(sc.Dim, "  The tour begins.").String()}, w, h)
	}
	s := v.step()
	inner := sc.lay.inner()
	locks := v.locks(sc, inner, s)
	below := min(len(locks), max(3, h/4)) + sc.lay.chrome()
	told := v.told(sc, inner, s)
	if sc.lay.boxed {
		list := v.steps(sc, s)
		told = draw.SideBySide(inner, list, v.told(sc, inner-text.AnsiWidth(list[0])-3, s))
	}
	room := h - below - sc.lay.chrome()
	if over := len(told) - room; over > 0 {
		// What is seen counts; the text has been read by then.
		told = told[over:]
	}
	title := "Tour " + words.Number(s.Step+1) + " of " + words.Number(s.Of) + ": " + words.Prose(s.Title)
	remark := sc.Glyph.Arrow + " next"
	switch {
	case s.Running:
		remark = "going on"
	case s.Step == s.Of-1:
		remark = "the end; q leaves"
	}
	where := "On the nodes, " + words.Number(len(s.Nodes)) + " of them"
	return append(sc.framedIn(h-below, title, remark, told), sc.framedIn(below, where, "", locks)...)
}

// steps lists all steps.
func (v *tourView) steps(sc *scene, s demo.TourStatus) []string {
	w := 0
	for _, x := range demo.Steps {
		w = max(w, text.Width(words.Prose(x.Title))+6)
	}
	var out []string
	for i, x := range demo.Steps {
		st := sc.Dim
		mark := text.Safe("  ")
		if i == s.Step {
			st, mark = sc.Strong, sc.Glyph.Cursor+" "
		}
		out = append(out, draw.NewLine(w).Add(st, mark+text.FitRight(words.Number(i+1), 2)+" "+words.Prose(x.Title)).String())
	}
	return out
}

// told is the step's text and what has been seen so far.
func (v *tourView) told(sc *scene, w int, s demo.TourStatus) []string {
	var out []string
	sentence := func(st draw.Style, mark, s text.Safe) {
		out = append(out, draw.Hanging(draw.NewLine(w).To(2).Add(sc.Calm, mark), 4, st, s)...)
	}
	for _, part := range draw.Wrap(words.Prose(s.Text), w-2) {
		out = append(out, draw.NewLine(w).Add(sc.Plain, " ").Add(sc.Strong, part).String())
	}
	out = append(out, draw.NewLine(w).String())
	for _, l := range s.Lines {
		sentence(sc.Plain, sc.Glyph.This, words.Prose(l))
	}
	switch {
	case s.Err != nil && !s.Running:
		sentence(sc.Weak, sc.Glyph.Silent, "This is not what should be seen: "+words.Prose(s.Err.Error()))
	case s.Running:
		sentence(sc.Dim, sc.Glyph.Free, sc.Glyph.Ellipsis)
	}
	return out
}

// locks is what the nodes have: the tour's nodes, and each lock on them.
func (v *tourView) locks(sc *scene, w int, s demo.TourStatus) []string {
	ln := draw.NewLine(w).Add(sc.Plain, " ")
	for _, n := range s.Nodes {
		st, glyph := sc.Calm, sc.Glyph.This
		if said := labWord(n.State); said != "up" {
			st, glyph = sc.Weak, sc.Glyph.Silent
		}
		ln.Add(sc.Plain, text.CleanMax(n.Name, 16)+" ").Add(st, glyph+" "+labWord(n.State)).Add(sc.Plain, "   ")
	}
	out := []string{ln.String()}
	if !sc.loaded {
		return out
	}
	locks := slices.Clone(sc.snap.Locks)
	slices.SortFunc(locks, func(a, b *inspect.Lock) int { return strings.Compare(a.ID.Key, b.ID.Key) })
	for _, l := range locks {
		ln := draw.NewLine(w).Add(sc.Plain, " ")
		st, badge := sc.badge(words.Headline(sc.snap, l))
		ln.Add(st, sc.Fit(badge, 11)).Add(sc.Plain, " ")
		strip(sc, ln, l)
		ln.Add(sc.Plain, "  "+sc.FitMiddle(live.Key(l.ID.Key), min(24, w/3))+"  ")
		if l.State != inspect.Expired {
			ln.Add(sc.Plain, sc.voice().Owners(l)+"  ")
			if d, ok := l.Expiry.Remaining(sc.now); ok && d > 0 {
				ln.Add(sc.Dim, text.Duration(d)+" left")
			}
		}
		out = append(out, ln.String())
	}
	if len(locks) == 0 {
		out = append(out, draw.NewLine(w).Add(sc.Dim, " no lock at present").String())
	}
	return out
}
