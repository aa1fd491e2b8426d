package draw

import (
	"strings"
	"testing"

	"dlock/ui/internal/text"
)

func TestTableSharesOutItsWidth(t *testing.T) {
	type row [3]text.Safe
	cell := func(i int) func(row) (Style, text.Safe) {
		return func(r row) (Style, text.Safe) { return Style{}, r[i] }
	}
	for name, c := range map[string]struct {
		width int
		row   row
		want  string
	}{
		"the flexible column gets the rest": {24, row{"a", "b", "7"}, "NAME       WHO        N |a          b          7 "},
		"a column is left out by priority":  {20, row{"a", "b", "7"}, "NAME       WHO      |a          b        "},
		"a column grows into spare room":    {24, row{"a", "bbbbbbbbbbbbbb", "7"}, "NAME   WHO            N |a      bbbbbbbbbbb…   7 "},
		"a column gives way to a long name": {24, row{"aaaaaaaaaaaaaaaa:z", "b", "7"}, "NAME           WHO    N |aaaaaaaaaaa…:z b      7 "},
	} {
		table := Table[row]{Kit: &Kit{}, Width: c.width, Gap: 1, Columns: []Column[row]{
			{Title: "NAME", Width: 4, Flex: true, Align: Middle, Cell: cell(0)},
			{Title: "HIDDEN", Hide: true, Width: 2, Cell: cell(0)},
			{Title: "WHO", Width: 8, Least: 4, Most: 12, Cell: cell(1)},
			{Title: "N", From: 24, Width: 3, Align: Right, Cell: cell(2)},
			{Title: "NO ROOM", From: 1, Width: 12, Cell: cell(2)},
		}}
		rows := []row{c.row}
		if got := strings.Join(table.Fit(rows).Lines(rows, nil), "|"); got != c.want {
			t.Errorf("%s:\n%q, want\n%q", name, got, c.want)
		}
	}
}

func TestACellCoversTheNextColumns(t *testing.T) {
	cell := func(s text.Safe) func(ColumnID) (Style, text.Safe) {
		return func(ColumnID) (Style, text.Safe) { return Style{}, s }
	}
	// A row is the last column that its first cell covers.
	table := Table[ColumnID]{Kit: &Kit{}, Width: 14, Gap: 1, Columns: []Column[ColumnID]{
		{ID: 1, Width: 3, Cell: cell("abcdefghij"), Covers: func(last, next ColumnID) bool { return next <= last }},
		{ID: 2, Width: 2, Before: 1, Cell: cell("2")},
		{ID: 3, Width: 2, Cell: cell("3")},
		{ID: 4, Width: 2, Cell: cell("4")},
	}}
	got := strings.Join(table.Lines([]ColumnID{3, 2, 1}, nil)[1:], "|")
	if got != "abcdefghij 4  |abcdef… 3  4  |ab…  2  3  4  " {
		t.Errorf("%q", got)
	}
}
