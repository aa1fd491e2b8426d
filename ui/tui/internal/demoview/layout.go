package demoview

import (
	"slices"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
)

type panel struct {
	title text.Safe
	// want is how many lines it would fill, and least the fewest with which it is useful,
	// without the title. roomy is a larger height that it takes whole or not at all.
	want, least, roomy int
	// rank is the priority for space; the lowest rank is served first.
	rank int
	draw func(h int) (lines []string, remark text.Safe)
}

// above puts two panels of fixed height into the frame of the first.
func (p panel) above(below panel) panel {
	both := p
	both.least = p.least + below.least
	both.want = both.least
	both.draw = func(int) ([]string, text.Safe) {
		lines, remark := p.draw(p.least)
		more, _ := below.draw(below.least)
		return slices.Concat(lines, more), remark
	}
	return both
}

// tab moves to the cell in column x, or further if the cell before would touch it.
func tab(ln *draw.Line, x int) *draw.Line { return ln.To(max(x, ln.Used+1)) }

// phrase is a text that is not broken between lines.
type phrase struct {
	st   draw.Style
	text text.Safe
}

// flow lists phrases with commas, in as many lines of w cells as they need.
func flow(w int, phrases []phrase) (out []string) {
	ln := draw.NewLine(w)
	for i, p := range phrases {
		if i < len(phrases)-1 {
			p.text += ","
		}
		if i > 0 && text.Width(p.text) >= ln.Room() {
			out = append(out, ln.String())
			ln = draw.NewLine(w)
		}
		tab(ln, 0).Add(p.st, p.text)
	}
	return append(out, ln.String())
}
