package output

import (
	"bytes"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Column is one column of a table and how it shrinks when the terminal is too narrow.
type Column struct {
	Title text.Safe
	// usual is a value that says nothing: a [LongTable] leaves the column out if every row has it.
	usual      text.Safe
	onlyUsual  bool
	AlignRight bool
	// MinWidth is the width the column may be cut to, 0 for never cut.
	MinWidth int
	// CutMiddle cuts out the middle rather than the end.
	CutMiddle bool
	// Whole is for the one column whose cells the user has to type. A cell that does not fit gets a line above its row.
	Whole  bool
	owners bool // its cells are written from the claimants of their row
	// DropOrder orders the columns that may go entirely: 1 goes first, 0 never. Columns
	// with the same number go together.
	DropOrder int
}

// Cell is one value in a table.
type Cell struct {
	Text  text.Safe
	Style Style
}

// Table is rows of cells under titles.
type Table struct {
	Columns []Column
	Rows    [][]Cell
	indent  int
	owners  map[int][]claimant      // by row
	short   map[int]text.ShortNames // by column
}

// ColumnOf is a column with its cells, for a table whose rows are of type R.
type ColumnOf[R any] struct {
	Column
	// Hide leaves the column out at any width.
	Hide bool
	Cell func(R) Cell
}

// Cells returns a [ColumnOf.Cell] that has this style in every row.
func (s Style) Cells[R any](textOf func(R) text.Safe) func(R) Cell {
	return func(row R) Cell { return Cell{textOf(row), s} }
}

// NewTable returns a table with a row for each value.
func NewTable[R any](rows []R, columns []ColumnOf[R]) *Table {
	t := &Table{Rows: make([][]Cell, len(rows))}
	for _, c := range withoutHidden(columns) {
		t.Columns = append(t.Columns, c.Column)
		for i, row := range rows {
			t.Rows[i] = append(t.Rows[i], c.Cell(row))
		}
	}
	return t
}

func withoutHidden[R any](columns []ColumnOf[R]) []ColumnOf[R] {
	return slices.DeleteFunc(slices.Clone(columns), func(c ColumnOf[R]) bool { return c.Hide })
}

const (
	ColumnGap = 2
	// maxPadding is the width up to which cells are aligned where nothing is
	// cut: one very long key must not make every line as long.
	maxPadding = 80
)

// Table adds a table. If the page has a width, only a [Column.Whole] makes a line wider; else nothing is cut.
func (pg *Page) Table(t *Table) {
	long := t.takeLongCells(pg.Width - t.indent)
	widths := t.fit(pg.Width - t.indent)
	t.shorten(pg.Options, widths, len(t.Rows), func(row, column int) text.Safe { return t.Rows[row][column].Text })
	t.line(&pg.Buffer, pg.Options, widths, t.titles(), nil)
	for i, row := range t.Rows {
		if long[i] != "" {
			pg.Line("%*s%s", t.indent, "", long[i])
		}
		t.line(&pg.Buffer, pg.Options, widths, row, t.owners[i])
	}
}

// shorten makes the columns of names cut them so that they stay different.
func (t *Table) shorten(l Options, widths []int, rows int, cell func(row, column int) text.Safe) {
	t.short = make(map[int]text.ShortNames)
	for i, c := range t.Columns {
		if !c.CutMiddle || l.Width <= 0 {
			continue
		}
		names := make([]text.Safe, rows)
		for row := range names {
			names[row] = cell(row, i)
		}
		t.short[i] = l.Fitter().Shorten(names, widths[i])
	}
}

func (t *Table) titles() []Cell {
	head := make([]Cell, len(t.Columns))
	for i, c := range t.Columns {
		head[i] = Cell{Text: c.Title, Style: Bold}
	}
	return head
}

func (t *Table) line(b *bytes.Buffer, l Options, widths []int, row []Cell, owners []claimant) {
	fit := l.Fitter()
	last := -1
	for i, w := range widths {
		if w > 0 {
			last = i
		}
	}
	hasToken := func(c claimant) bool { return c.token != "" }

	before := t.indent
	for i, w := range widths {
		if w == 0 {
			continue
		}
		b.WriteString(strings.Repeat(" ", before))
		before = ColumnGap
		s := row[i].Text
		switch {
		case l.Width <= 0:
		case t.Columns[i].owners && text.Width(s) > w && slices.ContainsFunc(owners, hasToken):
			s = fitOwners(fit, owners, w)
		case t.Columns[i].CutMiddle:
			s = fit.TruncateMiddle(t.short[i].Of(s), w)
		default:
			s = fit.Truncate(s, w)
		}

		pad := strings.Repeat(" ", max(0, w-text.Width(s)))
		if t.Columns[i].AlignRight {
			b.WriteString(pad)
		}
		b.WriteString(l.Paint(row[i].Style, s))
		if !t.Columns[i].AlignRight && i != last {
			b.WriteString(pad)
		}
	}
	b.WriteByte('\n')
}

// fit returns each column's width; 0 drops the column.
func (t *Table) fit(limit int) []int {
	natural := make([]int, len(t.Columns))
	for i, c := range t.Columns {
		natural[i] = text.Width(c.Title)
	}
	for _, row := range t.Rows {
		for i, c := range row {
			if w := text.Width(c.Text); limit > 0 || w <= maxPadding {
				natural[i] = max(natural[i], w)
			}
		}
	}
	for i, c := range t.Columns {
		if c.onlyUsual {
			natural[i] = 0
		}
	}

	if limit <= 0 || total(natural) <= limit {
		return natural
	}
	for drop := 1; drop <= len(t.Columns); drop++ {
		if widths := t.shrink(natural, limit); total(widths) <= limit {
			return widths
		}
		for i, c := range t.Columns {
			if c.DropOrder == drop {
				natural[i] = 0
			}
		}
	}
	return squeeze(t.shrink(natural, limit), limit)
}

// shrink cuts columns down to their least width, as far as needed, and always
// the widest, so that one long value does not take the room of another column.
// Those that lose their middle have names in them, and keep twice as much.
func (t *Table) shrink(natural []int, limit int) []int {
	widths := slices.Clone(natural)
	least := make([]int, len(widths))
	for i, c := range t.Columns {
		least[i] = c.MinWidth
		if least[i] > 0 {
			widths[i] = min(widths[i], max(least[i], limit))
		}
	}

	for total(widths) > limit {
		widest := -1
		most := 0
		for i, w := range widths {
			size := 2 * w
			if t.Columns[i].CutMiddle {
				size = w
			}
			if least[i] > 0 && w > least[i] && size >= most {
				widest = i
				most = size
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
	sum := 0
	shown := 0
	for _, w := range widths {
		if w > 0 {
			sum += w
			shown++
		}
	}
	return sum + ColumnGap*max(0, shown-1)
}

// OrUnknown is the cell of a value that may not be known.
func OrUnknown[T any](m inspect.Maybe[T], show func(T) text.Safe) text.Safe {
	if !m.Known {
		return "?"
	}
	return show(m.Value)
}
