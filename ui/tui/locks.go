package tui

import (
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// locksView is the table of locks: which rows, in which order, and which of
// them is selected. The selection is an identity.
type locksView struct {
	draw.List[inspect.ID]
	rows    []int // indexes into the shown snapshot's locks, parallel to IDs
	sorted  bool  // by another column just now: the next rows begin at the top
	filter  filter
	by      order
	reverse bool
	movedAt time.Time           // when the cursor last moved
	all     inspect.Maybe[bool] // whether all keys are to be searched, once a key has said so
}

// tableHeight is how many rows of the table a screen has room for.
func (l layout) tableHeight() int { return max(0, l.body()-l.preview-l.chrome()-1) }

func (v *locksView) setSize(l layout) { v.SetHeight(l.tableHeight()) }

// selected is the lock under the cursor, nil if there is none.
func (v *locksView) selected(s *inspect.Snapshot) *inspect.Lock {
	if v.Cursor >= len(v.rows) {
		return nil
	}
	return s.Locks[v.rows[v.Cursor]]
}

// table draws the locks: a title, the columns' names, and the visible rows.
func (v *locksView) table(sc *scene, h int) []string {
	w := sc.lay.inner()
	from, to := v.Window()
	rows := each(v.rows[from:to], func(i int) *inspect.Lock { return sc.snap.Locks[i] })
	t := newTable(sc, sc.lockColumns(w))
	t.Apart = true
	content := t.Fit(rows).Lines(rows, func(i int) *draw.Line { return sc.markedRow(w, from+i == v.Cursor, sc.mark(rows[i].ID)) })
	if len(v.rows) == 0 {
		content = append(content, v.emptiness(sc, w, h-sc.lay.chrome()-1)...)
	}
	title, remark := v.titles(sc)
	return sc.framedIn(h, title, remark, content)
}

func (v *locksView) titles(sc *scene) (title, remark text.Safe) {
	title = "Locks " + sc.total(len(v.rows))
	if !v.filter.empty() {
		title += " of " + text.Count(len(sc.snap.Locks)) + "   filter: " + words.Prose(v.filter.source)
	}
	remark = "by " + orderNames[v.by]
	if v.reverse {
		remark += ", reversed"
	}
	const frame = 11 // cells of the border around title and remark, and of the gap in the title
	room := sc.lay.w - frame - text.Width(title)
	beyond := reach(sc.snap.Scan, room-text.Width(v.Position("")))
	if !v.filter.empty() && sc.lay.w < 100 || beyond != "" && text.Width(beyond+v.Position(remark)) > room {
		remark = "" // that rows are missing matters more than their order
	}
	return words.Join("   ", title, beyond), v.Position(remark)
}

// previewHeight is the preview's own height, and of the rows that the table
// leaves free as many as it needs to say everything; half of them, if the events
// stand beside it.
func (v *locksView) previewHeight(sc *scene) int {
	h := sc.lay.preview
	free := sc.lay.tableHeight() - len(v.rows)
	l := v.selected(sc.snap)
	if len(v.rows) == 0 {
		return 0 // why there is none needs the room
	}
	if free <= 0 || l == nil || sc.lay.header == 1 {
		return h
	}
	if h == 0 && free < 3 {
		return h
	}
	need := 2 + len(sc.previewText(l, h+free-2))
	if sc.lay.boxed {
		w := sc.lay.w - 4
		if sc.lay.events {
			w = sc.lay.w*55/100 - 4
		}
		need = 2 + len(sc.preview(l, w, h+free-2))
		if sc.lay.events {
			need = max(need, h+free/2) // the events beside it can use all there is
		}
	}
	return max(h, min(h+free, need))
}

// claimant says who has the lock under the cursor, where the table is too narrow
// for a column that does.
func (v *locksView) claimant(sc *scene) text.Safe {
	l := v.selected(sc.snap)
	if l == nil || sc.lay.inner() >= ownerWidth || l.State == inspect.Expired || len(l.Owners) == 0 {
		return ""
	}
	label, said := sc.claim(l)
	return text.Clean(strings.ToLower(string(label))) + " " + said
}

// view draws the table and, where there is room, what is known about the lock
// under the cursor and the newest events.
func (v *locksView) view(sc *scene) []string {
	sc.lay.preview = v.previewHeight(sc)
	out := v.table(sc, sc.lay.body()-sc.lay.preview)
	if sc.lay.preview > 0 {
		out = append(out, sc.previewPanes(v.selected(sc.snap))...)
	}
	return out
}

// soonest is the shortest time to live among the visible rows, for the choice
// of how often to draw.
func (v *locksView) soonest(s *inspect.Snapshot, now time.Time) time.Duration {
	least := time.Duration(1<<63 - 1)
	from, to := v.Window()
	for _, r := range v.rows[from:to] {
		l := s.Locks[r]
		if l.State == inspect.Expired {
			continue
		}
		if d, ok := l.Expiry.Remaining(now); ok && d > 0 {
			least = min(least, d)
		}
	}
	return least
}
