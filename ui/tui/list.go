package tui

import (
	"slices"

	"dlock/ui/text"
)

// list is a scrolling selection over identities. It never remembers a row
// number across a change: the selection follows its identity, and when that
// disappears it moves to the nearest neighbour that is left.
type list[ID comparable] struct {
	ids    []ID
	cur    int // index of the selection; meaningless while ids is empty
	off    int // first visible row
	height int // visible rows
}

// set replaces the rows. The slice is kept and must not change afterwards.
func (l *list[ID]) set(ids []ID) {
	old, at := l.ids, l.cur
	l.ids = ids
	defer l.clamp()
	if len(old) == 0 || l.selectID(old[at]) {
		return
	}
	left := make(map[ID]int, len(ids))
	for i, id := range ids {
		left[id] = i
	}
	for i := at + 1; i < len(old); i++ {
		if j, ok := left[old[i]]; ok {
			l.cur = j
			return
		}
	}
	for i := at - 1; i >= 0; i-- {
		if j, ok := left[old[i]]; ok {
			l.cur = j
			return
		}
	}
}

func (l *list[ID]) setHeight(h int) {
	l.height = max(0, h)
	l.clamp()
}

// selectID moves to a row by identity and reports whether it is there.
func (l *list[ID]) selectID(id ID) bool {
	i := l.cur
	if i >= len(l.ids) || l.ids[i] != id { // most often nothing has moved
		i = slices.Index(l.ids, id)
	}
	if i < 0 {
		return false
	}
	l.cur = i
	l.clamp()
	return true
}

func (l *list[ID]) selected() (ID, bool) {
	if l.cur >= 0 && l.cur < len(l.ids) {
		return l.ids[l.cur], true
	}
	var none ID
	return none, false
}

func (l *list[ID]) move(d int) {
	l.cur += d
	l.clamp()
}

// clamp keeps the selection inside the rows and the window around it.
func (l *list[ID]) clamp() {
	n := len(l.ids)
	l.cur = max(0, min(l.cur, n-1))
	if l.height <= 0 {
		l.off = l.cur
		return
	}
	l.off = min(l.off, l.cur)
	l.off = max(l.off, l.cur-l.height+1)
	l.off = max(0, min(l.off, n-l.height))
}

// window is the half-open range of rows that are visible.
func (l *list[ID]) window() (from, to int) {
	return l.off, min(len(l.ids), l.off+l.height)
}

// position is a remark, and which part of the rows can be seen if not all.
func (l *list[ID]) position(remark text.Safe) text.Safe {
	if len(l.ids) <= l.height {
		return remark
	}
	return join("   ", remark, partText(l.off, l.height, len(l.ids)))
}

// partText is "11-20 of 200".
func partText(off, height, all int) text.Safe {
	return itoa(off+1) + "-" + itoa(min(all, off+height)) + " of " + itoa(all)
}

// navigate moves the selection.
func (l *list[ID]) navigate(m move) { l.move(m.rows(l.height, len(l.ids))) }

// length is how many rows there are.
func (l *list[ID]) length() int { return len(l.ids) }

// move is a way to go through rows. The opposite of a move is its negative.
type move int

// The moves.
const (
	moveDown, moveUp move = iota + 1, -(iota + 1)
	moveHalfDown, moveHalfUp
	movePageDown, movePageUp
	moveBottom, moveTop
)

// rows is how far a move leads down, where height of all rows can be seen.
func (m move) rows(height, all int) int {
	if m < 0 {
		return -(-m).rows(height, all)
	}
	return [...]int{moveDown: 1, moveHalfDown: max(1, height/2), movePageDown: max(1, height-1), moveBottom: all}[m]
}

// scroller is a window over lines without a selection.
type scroller struct{ off, height, total int }

func (s *scroller) set(total, height int) {
	s.total, s.height = total, max(0, height)
	s.move(0)
}

func (s *scroller) move(d int) { s.off = max(0, min(s.off+d, s.total-s.height)) }

// navigate moves the window.
func (s *scroller) navigate(m move) { s.move(m.rows(s.height, s.total)) }

// length is how many lines there are.
func (s *scroller) length() int { return s.total }

// below is how many lines are out of sight below.
func (s *scroller) below() int { return max(0, s.total-s.height-s.off) }

// position is a remark, or which part of the lines can be seen if not all.
func (s *scroller) position(sc *scene, remark text.Safe) text.Safe {
	if s.total <= s.height {
		return remark
	}
	return partText(s.off, s.height, s.total) + ", " + sc.g.upDown + " scroll"
}

// show cuts the visible lines out of all.
func (s *scroller) show(lines []string) []string {
	return lines[min(s.off, len(lines)):min(len(lines), s.off+s.height)]
}
