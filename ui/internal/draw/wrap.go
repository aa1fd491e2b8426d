package draw

import (
	"strings"
	"unicode/utf8"

	"dlock/ui/internal/text"
)

// Wrap breaks s into lines of at most w cells, at blanks where it can. A word
// longer than a line is cut where the line ends: nothing is left out.
func Wrap(s text.Safe, w int) []text.Safe {
	if w < 1 {
		return nil
	}
	var lines []text.Safe
	var line text.Safe
	used := 0
	flush := func() {
		lines = append(lines, line)
		line = ""
		used = 0
	}
	for len(s) > 0 {
		word := s
		rest := text.Safe("")
		if i := strings.IndexByte(string(s), ' '); i >= 0 {
			word = s[:i]
			rest = s[i+1:]
		}
		s = rest
		ww := text.Width(word)
		gap := 0
		if used > 0 {
			gap = 1
		}
		if used+gap+ww <= w {
			line += Blanks(gap) + word
			used += gap + ww
			continue
		}
		if used > 0 {
			flush()
		}
		for ww > w {
			head := prefix(word, w)
			if head == "" { // a character wider than the line
				return lines
			}
			lines = append(lines, head)
			word = word[len(head):]
			ww = text.Width(word)
		}
		line = word
		used = ww
	}
	if used > 0 || len(lines) == 0 {
		flush()
	}
	return lines
}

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
