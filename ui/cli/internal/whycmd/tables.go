package whycmd

import (
	"cmp"
	"slices"

	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/text"
)

// The columns that the live view has come first, in its order.

type lockColumn = output.ColumnOf[diagnosis.Row]

func ttlOf(r diagnosis.Row) text.Safe  { return r.TTL }
func ageOf(r diagnosis.Row) text.Safe  { return r.Age }
func noteOf(r diagnosis.Row) text.Safe { return r.Note }

// listTable has the problems with their status, or the suspects with their note.
func listTable(rows []diagnosis.Row, withStatus bool) *output.Table {
	return output.NewTable(rows, []lockColumn{
		{Title: "STATE", Hide: !withStatus, Cell: statusCell},
		{Title: "LOCK", Whole: true, Cell: keyCell},
		{
			Title: "HOLDER", MinWidth: 14, DropOrder: 3,
			Cell: output.Plain.Cells(func(r diagnosis.Row) text.Safe { return r.Holder }),
		},
		{Title: "TTL", Hide: allEmpty(rows, ttlOf), Cell: output.Plain.Cells(ttlOf)},
		{Title: "AGE", Cell: output.Plain.Cells(ageOf)},
		{Title: "USUALLY", DropOrder: 1, Cell: output.Plain.Cells(func(r diagnosis.Row) text.Safe { return r.Usually })},
		{Title: "REFUSED", DropOrder: 2, Cell: output.Plain.Cells(func(r diagnosis.Row) text.Safe { return r.Refused })},
		{Title: "NOTE", Hide: withStatus, Cell: output.Plain.Cells(noteOf)},
	})
}

// heldTable has the locks that are held, but not seen to block work.
func heldTable(rows []diagnosis.Row) *output.Table {
	return output.NewTable(rows, []lockColumn{
		{Title: "LOCK", Whole: true, Cell: keyCell},
		{Title: "TTL", Hide: allEmpty(rows, ttlOf), Cell: output.Plain.Cells(ttlOf)},
		{Title: "AGE", Cell: output.Plain.Cells(ageOf)},
		{Title: "NOTE", Hide: allEmpty(rows, noteOf), Cell: output.Plain.Cells(noteOf)},
	})
}

// rowTable has the rows of a database's lock tables.
func rowTable(lines []diagnosis.RowLine) *output.Table {
	type line = diagnosis.RowLine
	acquired := func(l line) text.Safe { return l.Acquired }
	expires := func(l line) text.Safe { return l.Expires }
	return output.NewTable(lines, []output.ColumnOf[line]{
		{Title: "LOCK", Whole: true, Cell: output.Plain.Cells(func(l line) text.Safe { return l.Key })},
		{Title: "HOLDER", MinWidth: 12, Cell: output.Plain.Cells(func(l line) text.Safe { return l.Holder })},
		{Title: "ACQUIRED", Hide: allEmpty(lines, acquired), Cell: orDash(acquired)},
		{Title: "EXPIRES", Hide: allEmpty(lines, expires), DropOrder: 1, Cell: orDash(expires)},
	})
}

func allEmpty[R any](rows []R, textOf func(R) text.Safe) bool {
	return !slices.ContainsFunc(rows, func(r R) bool { return textOf(r) != "" })
}

func orDash[R any](textOf func(R) text.Safe) func(R) output.Cell {
	return func(r R) output.Cell { return output.Cell{Text: cmp.Or(textOf(r), "-")} }
}

func statusCell(r diagnosis.Row) output.Cell {
	c := output.Cell{Text: r.Status}
	if r.IsProblem {
		c.Style = output.Warning
	}
	return c
}

func keyCell(r diagnosis.Row) output.Cell {
	if r.Others > 0 {
		r.Key += " +" + text.Count(r.Others)
	}
	if r.MayHaveMore {
		r.Key += " or more"
	}
	return output.Cell{Text: r.Key}
}
