package screen

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
)

// What the views that list things have in common.

// row begins a row of a list: the cursor's mark and style if it is the one under
// the cursor.
func (sc *Context) row(w int, selected bool) *draw.Line { return sc.MarkedRow(w, selected, " ") }

// MarkedRow is a row with a mark in the cell after the cursor's.
func (sc *Context) MarkedRow(w int, selected bool, mark text.Safe) *draw.Line {
	if selected || !sc.Stale() && sc.StreamError == "" {
		return sc.NewRow(w, selected, mark)
	}
	ln := draw.NewLine(w)
	ln.Over = &sc.Dim
	return ln.Add(sc.Plain, " "+mark)
}

// Framed is the view's content with a frame around it, as high as the view.
func (sc *Context) Framed(title, remark text.Safe, content []string) []string {
	return sc.FramedIn(sc.Layout.Body(), title, remark, content)
}

// FramedIn puts content into h lines: into a box, or below a rule where there is
// no room for one.
func (sc *Context) FramedIn(h int, title, remark text.Safe, content []string) []string {
	if sc.Layout.Boxed {
		return sc.Pane(sc.Layout.Width, h, title, remark, content)
	}
	return append([]string{sc.Rule(sc.Layout.Width, title, remark)}, draw.Fill(content, sc.Layout.Width, h-1)...)
}

// Paragraph is a sentence in a pane that has nothing else.
func (sc *Context) Paragraph(w int, s text.Safe) []string {
	p := sc.NewPage(w - 4)
	p.Gap()
	p.Text(sc.Plain, s)
	return draw.Indented(w, p.Lines)
}

// NewTable is a table as wide as the main pane, with room for a cursor.
func NewTable[R any](sc *Context, columns []draw.Column[R]) *draw.Table[R] {
	return &draw.Table[R]{Kit: &sc.Kit, Width: sc.Layout.Inner(), Indent: 2, Gap: 1, Columns: columns}
}

// CursorAt begins the rows of such a table, with the cursor in one of those on the screen.
func (sc *Context) CursorAt(row int) func(int) *draw.Line {
	return func(i int) *draw.Line { return sc.row(sc.Layout.Inner(), i == row) }
}

// CellOr is a cell where there is something to tell, else a faint sign in its place.
func (sc *Context) CellOr(sign text.Safe, known bool, st draw.Style, s text.Safe) (draw.Style, text.Safe) {
	if known {
		return st, s
	}
	return sc.Dim, sign
}

// CleanAll makes each string safe to show.
func CleanAll(raw []string) []text.Safe { return fn.Map(raw, words.Prose) }

// FirstWithin is the first form of a text that has at most w cells, else the last.
func FirstWithin(w int, forms ...text.Safe) text.Safe {
	i := slices.IndexFunc(forms, func(s text.Safe) bool { return text.Width(s) <= w })
	if i < 0 {
		return forms[len(forms)-1]
	}
	return forms[i]
}

// FindingLines is a finding in full: its weight and what it says, then what to do.
// about stands before its text, if it is not empty.
func (sc *Context) FindingLines(w int, f *inspect.Finding, about text.Safe) []string {
	st, word := sc.Severity(f.Severity)
	message := words.Prose(f.Text)
	if about != "" {
		message = sc.TruncateMiddle(about, max(16, w-draw.LabelWidth)) + ": " + message
	}
	out := draw.Hanging(draw.NewLine(w).Add(st, word), draw.LabelWidth, sc.Strong, message)
	if f.Advice == "" {
		return out
	}
	lead := draw.NewLine(w).Add(sc.Dim, "  action")
	return append(out, draw.Hanging(lead, draw.LabelWidth, sc.Plain, words.Prose(f.Advice))...)
}

// Fitting is the first of some forms that fits into w cells, "" if none does.
func Fitting(w int, forms ...text.Safe) text.Safe {
	return FirstWithin(w, append(slices.Clip(forms), "")...)
}

// OrUnknown is s made safe to show, or "?" if it is empty.
func OrUnknown(s string) text.Safe {
	if s == "" {
		return "?"
	}
	return words.Prose(s)
}

// CutOff leaves the first h lines, and says so if there are more.
func (sc *Context) CutOff(lines []string, w, h int) []string {
	if len(lines) <= h || h < 1 {
		return lines
	}
	lines = lines[:h]
	lines[h-1] = draw.NewLine(w).Add(sc.Dim, sc.Truncate(sc.Glyph.Ellipsis+" press enter for more", w)).String()
	return lines
}

// DialogMoves are the keys that move in a dialog, where letters type or choose.
var DialogMoves = map[string]draw.Move{
	"up":     draw.Up,
	"down":   draw.Down,
	"pgup":   draw.PageUp,
	"pgdown": draw.PageDown,
	"home":   draw.Top,
	"end":    draw.Bottom,
}
