package draw

import (
	"strings"
	"unicode/utf8"

	"github.com/charmbracelet/x/ansi"
)

// Changes is what turns a row of a terminal, counted from 0, from one line into
// another: the phrases that differ, or the whole line where that is shorter or
// safer. before is "" where the row's content is not known.
func Changes(row int, before, after string) string {
	whole := ansi.CursorPosition(1, row+1) + after
	was := glyphsOf(before)
	is := glyphsOf(after)
	if len(is) == 0 || len(was) != len(is) {
		return whole
	}

	var out strings.Builder
	style := ""
	done := 0
	for x := 0; x < len(is); x++ {
		if was[x] == is[x] {
			continue
		}
		// Half a word would mean nothing to a screen reader, or in a terminal's log.
		from, to := x, x+1
		for from > done && inPhrase(is, from) && inPhrase(is, from-1) {
			from--
		}
		for to < len(is) && inPhrase(is, to-1) && inPhrase(is, to) {
			to++
		}

		switch {
		case done == 0:
			out.WriteString(ansi.CursorPosition(from+1, row+1))
		case cheapToRepeat(is[done:from]):
			from = done
		default:
			out.WriteString(ansi.CursorForward(from - done))
		}
		for _, g := range is[from:to] {
			if g.style != style {
				out.WriteString(ending(style) + g.style)
				style = g.style
			}
			out.WriteRune(g.r)
		}
		done = to
		x = to - 1
	}

	out.WriteString(ending(style))
	if out.Len() >= len(whole) {
		return whole
	}
	return out.String()
}

// cheapToRepeat reports whether writing cells again costs no more than moving past them.
func cheapToRepeat(cells []styledGlyph) bool {
	const move = len("\x1b[9C")
	size := 0
	for _, g := range cells {
		size += utf8.RuneLen(g.r)
	}
	return size <= move
}

const resetStyle = "\x1b[0m"

func ending(style string) string {
	if style == "" {
		return ""
	}
	return resetStyle
}

// styledGlyph is one cell of a terminal, with the sequences that give the cell its style.
type styledGlyph struct {
	r     rune
	style string
}

// inPhrase reports whether a cell is text, or a single blank between text.
func inPhrase(line []styledGlyph, x int) bool {
	isText := func(x int) bool { return x >= 0 && x < len(line) && line[x].r != ' ' && !isDrawing(line[x].r) }
	return isText(x) || line[x].r == ' ' && isText(x-1) && isText(x+1)
}

// isDrawing reports whether r is a line, a block, a shape or the mark of a renewed lock.
func isDrawing(r rune) bool { return 0x2500 <= r && r <= 0x25EF || r == '↻' }

// glyphsOf takes a line apart. It returns nil unless each character certainly takes one
// cell: terminals disagree on others, and a change would land in the wrong column.
func glyphsOf(line string) []styledGlyph {
	width := ansi.StringWidth(line)
	out := make([]styledGlyph, 0, width)
	style := ""
	for s := line; s != ""; {
		if params, ok := strings.CutPrefix(s, "\x1b["); ok {
			left, ok := strings.CutPrefix(strings.TrimLeft(params, "0123456789;"), "m")
			if !ok {
				return nil
			}
			if seq := s[:len(s)-len(left)]; seq == resetStyle || seq == ansi.ResetStyle {
				style = ""
			} else {
				style += seq
			}
			s = left
			continue
		}

		r, size := utf8.DecodeRuneInString(s)
		latin := ' ' <= r && r <= '~' || 0xB0 <= r && r <= 0x24F
		greekOrCyrillic := 0x391 <= r && r <= 0x481
		narrow := latin || greekOrCyrillic || isDrawing(r) || strings.ContainsRune("…✗∞≥≤←↑→↓", r)
		if !narrow {
			return nil
		}
		out = append(out, styledGlyph{r, style})
		s = s[size:]
	}
	if len(out) != width {
		return nil // a locale in which some of these are wide
	}
	return out
}
