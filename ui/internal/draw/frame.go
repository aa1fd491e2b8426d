package draw

import "dlock/ui/internal/text"

// Pane draws a box with a title at the left of its upper border and a remark
// at the right. The content's lines must be w-4 cells wide; the result has
// exactly h lines of w cells.
func (k *Kit) Pane(w, h int, title, remark text.Safe, content []string) []string {
	if w < 4 || h < 2 {
		return Fill(nil, w, h)
	}
	out := make([]string, 0, h)
	out = append(out, k.border(w, title, remark, k.Glyph.tl, k.Glyph.tr))
	left := k.Frame.apply(k.Glyph.Vert) + " "
	right := " " + k.Frame.apply(k.Glyph.Vert)
	for _, c := range Fill(content, w-4, h-2) {
		out = append(out, left+c+right)
	}
	out = append(out, NewLine(w).Add(k.Frame, k.Glyph.bl+text.Repeat(k.Glyph.Dash, w-2)+k.Glyph.br).String())
	return out
}

// border is the upper border of a pane.
func (k *Kit) border(w int, title, remark, left, right text.Safe) string {
	l := NewLine(w)
	l.Add(k.Frame, left+k.Glyph.Dash)
	room := w - 5
	if remark != "" && text.Width(remark)+8 > room {
		remark = ""
	}
	rw := 0
	if remark != "" {
		rw = text.Width(remark) + 2
	}
	title = k.TruncateMiddle(title, room-rw-1)
	if title != "" {
		l.Add(k.title, " "+title+" ")
	}
	l.Add(k.Frame, text.Repeat(k.Glyph.Dash, w-2-rw-l.Used))
	if remark != "" {
		l.Add(k.Dim, " "+remark+" ")
	}
	return l.Add(k.Frame, k.Glyph.Dash+right).String()
}

// Rule is a horizontal line with a title and a remark, for screens too small
// for boxes.
func (k *Kit) Rule(w int, title, remark text.Safe) string {
	return k.border(w, title, remark, k.Glyph.Dash, k.Glyph.Dash)
}

// SideBySide joins two blocks of lines with a gap between; the right block
// starts after the width of the left one's first line.
func SideBySide(w int, left, right []string) []string {
	lw := 0
	if len(left) > 0 {
		lw = text.AnsiWidth(left[0])
	}
	rw := 0
	if len(right) > 0 {
		rw = text.AnsiWidth(right[0])
	}
	out := make([]string, max(len(left), len(right)))
	for i := range out {
		l := NewLine(w)
		if i < len(left) {
			l.Raw(left[i], lw)
		}
		l.To(w - rw)
		if i < len(right) {
			l.Raw(right[i], rw)
		}
		out[i] = l.String()
	}
	return out
}

// Indented moves lines of w-4 cells to where the text of rows begins.
func Indented(w int, lines []string) []string {
	out := make([]string, len(lines))
	for i, s := range lines {
		out[i] = NewLine(w).To(2).Raw(s, w-4).String()
	}
	return out
}
