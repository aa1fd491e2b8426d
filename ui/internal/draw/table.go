package draw

import (
	"cmp"
	"slices"

	"dlock/ui/internal/text"
)

// ColumnID lets the owner of a table find a column, whose title may change. It is zero for one that is never looked up.
type ColumnID uint8

// Column is all there is to a column of a table whose rows are of type R.
type Column[R any] struct {
	ID    ColumnID
	Title text.Safe
	// From is the column's priority: the least width of a table that shows the
	// column. Hide leaves the column out at any width.
	From int
	Hide bool

	// Width is the column's usual number of cells. The column grows up to Most for
	// text that would be cut, and shrinks down to Least for a Flex column in need.
	Width, Most, Least int
	// Flex gives the column what the others leave, and at least Width. A table has
	// one such column at most.
	Flex  bool
	Align Align
	// Before is how many blanks stand before the cell besides the table's Gap. Pad is
	// how many follow the cell, in the cell's style and in place of that Gap.
	Before, Pad int

	// Cell is the text of a row's cell and its style.
	Cell func(row R) (Style, text.Safe)
	// Draw adds a cell of several styles, in at most w cells. Beside Draw, Cell only
	// tells how much room the cell would like.
	Draw func(ln *Line, row R, w int)
	// Covers reports whether a row's cell also takes the room of the next column, and so on. It may be nil.
	Covers func(row R, next ColumnID) bool

	short text.ShortNames // see [Table.Shorten]
}

// Align is how text is fitted into a cell.
type Align int

// The ways to fit text.
const (
	Left   Align = iota // cut at the end
	Right               // as numbers are
	Middle              // at the left, and cut in the middle as names are
	Rest                // as far as the line goes, for the last column
)

// Table draws rows in columns. It is made for one screen: Fit, then Lines.
type Table[R any] struct {
	Kit   *Kit
	Width int
	// Indent is how many cells stand before the first column, for a cursor and a
	// mark, and Gap how many stand between columns.
	Indent, Gap int
	// Apart styles each title by itself, and not the head as a whole.
	Apart   bool
	Columns []Column[R]
}

// Fit decides which columns are shown, and makes them as wide as these rows need.
func (t *Table[R]) Fit(rows []R) *Table[R] {
	t.Columns = slices.DeleteFunc(t.Columns, func(c Column[R]) bool { return c.Hide || t.Width < c.From })
	flex := slices.IndexFunc(t.Columns, func(c Column[R]) bool { return c.Flex })
	used := t.Indent
	for i := range t.Columns {
		c := &t.Columns[i]
		if flex < 0 && c.Most > 0 {
			c.Width = c.Widest(rows, c.Width, c.Most)
		}
		if c.From > 0 && i > flex && used+c.Before+c.Width > t.Width {
			t.Columns = t.Columns[:i] // half a column tells nothing
			break
		}
		used += c.Before + c.Width + cmp.Or(c.Pad, t.Gap)
	}
	if flex >= 0 {
		t.share(&t.Columns[flex], t.Width-used+t.Gap-1, rows) // a blank ends the line
	}
	return t
}

// share gives the spare cells to the Flex column, and then moves room: what a column
// has to spare for these rows goes to another in which something would be cut.
func (t *Table[R]) share(flex *Column[R], spare int, rows []R) {
	wanted := flex.Widest(rows, flex.Width, t.Width)
	flex.Width += max(0, spare)
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Most == 0 {
			continue
		}
		need := c.Widest(rows, 0, c.Most)
		more := max(0, min(need-c.Width, flex.Width-wanted))
		if c.Least > 0 && wanted > flex.Width {
			more = min(0, max(c.Least, (need+3)/4*4)-c.Width) // in steps, so that columns seldom move
		}
		c.Width += more
		flex.Width -= more
	}
}

// Column returns the column with an ID, or nil.
func (t *Table[R]) Column(id ColumnID) *Column[R] {
	i := slices.IndexFunc(t.Columns, func(c Column[R]) bool { return c.ID == id })
	if i < 0 {
		return nil
	}
	return &t.Columns[i]
}

// Spare is how many cells the columns leave that are not hidden.
func (t *Table[R]) Spare() int {
	used := t.Indent - t.Gap
	for _, c := range t.Columns {
		if !c.Hide {
			used += c.Before + c.Width + cmp.Or(c.Pad, t.Gap)
		}
	}
	return max(0, t.Width-used)
}

// Widest is the width of the column's longest cell in some rows, within bounds.
func (c *Column[R]) Widest(rows []R, least, most int) int {
	return Widest(rows, least, most, func(r R) text.Safe {
		_, s := c.Cell(r)
		return s
	})
}

// Widest is the width of the longest text of some rows, within bounds.
func Widest[R any](rows []R, least, most int, of func(R) text.Safe) int {
	for _, r := range rows {
		least = max(least, min(most, text.Width(of(r))))
	}
	return least
}

// Shorten makes the columns of names cut those of these rows so that they stay different. It follows Fit.
func (t *Table[R]) Shorten(rows []R) {
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Align != Middle || c.Cell == nil {
			continue
		}
		names := make([]text.Safe, len(rows))
		for n, r := range rows {
			_, names[n] = c.Cell(r)
		}
		c.short = t.Kit.Shorten(names, c.Width)
	}
}

// Lines draws the head and the rows. begin starts the line of the i-th of these
// rows, with the cursor or a mark; it may be nil.
func (t *Table[R]) Lines(rows []R, begin func(i int) *Line) []string {
	if begin == nil {
		begin = func(int) *Line { return NewLine(t.Width) }
	}
	t.Shorten(rows)
	out := append(make([]string, 0, 1+len(rows)), t.Head().String())
	for i, r := range rows {
		out = append(out, t.Row(begin(i), r).String())
	}
	return out
}

// Head is the line of titles, to which more may be added.
func (t *Table[R]) Head() *Line {
	title := cmp.Or(t.Kit.heading, t.Kit.Dim)
	between := title
	if t.Apart {
		between = t.Kit.Plain
	}
	ln := NewLine(t.Width).Add(between, Blanks(t.Indent))
	return t.ofTitles().cells(ln, between, func(c *Column[R]) { t.put(ln, c, title, c.Title) })
}

// TitleAt is the index of the column whose title has cell x of the head, else -1.
func (t *Table[R]) TitleAt(x int) int {
	x -= t.Indent
	for i, c := range t.ofTitles().Columns {
		x -= c.Before
		if 0 <= x && x < c.Width {
			return i
		}
		x -= c.Width + cmp.Or(c.Pad, t.Gap)
	}
	return -1
}

// ofTitles is the table with the widths of its head: a title over numbers may reach into
// what the title before it leaves blank.
func (t *Table[R]) ofTitles() *Table[R] {
	head := *t
	head.Columns = slices.Clone(t.Columns)
	for i := 1; i < len(head.Columns); i++ {
		left := &head.Columns[i-1]
		c := &head.Columns[i]
		if c.Align == Right && left.Align != Right {
			more := max(0, min(text.Width(c.Title)-c.Width, left.Width-text.Width(left.Title)))
			left.Width -= more
			c.Width += more
		}
	}
	return &head
}

// Row adds a row's cells to a line, to which more may be added.
func (t *Table[R]) Row(ln *Line, row R) *Line {
	return t.ofRow(row).cells(ln.To(t.Indent), t.Kit.Plain, func(c *Column[R]) {
		if c.Draw == nil {
			st, s := c.Cell(row)
			t.put(ln, c, st, s)
			return
		}
		end := ln.Used + c.Width + c.Pad
		c.Draw(ln, row, c.Width)
		ln.To(end)
	})
}

// ofRow is the table with the widths of one row, in which a cell may cover others.
func (t *Table[R]) ofRow(row R) *Table[R] {
	own := t
	for i := 1; i < len(own.Columns); {
		covers := own.Columns[i-1].Covers
		next := own.Columns[i]
		if covers == nil || !covers(row, next.ID) {
			i++
			continue
		}
		if own == t {
			own = new(*t)
			own.Columns = slices.Clone(t.Columns)
		}
		left := &own.Columns[i-1]
		left.Width += cmp.Or(left.Pad, t.Gap) + next.Before + next.Width
		left.Pad = next.Pad
		own.Columns = slices.Delete(own.Columns, i, i+1)
	}
	return own
}

func (t *Table[R]) cells(ln *Line, between Style, add func(*Column[R])) *Line {
	for i := range t.Columns {
		c := &t.Columns[i]
		ln.Add(between, Blanks(c.Before))
		add(c)
		if c.Pad == 0 && c.Align != Rest {
			ln.Add(between, Blanks(t.Gap))
		}
	}
	return ln
}

func (t *Table[R]) put(ln *Line, c *Column[R], st Style, s text.Safe) {
	switch c.Align {
	case Left:
		s = t.Kit.Fit(s, c.Width)
	case Right:
		s = t.Kit.FitRight(s, c.Width)
	case Middle:
		s = t.Kit.FitMiddle(c.short.Of(s), c.Width)
	case Rest:
		s = t.Kit.Truncate(s, ln.Room())
	}
	t.Kit.Chip(ln, st, s+Blanks(c.Pad))
}
