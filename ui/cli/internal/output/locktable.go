package output

import (
	"cmp"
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

type lockColumn = ColumnOf[*lockRow]

// firstColumns begin each table of locks. Only Redis has votes; the other stores show their waiters instead.
func firstColumns(o Options, store dialect.Store, wide bool) []lockColumn {
	onRedis := store == dialect.Redis
	return []lockColumn{
		{Title: "STATE", Cell: statusCell},
		// Most of the width goes to the key, whose ends matter more than its middle.
		{
			Title: "LOCK", MinWidth: 20, CutMiddle: true,
			Cell: func(r *lockRow) Cell { return Cell{o.Key(r.lock.ID.Key), Plain} },
		},
		{
			Title: "HOLDER", MinWidth: 12, DropOrder: 4, owners: true,
			Cell: func(r *lockRow) Cell { return Cell{holderCell(o, r.Holders), Plain} },
		},
		{
			Title: "TTL", AlignRight: true,
			Cell: func(r *lockRow) Cell { return Cell{r.TTL.Cell(o.Format()), stateStyle(r.Status)} },
		},
		{
			Title: "VOTES", Hide: !onRedis, usual: "1/1", AlignRight: true, DropOrder: 3,
			Cell: func(r *lockRow) Cell { return Cell{r.Votes.Cell(), Plain} },
		},
		{
			Title: "AGE", AlignRight: true, DropOrder: 2,
			Cell: func(r *lockRow) Cell { return Cell{r.Age.Cell(o.Format()), Plain} },
		},
		{
			Title: "WAITERS", Hide: onRedis && !wide, AlignRight: true, DropOrder: 3,
			Cell: func(r *lockRow) Cell { return Cell{r.Waiters.Cell(o.Format()), Plain} },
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

// flagsOf has a lock's state and flags, as --only and --fail-on take them.
func flagsOf(l *inspect.Lock, now time.Time) text.Safe {
	return text.Clean(strings.ToLower(string(words.StateAt(l, now))))
}

func listColumns(o Options, store dialect.Store) []lockColumn {
	return append(firstColumns(o, store, false), lockColumn{
		Title: "LIBRARY", usual: dialect.Unknown, DropOrder: 1,
		Cell: func(r *lockRow) Cell { return Cell{text.Clean(r.lock.Library), Faint} },
	})
}

func wideColumns(o Options, store dialect.Store, now time.Time) []lockColumn {
	onRedis := store == dialect.Redis
	return append(firstColumns(o, store, true), []lockColumn{
		{Title: "NODES", Hide: !onRedis, Cell: func(r *lockRow) (marks Cell) {
			for _, c := range r.lock.Copies {
				marks.Text += o.Mark(c.Answer)
			}
			return marks
		}},
		{
			Title: "FENCE", Hide: stores.Of(store).NoFence, AlignRight: true,
			Cell: func(r *lockRow) Cell { return Cell{OrUnknown(r.lock.Fence, words.Number), Plain} },
		},
		{
			Title: "IDLE", Hide: !onRedis, AlignRight: true,
			Cell: func(r *lockRow) Cell { return Cell{OrUnknown(r.lock.Idle, text.Duration), Plain} },
		},
		{Title: "LIBRARY", Cell: func(r *lockRow) Cell { return Cell{text.Clean(r.lock.Library), Plain} }},
		{Title: "KIND", Cell: func(r *lockRow) Cell { return Cell{cmp.Or(text.Clean(r.lock.Kind), "?"), Plain} }},
		{Title: "TOKEN", Cell: func(r *lockRow) Cell {
			holder, ok := r.lock.Holder()
			if ok {
				return Cell{text.Argument(r.lock.ReleaseToken(holder.Token)), Plain}
			}
			return Cell{"?", Plain}
		}},
		{Title: "FLAGS", Cell: func(r *lockRow) Cell { return Cell{flagsOf(r.lock, now), Plain} }},
		{Title: "FINDINGS", Cell: func(r *lockRow) Cell {
			var ids text.Safe
			for _, f := range r.lock.Findings {
				ids = words.Join(",", ids, text.Clean(f.ID))
			}
			return Cell{cmp.Or(ids, "-"), Plain}
		}},
	}...)
}

// BriefLockTable returns a table with only the first columns of ls, for the caller to add its own.
func BriefLockTable(pg *Page, s inspect.Snapshot, locks []*inspect.Lock) *Table {
	rows := make([]*lockRow, len(locks))
	owners := make(map[int][]claimant)
	for i, l := range locks {
		rows[i] = &lockRow{l, lockdesc.Of(l, s.At)}
		owners[i] = claimantsOf(pg.Format(), rows[i].Holders)
	}
	t := NewTable(rows, firstColumns(pg.Options, s.Target.Store, false))
	t.owners = owners
	return t
}
