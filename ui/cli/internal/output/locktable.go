package output

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/stores"
	"dlock/ui/text"
	"dlock/ui/words"
)

// The columns of ls as scripts get them. screentable.go adapts them to a terminal.

type lockRow struct {
	lock *inspect.Lock
	lockdesc.Description
}

type lockColumn struct {
	Column
	cell func(*lockRow) Cell
}

func firstColumns(o Options, now time.Time) []lockColumn {
	return []lockColumn{
		{
			Column{Title: "STATE"},
			func(r *lockRow) Cell { return Cell{words.StateAt(r.lock, now), stateStyle(r.Status)} },
		},
		// Most of the width goes to the key, whose ends matter more than its middle.
		{
			Column{Title: "KEY", MinWidth: 20, CutMiddle: true},
			func(r *lockRow) Cell { return Cell{o.Key(r.lock.ID.Key), Plain} },
		},
		{
			Column{Title: "OWNER", MinWidth: 12, DropOrder: 4, owners: true},
			func(r *lockRow) Cell { return Cell{o.Owners(r.lock), Plain} },
		},
		{
			Column{Title: "TTL", AlignRight: true},
			func(r *lockRow) Cell { return Cell{o.TimeLeft(r.lock, now), stateStyle(r.Status)} },
		},
		{
			Column{Title: "HELD FOR", AlignRight: true, DropOrder: 2},
			func(r *lockRow) Cell { return Cell{r.Age.HeldFor(o.Format()), Plain} },
		},
		{
			Column{Title: "VOTES", usual: "1/1", AlignRight: true, DropOrder: 3},
			func(r *lockRow) Cell { return Cell{r.Votes.Cell(), Plain} },
		},
	}
}

func listColumns(o Options, now time.Time) []lockColumn {
	library := lockColumn{
		Column{Title: "LIBRARY", usual: dialect.Unknown, DropOrder: 1},
		func(r *lockRow) Cell { return Cell{text.Clean(r.lock.Library), Faint} },
	}
	return append(firstColumns(o, now), library)
}

func wideColumns(o Options, now time.Time) []lockColumn {
	return append(firstColumns(o, now), []lockColumn{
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
		{Column{Title: "WAITERS", AlignRight: true}, func(r *lockRow) Cell {
			if r.lock.LikelyAwaited() {
				return Cell{"likely", Plain}
			}
			return Cell{OrUnknown(r.lock.Waiters, words.Number), Plain}
		}},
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
	columns := withoutVotes(firstColumns(pg.Options, s.At), s.Target)
	if pg.Width > 0 {
		columns = forTerminal(columns, pg.Format())
	}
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

// withoutVotes puts the waiters in the place of the columns that only Redis can fill.
func withoutVotes(columns []lockColumn, t inspect.Target) []lockColumn {
	if t.OnRedis() {
		return columns
	}
	columns = slices.DeleteFunc(columns, func(c lockColumn) bool {
		isMissingFence := c.Title == "FENCE" && stores.Of(t.Store).NoFence
		unavailable := c.Title == "NODES" || c.Title == "IDLE" || isMissingFence
		return unavailable || c.Title == "WAITERS"
	})
	votes := slices.IndexFunc(columns, func(c lockColumn) bool { return c.Title == "VOTES" })
	columns[votes] = lockColumn{
		Column{Title: "WAITERS", AlignRight: true, DropOrder: 3},
		func(r *lockRow) Cell { return Cell{OrUnknown(r.lock.Waiters, words.Number), Plain} },
	}
	return columns
}
