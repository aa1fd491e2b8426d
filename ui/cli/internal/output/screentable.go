package output

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/text"
	"dlock/ui/words"
)

// On a terminal, a table of locks has the cells, the headings and the order of columns of the live view.

// headings replace the titles that scripts rely on.
var headings = map[text.Safe]text.Safe{"STATUS": "STATE", "KEY": "LOCK", "OWNER": "HOLDER", "HELD FOR": "AGE"}

// screenOrder gives columns their headings, and returns their indexes in the view's order. Other columns follow.
func screenOrder(columns []Column) (order []int) {
	for i, c := range columns {
		columns[i].Title = cmp.Or(headings[c.Title], c.Title)
		order = append(order, i)
	}
	place := func(i int) int {
		at := slices.Index(lockdesc.Headings, columns[i].Title)
		if at < 0 {
			return len(lockdesc.Headings)
		}
		return at
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(place(a), place(b)) })
	return order
}

// LockTable is [Page.Table] for a table of locks whose cells the caller has written.
func (pg *Page) LockTable(t *Table) {
	if pg.Width > 0 {
		order := screenOrder(t.Columns)
		t.Columns = inOrder(t.Columns, order)
		for i, row := range t.Rows {
			t.Rows[i] = inOrder(row, order)
		}
	}
	pg.Table(t)
}

func inOrder[T any](items []T, order []int) (ordered []T) {
	for _, i := range order {
		ordered = append(ordered, items[i])
	}
	return ordered
}

// forTerminal adapts the columns of a piped table.
func forTerminal(piped []lockColumn, f lockdesc.Format) (columns []lockColumn) {
	cells := map[text.Safe]func(*lockRow) Cell{
		"STATE":   statusCell,
		"HOLDER":  func(r *lockRow) Cell { return Cell{r.Holders.Cell(f), Plain} },
		"TTL":     func(r *lockRow) Cell { return Cell{r.TTL.Cell(f), stateStyle(r.Status)} },
		"AGE":     func(r *lockRow) Cell { return Cell{r.Age.Cell(f), Plain} },
		"WAITERS": func(r *lockRow) Cell { return Cell{r.Waiters.Cell(f), Plain} },
	}
	heads := emptyTable(piped).Columns
	for _, i := range screenOrder(heads) {
		cell, differs := cells[heads[i].Title]
		if !differs {
			cell = piped[i].cell
		}
		columns = append(columns, lockColumn{heads[i], cell})
	}
	return columns
}

func statusCell(r *lockRow) Cell {
	c := Cell{r.StatusCell(), stateStyle(r.Status)}
	if r.lock.Muted {
		c.Text += " muted"
	}
	return c
}

func flagsColumn(now time.Time) lockColumn {
	return lockColumn{Column{Title: "FLAGS"}, func(r *lockRow) Cell { return Cell{flagsOf(r.lock, now), Plain} }}
}

// flagsOf has the words of a piped STATE, in the lower case of --only and --fail-on.
func flagsOf(l *inspect.Lock, now time.Time) text.Safe {
	return text.Clean(strings.ToLower(string(words.StateAt(l, now))))
}

// claimant is one part of a lock's HOLDER cell. token is the whole token, if shown is its short form.
type claimant struct{ shown, token text.Safe }

func claimantsOf(f lockdesc.Format, holders lockdesc.Holders) (all []claimant) {
	for i, shown := range holders.Names(f) {
		all = append(all, claimant{shown: shown})
		if i >= holders.Len() {
			continue
		}
		token := holders.At(i).Token
		whole := text.Argument(token)
		if whole != shown && shown == f.Token(token) {
			all[i].token = whole
		}
	}
	return all
}

// fitOwners writes claimants that are too wide for their column. A token keeps both ends.
func fitOwners(f text.Fitter, owners []claimant, width int) text.Safe {
	const separator, leastToken = " + ", 7
	first := owners[0]
	more := text.Safe("")
	if len(owners) > 1 {
		more = separator + f.Truncate("..", 1)
		if room := width - text.Width(first.shown) - len(separator); room >= leastToken+text.Width(more) {
			return first.shown + separator + fitOwners(f, owners[1:], room)
		}
	}
	room := min(max(width-text.Width(more), leastToken), text.Width(first.shown))
	return f.Truncate(cmp.Or(f.TruncateMiddle(first.token, room), f.Truncate(first.shown, room))+more, width)
}
