package output

import (
	"slices"

	"dlock/ui/internal/text"
)

// takeLongCells empties the cells of a [Column.Whole] that do not fit beside the columns that cannot be dropped.
// It returns their texts by row.
func (t *Table) takeLongCells(limit int) map[int]text.Safe {
	whole := slices.IndexFunc(t.Columns, func(c Column) bool { return c.Whole })
	if whole < 0 || limit <= 0 {
		return nil
	}
	others := t.fit(0)
	for i, c := range t.Columns {
		switch {
		case c.Whole || c.DropOrder > 0:
			others[i] = 0
		case c.MinWidth > 0:
			others[i] = min(others[i], c.MinWidth)
		}
	}
	room := limit - total(others) - ColumnGap

	long := make(map[int]text.Safe)
	for i, row := range t.Rows {
		if text.Width(row[whole].Text) > room {
			long[i] = row[whole].Text
			row[whole].Text = ""
		}
	}
	return long
}
