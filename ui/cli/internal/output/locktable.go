package output

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A table of locks has the cells, the headings and the order of columns of the live view.

type lockRow struct {
	lock *inspect.Lock
	lockdesc.Description
}

type lockColumn struct {
	Column
	cell func(*lockRow) Cell
}

func firstColumns(o Options) []lockColumn {
	return []lockColumn{
		{Column{Title: "STATE"}, statusCell},
		// Most of the width goes to the key, whose ends matter more than its middle.
		{
			Column{Title: "LOCK", MinWidth: 20, CutMiddle: true},
			func(r *lockRow) Cell { return Cell{o.Key(r.lock.ID.Key), Plain} },
		},
		{
			Column{Title: "HOLDER", MinWidth: 12, DropOrder: 4, owners: true},
			func(r *lockRow) Cell { return Cell{holderCell(o, r.Holders), Plain} },
		},
		{
			Column{Title: "TTL", AlignRight: true},
			func(r *lockRow) Cell { return Cell{r.TTL.Cell(o.Format()), stateStyle(r.Status)} },
		},
		{
			Column{Title: "VOTES", usual: "1/1", AlignRight: true, DropOrder: 3},
			func(r *lockRow) Cell { return Cell{r.Votes.Cell(), Plain} },
		},
		{
			Column{Title: "AGE", AlignRight: true, DropOrder: 2},
			func(r *lockRow) Cell { return Cell{r.Age.Cell(o.Format()), Plain} },
		},
	}
}

func statusCell(r *lockRow) Cell {
	c := Cell{r.StatusCell(), stateStyle(r.Status)}
	if r.lock.Muted {
		c.Text += " muted"
	}
	return c
}

func waitersColumn(o Options) lockColumn {
	return lockColumn{
		Column{Title: "WAITERS", AlignRight: true, DropOrder: 3},
		func(r *lockRow) Cell { return Cell{r.Waiters.Cell(o.Format()), Plain} },
	}
}

// flagsOf has a lock's state and flags, as --only and --fail-on take them.
func flagsOf(l *inspect.Lock, now time.Time) text.Safe {
	return text.Clean(strings.ToLower(string(words.StateAt(l, now))))
}

func listColumns(o Options) []lockColumn {
	library := lockColumn{
		Column{Title: "LIBRARY", usual: dialect.Unknown, DropOrder: 1},
		func(r *lockRow) Cell { return Cell{text.Clean(r.lock.Library), Faint} },
	}
	return append(firstColumns(o), library)
}

func wideColumns(o Options, now time.Time) []lockColumn {
	return append(firstColumns(o), []lockColumn{
		waitersColumn(o),
		{Column{Title: "NODES"}, func(r *lockRow) (marks Cell) {
			for _, c := range r.lock.Copies {
				marks.Text += o.Mark(c.Answer)
			}
			return marks
		}},
		{
			Column{Title: "FENCE", AlignRight: true},
			func(r *lockRow) Cell { return Cell{OrUnknown(r.lock.Fence, words.Number), Plain} },
		},
		{
			Column{Title: "IDLE", AlignRight: true},
			func(r *lockRow) Cell { return Cell{OrUnknown(r.lock.Idle, text.Duration), Plain} },
		},
		{Column{Title: "LIBRARY"}, func(r *lockRow) Cell { return Cell{text.Clean(r.lock.Library), Plain} }},
		{Column{Title: "KIND"}, func(r *lockRow) Cell { return Cell{cmp.Or(text.Clean(r.lock.Kind), "?"), Plain} }},
		{Column{Title: "TOKEN"}, func(r *lockRow) Cell {
			holder, ok := r.lock.Holder()
			if ok {
				return Cell{text.Argument(r.lock.ReleaseToken(holder.Token)), Plain}
			}
			return Cell{"?", Plain}
		}},
		{Column{Title: "FLAGS"}, func(r *lockRow) Cell { return Cell{flagsOf(r.lock, now), Plain} }},
		{Column{Title: "FINDINGS"}, func(r *lockRow) Cell {
			var ids text.Safe
			for _, f := range r.lock.Findings {
				ids = words.Join(",", ids, text.Clean(f.ID))
			}
			return Cell{cmp.Or(ids, "-"), Plain}
		}},
	}...)
}

func emptyTable(columns []lockColumn) *Table {
	t := &Table{owners: make(map[int][]claimant)}
	for _, c := range columns {
		t.Columns = append(t.Columns, c.Column)
	}
	return t
}

// BriefLockTable returns a table with only the first columns of ls, for the caller to add its own.
func BriefLockTable(pg *Page, s inspect.Snapshot, locks []*inspect.Lock) *Table {
	columns := withoutVotes(firstColumns(pg.Options), pg.Options, s.Target)
	t := emptyTable(columns)
	t.Rows = make([][]Cell, len(locks))
	for i, l := range locks {
		row := lockRow{l, lockdesc.Of(l, s.At)}
		for _, c := range columns {
			t.Rows[i] = append(t.Rows[i], c.cell(&row))
		}
		t.owners[i] = claimantsOf(pg.Format(), row.Holders)
	}
	return t
}

// withoutVotes replaces the columns that only Redis can fill with the waiters, which follow the age.
func withoutVotes(columns []lockColumn, o Options, t inspect.Target) []lockColumn {
	if t.OnRedis() {
		return columns
	}
	columns = slices.DeleteFunc(columns, func(c lockColumn) bool {
		isMissingFence := c.Title == "FENCE" && stores.Of(t.Store).NoFence
		return isMissingFence || slices.Contains([]text.Safe{"VOTES", "NODES", "IDLE", "WAITERS"}, c.Title)
	})
	age := slices.IndexFunc(columns, func(c lockColumn) bool { return c.Title == "AGE" })
	return slices.Insert(columns, age+1, waitersColumn(o))
}

// LockTable is [Page.Table] for a table of locks whose cells the caller has written. The columns that the live view
// has come first, in its order.
func (pg *Page) LockTable(t *Table) {
	order := make([]int, len(t.Columns))
	for i := range order {
		order[i] = i
	}
	place := func(i int) int {
		at := slices.Index(lockdesc.Headings, t.Columns[i].Title)
		if at < 0 {
			return len(lockdesc.Headings)
		}
		return at
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(place(a), place(b)) })

	t.Columns = inOrder(t.Columns, order)
	for i, row := range t.Rows {
		t.Rows[i] = inOrder(row, order)
	}
	pg.Table(t)
}

func inOrder[T any](items []T, order []int) (ordered []T) {
	for _, i := range order {
		ordered = append(ordered, items[i])
	}
	return ordered
}
