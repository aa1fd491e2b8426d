package draw

import (
	"strings"

	"dlock/ui/internal/text"
)

// Kit is what everything that draws needs: styles, glyphs, and a way to fit text.
type Kit struct {
	Theme
	text.Fitter
	Glyph Glyphs
}

// NewKit makes the kit of a theme for a terminal, or says that there is no such theme.
func NewKit(name string, d Depth, ascii bool) (Kit, error) {
	t, err := newTheme(name, d)
	k := Kit{Theme: t, Fitter: text.Fitter{ASCII: ascii}, Glyph: unicodeGlyphs()}
	if ascii {
		k.Glyph = asciiGlyphs()
	}
	return k, err
}

// Screen joins the lines of a screen. A Line knows no kit, so the mark of what a
// Line has cut becomes that of the kit here.
func (k *Kit) Screen(lines []string) string {
	return strings.ReplaceAll(strings.Join(lines, "\n"), string(ellipsis), string(k.Glyph.Ellipsis))
}

// NewRow begins a row of a list with two cells: the cursor if the row is selected,
// and a mark. The whole of a selected row has the cursor's style.
func (k *Kit) NewRow(w int, selected bool, mark text.Safe) *Line {
	ln := NewLine(w)
	if !selected {
		return ln.Add(k.Plain, " "+mark)
	}
	ln.Over = &k.Cursor
	return ln.Add(k.Plain, k.Glyph.Cursor+mark)
}

// Chip adds a word that stays an alarm under the cursor.
func (k *Kit) Chip(ln *Line, st Style, s text.Safe) {
	if ln.Over == &k.Cursor && (st == k.Alarm || st == k.Warn) {
		ln.Over = nil
		ln.Add(st, s)
		ln.Over = &k.Cursor
		return
	}
	ln.Add(st, s)
}

// AddBar draws a bar of w cells: what is left is heavy, what is gone is light,
// in steps of half a cell. Only nothing is quite empty.
func (k *Kit) AddBar(ln *Line, st Style, f float64, w int) { k.addBar(ln, st, k.spent, f, w) }

// AddRowBar is AddBar in one style, for the rows of a table: a second style would cost
// more bytes than the step that has changed.
func (k *Kit) AddRowBar(ln *Line, st Style, f float64, w int) { k.addBar(ln, st, st, f, w) }

func (k *Kit) addBar(ln *Line, st, gone Style, f float64, w int) {
	if k.ASCII {
		ln.Add(st, k.Bar(f, w))
		return
	}
	halves := min(2*w, int(f*float64(2*w)+0.5))
	if f > 0 {
		halves = max(1, halves)
	}
	ln.Add(st, text.Repeat("━", halves/2))
	rest := w - halves/2
	if halves%2 == 1 {
		ln.Add(st, "╸")
		rest--
	}
	ln.Add(gone, text.Repeat("─", rest))
}
