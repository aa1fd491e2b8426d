package lanes

import (
	"slices"

	"dlock/ui/internal/text"
)

// row is one line of cells, on which symbols are painted in any order.
type row struct {
	window
	label     text.Safe
	labelTone Tone
	cells     []cell
	// selfExplanatory says that the label names what the row shows, so that the legend need not.
	selfExplanatory bool
	// isUndecided says that its last unobserved cells stand for [Chart.Undecided].
	isUndecided bool
	continues   bool
	lock        int
}

type cell struct {
	symbol symbol
	// text is a character of a caption, which is drawn in place of the symbol.
	text   text.Safe
	tone   Tone
	series int
}

func newRow(w window, label text.Safe) *row {
	return &row{window: w, label: label, cells: make([]cell, w.cells)}
}

func cellOf(s symbol) cell { return cell{symbol: s, tone: symbols[s].tone} }

// put paints a cell, unless it has a more important symbol or lies before the window.
func (r *row) put(at int, c cell) {
	if at >= 0 && c.symbol >= r.cells[at].symbol {
		r.cells[at] = c
	}
}

func (r *row) fill(p Period, c cell) {
	first, last := r.extent(p)
	for i := first; i <= last; i++ {
		r.put(i, c)
	}
}

// write puts ASCII text over the cells from one on, if it fits.
func (r *row) write(at int, s text.Safe, tone Tone) {
	if at < 0 || at+len(s) > len(r.cells) {
		return
	}
	for i := range len(s) {
		r.cells[at+i].text = s[i : i+1]
		r.cells[at+i].tone = tone
	}
}

// longestRun finds the most cells in a row, from first to last, that have one of some symbols and no text.
func (r *row) longestRun(first, last int, of ...symbol) (at, length int) {
	run := 0
	for i := first; i <= last; i++ {
		run++
		if r.cells[i].text != "" || !slices.Contains(of, r.cells[i].symbol) {
			run = 0
		}
		if run > length {
			at = i - run + 1
			length = run
		}
	}
	return at, length
}

// caption writes the first of some texts that fits into the middle of a run of symbols, and leaves a
// symbol on each side.
func (r *row) caption(first, last int, over []symbol, texts ...text.Safe) (written bool) {
	at, length := r.longestRun(first, last, over...)
	for _, s := range texts {
		padded := " " + s + " "
		if s != "" && isASCII(s) && len(padded)+2 <= length {
			r.write(at+(length-len(padded))/2, padded, r.cells[at].tone)
			return true
		}
	}
	return false
}

// dim makes a symbol less striking than the bars beside it, unless it is part of a problem.
func (r *row) dim(s symbol) {
	for i := range r.cells {
		c := &r.cells[i]
		if c.symbol == s && c.tone == Plain {
			c.tone = Dim
			c.series = 0
		}
	}
}

func isASCII(s text.Safe) bool { return text.Width(s) == len(s) }

func (r *row) empty() bool {
	return !slices.ContainsFunc(r.cells, func(c cell) bool { return c.symbol != blank })
}

// looksFree reports whether a lane has time in which no holder is drawn.
func (r *row) looksFree() bool {
	return !r.selfExplanatory && slices.ContainsFunc(r.cells, func(c cell) bool { return c.symbol == blank })
}

// line is the label in a number of columns, and the cells.
func (r *row) line(labelWidth int, ascii bool) (l Line) {
	if labelWidth > 0 {
		label := text.Fitter{ASCII: ascii}.TruncateMiddle(r.label, labelWidth-1)
		padding := r.labelTone
		if padding == Alarm { // it has a background
			padding = Plain
		}
		l = l.add(Span{Text: label, Tone: r.labelTone})
		l = l.add(Span{Text: text.Repeat(" ", labelWidth-text.Width(label)), Tone: padding})
	}
	for _, c := range r.cells {
		if c.text == "" {
			c.text = c.symbol.glyph(ascii)
		}
		l = l.add(Span{c.text, c.tone, c.series})
	}
	return l
}
