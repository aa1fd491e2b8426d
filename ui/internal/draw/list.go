package draw

import (
	"fmt"
	"slices"

	"dlock/ui/internal/text"
)

// List is a scrolling selection over identities. It never remembers a row
// number across a change: the selection follows its identity, and when that
// disappears it moves to the nearest neighbour that is left.
type List[ID comparable] struct {
	IDs    []ID
	Cursor int // index of the selection; meaningless while IDs is empty
	Offset int // first visible row
	height int // visible rows
}

// Set replaces the rows. The slice is kept and must not change afterwards.
func (l *List[ID]) Set(ids []ID) {
	old := l.IDs
	at := l.Cursor
	l.IDs = ids
	defer l.clamp()
	if len(old) == 0 || l.SelectID(old[at]) {
		return
	}
	left := make(map[ID]int, len(ids))
	for i, id := range ids {
		left[id] = i
	}
	for i := at + 1; i < len(old); i++ {
		if j, ok := left[old[i]]; ok {
			l.Cursor = j
			return
		}
	}
	for i := at - 1; i >= 0; i-- {
		if j, ok := left[old[i]]; ok {
			l.Cursor = j
			return
		}
	}
}

// SetHeight says how many rows can be seen.
func (l *List[ID]) SetHeight(h int) {
	l.height = max(0, h)
	l.clamp()
}

// SelectID moves to a row by identity and reports whether it is there.
func (l *List[ID]) SelectID(id ID) bool {
	i := l.Cursor
	if i >= len(l.IDs) || l.IDs[i] != id { // most often nothing has moved
		i = slices.Index(l.IDs, id)
	}
	if i < 0 {
		return false
	}
	l.Cursor = i
	l.clamp()
	return true
}

// Selected is the identity of the selected row; ok is false without rows.
func (l *List[ID]) Selected() (id ID, ok bool) { return l.Current(l.IDs) }

// Move moves the selection by d rows, down for a positive number.
func (l *List[ID]) Move(d int) {
	l.Cursor += d
	l.clamp()
}

// clamp keeps the selection inside the rows and the window around it.
func (l *List[ID]) clamp() {
	n := len(l.IDs)
	l.Cursor = max(0, min(l.Cursor, n-1))
	if l.height <= 0 {
		l.Offset = l.Cursor
		return
	}
	l.Offset = min(l.Offset, l.Cursor)
	l.Offset = max(l.Offset, l.Cursor-l.height+1)
	l.Offset = max(0, min(l.Offset, n-l.height))
}

// Window is the half-open range of rows that are visible.
func (l *List[ID]) Window() (from, to int) {
	return l.Offset, min(len(l.IDs), l.Offset+l.height)
}

// Visible cuts what can be seen out of rows that run parallel to a list, and tells
// which of those rows is selected.
func (l *List[ID]) Visible[R any](rows []R) (shown []R, selected int) {
	from, to := l.Window()
	return rows[min(from, len(rows)):min(to, len(rows))], l.Cursor - from
}

// Current is the selected row among rows that run parallel to a list.
func (l *List[ID]) Current[R any](rows []R) (row R, ok bool) {
	if l.Cursor >= len(rows) {
		return row, false
	}
	return rows[l.Cursor], true
}

// Position is a remark, and which part of the rows can be seen if not all.
func (l *List[ID]) Position(remark text.Safe) text.Safe {
	return Position(remark, l.Offset, l.height, len(l.IDs))
}

// Place is the index of the selection, and how many rows can be seen.
func (l *List[ID]) Place() (cursor, height int) { return l.Cursor, l.height }

// Position is [List.Position] for rows that no List holds.
func Position(remark text.Safe, offset, height, all int) text.Safe {
	if all <= height {
		return remark
	}
	if remark != "" {
		remark += "   "
	}
	return remark + partText(offset, height, all)
}

// partText is "11-20 of 200".
func partText(off, height, all int) text.Safe {
	return text.Clean(fmt.Sprintf("%d-%d of %d", off+1, min(all, off+height), all))
}

// Navigate moves the selection.
func (l *List[ID]) Navigate(m Move) { l.Move(m.Rows(l.height, len(l.IDs))) }

// Length is how many rows there are.
func (l *List[ID]) Length() int { return len(l.IDs) }

// Move is a way to go through rows. The opposite of a move is its negative.
type Move int

// The moves.
const (
	Down, Up Move = iota + 1, -(iota + 1)
	HalfDown, HalfUp
	PageDown, PageUp
	Bottom, Top
)

// Rows is how far a move leads down, where height of all rows can be seen.
func (m Move) Rows(height, all int) int {
	if m < 0 {
		return -(-m).Rows(height, all)
	}
	return [...]int{Down: 1, HalfDown: max(1, height/2), PageDown: max(1, height-1), Bottom: all}[m]
}

// Scroller is a window over lines without a selection.
type Scroller struct{ Offset, Height, Total int }

// Set says how many lines there are, and how many can be seen.
func (s *Scroller) Set(total, height int) {
	s.Total = total
	s.Height = max(0, height)
	s.move(0)
}

func (s *Scroller) move(d int) { s.Offset = max(0, min(s.Offset+d, s.Total-s.Height)) }

// Navigate moves the window.
func (s *Scroller) Navigate(m Move) { s.move(m.Rows(s.Height, s.Total)) }

// Length is how many lines there are.
func (s *Scroller) Length() int { return s.Total }

// Below is how many lines are out of sight below.
func (s *Scroller) Below() int { return max(0, s.Total-s.Height-s.Offset) }

// Position is a remark, or which part of the lines can be seen if not all.
func (s *Scroller) Position(k *Kit, remark text.Safe) text.Safe {
	if s.Total <= s.Height {
		return remark
	}
	return partText(s.Offset, s.Height, s.Total) + ", " + k.Glyph.UpDown + " scroll"
}

// Show cuts the visible lines out of all.
func (s *Scroller) Show(lines []string) []string {
	return lines[min(s.Offset, len(lines)):min(len(lines), s.Offset+s.Height)]
}
