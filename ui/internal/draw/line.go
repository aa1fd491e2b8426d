package draw

import (
	"strings"
	"unicode/utf8"

	"dlock/ui/internal/text"
)

// Line builds one line of a screen, of an exact width. What does not fit is
// cut; what is missing is filled with blanks.
type Line struct {
	sb    strings.Builder
	Used  int
	Width int
	// Over, when set, replaces every style: the row under the cursor, a
	// stale table.
	Over *Style
	// last is the style that is open at the end of what there is. A run
	// of pieces of one style costs one pair of sequences, which is most of
	// what a row costs on a slow line.
	last Style
}

// NewLine begins a line of a width.
func NewLine(width int) *Line { return &Line{Width: max(0, width)} }

// Room is how many cells are left.
func (l *Line) Room() int { return l.Width - l.Used }

// Add appends s, cut at the end of the line.
func (l *Line) Add(st Style, s text.Safe) *Line {
	room := l.Width - l.Used
	if room <= 0 || s == "" {
		return l
	}
	w := text.Width(s)
	if w > room {
		s = cut(s, room)
		w = text.Width(s)
	}
	if l.Over != nil {
		st = *l.Over
	}
	l.turn(st)
	l.sb.WriteString(string(s))
	l.Used += w
	return l
}

// cut is the head of s in at most room cells. Text that is lost leaves a mark;
// blanks and rules do not.
func cut(s text.Safe, room int) text.Safe {
	head := prefix(s, room)
	if strings.Trim(string(s[len(head):]), " ─-━") == "" {
		return head
	}
	return prefix(s, room-1) + ellipsis
}

const ellipsis text.Safe = "…"

// prefix is the longest head of s of at most w cells that ends at a rune.
func prefix(s text.Safe, w int) text.Safe {
	end := 0
	for end < len(s) {
		_, n := utf8.DecodeRuneInString(string(s[end:]))
		if text.Width(s[:end+n]) > w {
			break
		}
		end += n
	}
	return s[:end]
}

// turn ends the open style, unless it is this one, and begins this one.
func (l *Line) turn(st Style) {
	if st == l.last {
		return
	}
	l.sb.WriteString(l.last.close)
	l.sb.WriteString(st.open)
	l.last = st
}

// Piece is what there is, with nothing left open and not filled.
func (l *Line) Piece() string {
	l.turn(Style{})
	return l.sb.String()
}

// Raw appends a piece that is styled already and has w cells. The caller
// answers for w.
func (l *Line) Raw(s string, w int) *Line {
	if l.Used+w <= l.Width {
		l.turn(Style{})
		l.sb.WriteString(s)
		l.Used += w
	}
	return l
}

// To fills with blanks up to column x.
func (l *Line) To(x int) *Line {
	return l.Add(Style{}, Blanks(min(x, l.Width)-l.Used))
}

// String is the line, filled to its width.
func (l *Line) String() string {
	l.To(l.Width)
	return l.Piece()
}

// Ends is a line with something at its left and something at its right end;
// the right part goes first when both do not fit.
func Ends(width int, left, right *Line) string {
	l := NewLine(width)
	lw := left.Used
	rw := right.Used
	if lw+rw+1 > width {
		// cut the left part, keep the right one if a little of both fits
		if rw+12 > width {
			return l.Raw(text.PadStyled(left.Piece(), width), width).String()
		}
		lw = width - rw - 1
		return l.Raw(text.PadStyled(left.Piece(), lw), lw).To(width-rw).Raw(right.Piece(), rw).String()
	}
	return l.Raw(left.Piece(), lw).To(width-rw).Raw(right.Piece(), rw).String()
}

// Hanging is a text in lines that all begin in column x, the first of them
// behind what lead has already.
func Hanging(lead *Line, x int, st Style, s text.Safe) []string {
	var out []string
	for _, part := range text.HardWrap(s, lead.Width-x) {
		out = append(out, lead.To(x).Add(st, part).String())
		lead = NewLine(lead.Width)
	}
	return out
}

// Fill returns exactly h lines, the given ones cut or filled with empty ones.
func Fill(lines []string, width, h int) []string {
	h = max(0, h)
	if len(lines) > h {
		return lines[:h]
	}
	if len(lines) < h {
		empty := NewLine(width).String()
		for len(lines) < h {
			lines = append(lines, empty)
		}
	}
	return lines
}

// Blanks is n blanks, none if n is negative.
func Blanks(n int) text.Safe { return text.Repeat(" ", n) }
