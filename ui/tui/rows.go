package tui

import (
	"dlock/ui/text"
	"dlock/ui/tui/draw"
)

// What the views that list things have in common.

// row begins a row of a list: the cursor's mark and look if it is the one under
// the cursor.
func (sc *scene) row(w int, selected bool) *draw.Line { return sc.markedRow(w, selected, " ") }

// markedRow is a row with a mark in the cell after the cursor's.
func (sc *scene) markedRow(w int, selected bool, mark text.Safe) *draw.Line {
	if selected || !sc.stale() && sc.broken == "" {
		return sc.NewRow(w, selected, mark)
	}
	ln := draw.NewLine(w)
	ln.Over = &sc.Dim
	return ln.Add(sc.Plain, " "+mark)
}

// framed is the view's content with a frame around it, as high as the view.
func (sc *scene) framed(title, remark text.Safe, content []string) []string {
	return sc.framedIn(sc.lay.body(), title, remark, content)
}

// framedIn puts content into h lines: into a box, or below a rule where there is
// no room for one.
func (sc *scene) framedIn(h int, title, remark text.Safe, content []string) []string {
	if sc.lay.boxed {
		return sc.Pane(sc.lay.w, h, title, remark, content)
	}
	return append([]string{sc.Rule(sc.lay.w, title, remark)}, draw.Fill(content, sc.lay.w, h-1)...)
}

// paragraph is a sentence in a pane that has nothing else.
func (sc *scene) paragraph(w int, s text.Safe) []string {
	p := sc.NewPage(w - 4)
	p.Gap()
	p.Text(sc.Plain, s)
	return draw.Indented(w, p.Lines)
}

// newTable is a table as wide as the main pane, with room for a cursor.
func newTable[R any](sc *scene, columns []draw.Column[R]) *draw.Table[R] {
	return &draw.Table[R]{Kit: &sc.Kit, Width: sc.lay.inner(), Indent: 2, Gap: 1, Columns: columns}
}

// cursorAt begins the rows of such a table, with the cursor in one of those on the screen.
func (sc *scene) cursorAt(row int) func(int) *draw.Line {
	return func(i int) *draw.Line { return sc.row(sc.lay.inner(), i == row) }
}

// cellOr is a cell where there is something to tell, else a faint sign in its place.
func (sc *scene) cellOr(sign text.Safe, told bool, st draw.Style, s text.Safe) (draw.Style, text.Safe) {
	return pick(told, st, sc.Dim), pick(told, s, sign)
}
