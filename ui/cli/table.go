package cli

import (
	"bytes"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/text"
)

// column is one column of a table and how it gives way when the terminal is
// too narrow.
type column struct {
	title text.Safe
	right bool
	// least is the width the column may be cut to, 0 for never cut; tight
	// is the same when the terminal is so narrow that columns had to go.
	least, tight int
	// middle cuts out the middle rather than the end.
	middle bool
	// drop orders the columns that may go entirely: 1 goes first, 0 never. Columns
	// with the same number go together.
	drop int
}

type cell struct {
	text  text.Safe
	style style
}

// table is rows of cells under titles.
type table struct {
	columns []column
	rows    [][]cell
	indent  int
}

const (
	gap = 2
	// padMost is the width up to which cells are aligned where nothing is
	// cut: one very long key must not make every line as long.
	padMost = 80
)

// table adds a table. If the page has a width, no line is wider; else nothing is cut.
func (pg *page) table(t *table) {
	widths := t.fit(pg.width - t.indent)
	t.line(&pg.Buffer, pg.look, widths, t.titles())
	for _, row := range t.rows {
		t.line(&pg.Buffer, pg.look, widths, row)
	}
}

func (t *table) titles() []cell {
	head := make([]cell, len(t.columns))
	for i, c := range t.columns {
		head[i] = cell{text: c.title, style: bold}
	}
	return head
}

func (t *table) line(b *bytes.Buffer, l look, widths []int, row []cell) {
	fit := l.Fitter()
	last := -1
	for i, w := range widths {
		if w > 0 {
			last = i
		}
	}
	before := t.indent
	for i, w := range widths {
		if w == 0 {
			continue
		}
		b.WriteString(strings.Repeat(" ", before))
		before = gap
		s := row[i].text
		switch {
		case l.width <= 0:
		case t.columns[i].middle:
			s = fit.TruncateMiddle(s, w)
		default:
			s = fit.Truncate(s, w)
		}
		pad := strings.Repeat(" ", max(0, w-text.Width(s)))
		if t.columns[i].right {
			b.WriteString(pad)
		}
		b.WriteString(l.paint(row[i].style, s))
		if !t.columns[i].right && i != last {
			b.WriteString(pad)
		}
	}
	b.WriteByte('\n')
}

// fit returns each column's width; 0 drops the column.
func (t *table) fit(limit int) []int {
	natural := make([]int, len(t.columns))
	for i, c := range t.columns {
		natural[i] = text.Width(c.title)
	}
	for _, row := range t.rows {
		for i, c := range row {
			if w := text.Width(c.text); limit > 0 || w <= padMost {
				natural[i] = max(natural[i], w)
			}
		}
	}
	if limit <= 0 || total(natural) <= limit {
		return natural
	}
	for drop := 1; drop <= len(t.columns); drop++ {
		if widths := t.shrink(natural, limit, drop >= tightAfter); total(widths) <= limit {
			return widths
		}
		for i, c := range t.columns {
			if c.drop == drop {
				natural[i] = 0
			}
		}
	}
	return squeeze(t.shrink(natural, limit, true), limit)
}

// tightAfter is the drop from which on other columns are cut to their tight width.
const tightAfter = 3

// shrink cuts columns down to their least width, as far as needed, and always
// the widest, so that one long value does not take the room of another column.
// Those that lose their middle have names in them, and keep twice as much.
func (t *table) shrink(natural []int, limit int, tight bool) []int {
	widths := slices.Clone(natural)
	least := make([]int, len(widths))
	for i, c := range t.columns {
		least[i] = c.least
		if tight && c.tight > 0 {
			least[i] = c.tight
		}
		if least[i] > 0 {
			widths[i] = min(widths[i], max(least[i], limit))
		}
	}
	for total(widths) > limit {
		widest, most := -1, 0
		for i, w := range widths {
			size := 2 * w
			if t.columns[i].middle {
				size = w
			}
			if least[i] > 0 && w > least[i] && size >= most {
				widest, most = i, size
			}
		}
		if widest < 0 {
			break
		}
		widths[widest]--
	}
	return widths
}

// squeeze cuts from the right until the line fits a terminal of any width.
func squeeze(widths []int, limit int) []int {
	for i := len(widths) - 1; i >= 0; i-- {
		if over := total(widths) - limit; over > 0 {
			widths[i] = max(0, widths[i]-over)
		}
	}
	return widths
}

func total(widths []int) int {
	sum, shown := 0, 0
	for _, w := range widths {
		if w > 0 {
			sum += w
			shown++
		}
	}
	return sum + gap*max(0, shown-1)
}

// known is the cell of a value that may not be known.
func known[T any](m inspect.Maybe[T], show func(T) text.Safe) text.Safe {
	if !m.Known {
		return "?"
	}
	return show(m.Value)
}
