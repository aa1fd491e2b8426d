package screen

import (
	"cmp"
	"slices"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
)

// Mergeable is a view that can list the rows of several deployments. Each deployment has its own
// instance; their rows are merged in order, and the instance with the cursor draws them all.
type Mergeable interface {
	View
	// Place and Move are those of [draw.List].
	Place() (cursor, height int)
	Move(d int)
	// CompareRows orders row i of this view and row j of the same view of another deployment.
	CompareRows(i int, other Mergeable, j int) int
	RenderMerged(sc *Context, m *MergedRows) []string
}

// RowRef is a row of one deployment's view.
type RowRef struct{ Deployment, Row int }

// MergedRows is the visible part of a list that has the rows of all deployments.
type MergedRows struct {
	// Views and Contexts have one element for each deployment.
	Views    []Mergeable
	Contexts []*Context
	// Focus is the deployment with the cursor, and Worst the one in the worst state.
	Focus, Worst int
	// Rows are the visible rows, and Cursor is an index into them.
	Rows   []RowRef
	Cursor int
	// Total counts all rows. Offset of them are above the Height that can be seen.
	Offset, Height, Total int
	// NameWidth is the cells for a deployment's name.
	NameWidth int
}

// Position adds to a pane's remark which rows are visible.
func (m *MergedRows) Position(remark text.Safe) text.Safe {
	return draw.Position(remark, m.Offset, m.Height, m.Total)
}

// MergedTable makes one table of the columns that each deployment has for its rows, and puts the
// deployment second. A column is there if any deployment has a use for it.
func MergedTable[V Mergeable, R any](
	sc *Context, m *MergedRows, rowOf func(v V, i int) R, columns func(*Context) []draw.Column[R],
) *draw.Table[RowRef] {
	row := func(r RowRef) R { return rowOf(m.Views[r.Deployment].(V), r.Row) }
	own := fn.Map(m.Contexts, columns)
	var out []draw.Column[RowRef]
	for i, c := range own[0] {
		merged := draw.Column[RowRef]{
			ID:     c.ID,
			Title:  c.Title,
			From:   c.From,
			Hide:   true,
			Most:   c.Most,
			Least:  c.Least,
			Flex:   c.Flex,
			Align:  c.Align,
			Before: c.Before,
			Pad:    c.Pad,
		}
		for _, of := range own {
			merged.Hide = merged.Hide && of[i].Hide
			merged.Width = max(merged.Width, of[i].Width)
		}
		if c.Cell != nil {
			merged.Cell = func(r RowRef) (draw.Style, text.Safe) { return own[r.Deployment][i].Cell(row(r)) }
		}
		if c.Draw != nil {
			merged.Draw = func(ln *draw.Line, r RowRef, w int) {
				if c := own[r.Deployment][i]; !c.Hide {
					c.Draw(ln, row(r), w)
				}
			}
		}
		if c.Covers != nil {
			merged.Covers = func(r RowRef, next draw.ColumnID) bool { return c.Covers(row(r), next) }
		}
		out = append(out, merged)
	}

	title := deploymentTitle(sc)
	width := max(text.Width(title), m.NameWidth)
	name := draw.Column[RowRef]{Title: title, Width: width, Pad: 1, Draw: func(ln *draw.Line, r RowRef, w int) {
		of := m.Contexts[r.Deployment]
		over := ln.Over
		if of.EnvColor != "" {
			ln.Over = nil // the colour matters most in the row that is about to be released
		}
		ln.Add(of.EnvStyle(sc.Plain), sc.TruncateMiddle(of.Deployment, w))
		ln.Over = over
	}}
	return NewTable(sc, slices.Insert(out, 1, name))
}

// deploymentTitle is the title of the column that [MergedTable] adds.
func deploymentTitle(sc *Context) text.Safe {
	if sc.Layout.Boxed {
		return "DEPLOYMENT"
	}
	return "IN"
}

// Render draws the table in a frame, with foot below it. order is the frame's remark.
func (m *MergedRows) Render(
	sc *Context, title, order text.Safe, f filter.Filter, t *draw.Table[RowRef], foot []string,
) []string {
	if m.Views[m.Focus].Length() == 0 {
		return m.RenderEmpty(sc, title, f, func(int, int) text.Safe { return "" })
	}
	lines := t.Fit(m.Rows).Lines(m.Rows, sc.CursorAt(m.Cursor))
	content := draw.Fill(lines, sc.Layout.Inner(), sc.Layout.Body()-sc.Layout.Chrome()-len(foot))
	return sc.Framed(title+"["+text.Count(m.Total)+"]"+f.Title(), m.Position(order), append(content, foot...))
}

// RenderEmpty says of each deployment why it has no row. more may add at most w cells to that.
func (m *MergedRows) RenderEmpty(
	sc *Context, title text.Safe, f filter.Filter, more func(deployment, w int) text.Safe,
) []string {
	p := sc.NewPage(sc.Layout.Inner() - 4)
	p.Gap()
	none := text.Safe("No matches. Press esc to clear the filter.")
	if f.Empty() {
		none = "None."
	}
	for i, own := range m.Contexts {
		if m.Views[i].Length() == 0 {
			why := cmp.Or(own.WhyIncomplete(title), words.Join(" ", none, more(i, p.Width)))
			p.Text(sc.Plain, own.Deployment+": "+why)
		}
	}
	p.Paragraph(sc.Dim, "Press tab to view each deployment in detail.")
	return sc.Framed(title+f.Title(), "", draw.Indented(sc.Layout.Inner(), p.Lines))
}
