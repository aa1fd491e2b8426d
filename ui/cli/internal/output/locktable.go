package output

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/stores"
	"dlock/ui/text"
	"dlock/ui/words"
)

type lockColumn struct {
	Column
	cell func(*inspect.Lock) Cell
}

func firstColumns(v words.Voice, now time.Time, onTerminal bool) []lockColumn {
	return []lockColumn{
		{
			Column{Title: "STATE", tightWidth: 8},
			func(l *inspect.Lock) Cell { return Cell{words.StateAt(l, now), stateStyle(l.Status())} },
		},
		// Most of the width goes to the key, whose ends matter more than its middle.
		{
			Column{Title: "KEY", screenTitle: "LOCK", MinWidth: 20, CutMiddle: true},
			func(l *inspect.Lock) Cell { return Cell{v.Key(l.ID.Key), Plain} },
		},
		{
			Column{Title: "OWNER", screenTitle: "HOLDER", MinWidth: 12, DropOrder: 4, owners: true},
			func(l *inspect.Lock) Cell { return Cell{v.Owners(l), Plain} },
		},
		{
			Column{Title: "TTL", AlignRight: true},
			func(l *inspect.Lock) Cell { return Cell{timeLeft(v, l, now, onTerminal), stateStyle(l.Status())} },
		},
		{
			Column{Title: "HELD FOR", screenTitle: "AGE", AlignRight: true, DropOrder: 2},
			func(l *inspect.Lock) Cell { return Cell{v.HeldFor(l, now), Plain} },
		},
		{
			Column{Title: "VOTES", usual: "1/1", AlignRight: true, DropOrder: 3},
			func(l *inspect.Lock) Cell { return Cell{words.Votes(l), Plain} },
		},
	}
}

// timeLeft is the TTL cell. A terminal shows a lock without a TTL as the live view does; scripts rely
// on the other word.
func timeLeft(v words.Voice, l *inspect.Lock, now time.Time, onTerminal bool) text.Safe {
	if onTerminal && !l.Habits.Session && l.Ends().Never {
		return "none"
	}
	return v.TimeLeft(l, now)
}

// claimant is one part of a lock's OWNER cell. token is the whole token, if shown is its short form.
type claimant struct{ shown, token text.Safe }

func claimantsOf(v words.Voice, l *inspect.Lock) (all []claimant) {
	for i, shown := range v.Claimants(l) {
		all = append(all, claimant{shown: shown})
		if i < len(l.Owners) && shown == v.Token(l.Owners[i].Token) {
			if whole := text.Argument(l.Owners[i].Token); whole != shown {
				all[i].token = whole
			}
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

func listColumns(v words.Voice, now time.Time, onTerminal bool) []lockColumn {
	library := lockColumn{
		Column{Title: "LIBRARY", usual: dialect.Unknown, DropOrder: 1},
		func(l *inspect.Lock) Cell { return Cell{text.Clean(l.Library), Faint} },
	}
	return append(firstColumns(v, now, onTerminal), library)
}

func wideColumns(v words.Voice, now time.Time, onTerminal bool) []lockColumn {
	return append(firstColumns(v, now, onTerminal), []lockColumn{
		{Column{Title: "NODES"}, func(l *inspect.Lock) (marks Cell) {
			for _, c := range l.Copies {
				marks.Text += v.Mark(c.Answer)
			}
			return marks
		}},
		{
			Column{Title: "FENCE", AlignRight: true},
			func(l *inspect.Lock) Cell { return Cell{OrUnknown(l.Fence, words.Number), Plain} },
		},
		{Column{Title: "WAITERS", AlignRight: true}, func(l *inspect.Lock) Cell {
			if l.LikelyAwaited() {
				return Cell{"likely", Plain}
			}
			return Cell{OrUnknown(l.Waiters, words.Number), Plain}
		}},
		{
			Column{Title: "IDLE", AlignRight: true},
			func(l *inspect.Lock) Cell { return Cell{OrUnknown(l.Idle, text.Duration), Plain} },
		},
		{Column{Title: "LIBRARY"}, func(l *inspect.Lock) Cell { return Cell{text.Clean(l.Library), Plain} }},
		{Column{Title: "KIND"}, func(l *inspect.Lock) Cell { return Cell{cmp.Or(text.Clean(l.Kind), "?"), Plain} }},
		{Column{Title: "TOKEN"}, func(l *inspect.Lock) Cell {
			if o, ok := l.Holder(); ok {
				return Cell{text.Argument(l.ReleaseToken(o.Token)), Plain}
			}
			return Cell{"?", Plain}
		}},
		{Column{Title: "FINDINGS"}, func(l *inspect.Lock) Cell {
			var ids text.Safe
			for _, f := range l.Findings {
				ids = words.Join(",", ids, text.Clean(f.ID))
			}
			return Cell{cmp.Or(ids, "-"), Plain}
		}},
	}...)
}

func lockTable(columns []lockColumn, locks []*inspect.Lock) *Table {
	t := &Table{Rows: make([][]Cell, len(locks)), owners: make(map[int][]claimant)}
	for _, c := range columns {
		t.Columns = append(t.Columns, c.Column)
		for i, l := range locks {
			t.Rows[i] = append(t.Rows[i], c.cell(l))
		}
	}
	return t
}

// BriefLockTable returns a table with only the first columns of ls, for the caller to add its own.
func BriefLockTable(pg *Page, s inspect.Snapshot, locks []*inspect.Lock) *Table {
	t := lockTable(withoutVotes(firstColumns(pg.Voice, s.At, pg.Width > 0), s.Target), locks)
	for i, l := range locks {
		t.owners[i] = claimantsOf(pg.Voice, l)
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
		func(l *inspect.Lock) Cell { return Cell{OrUnknown(l.Waiters, words.Number), Plain} },
	}
	return columns
}
