package text

import (
	"strings"
	"unicode"

	"github.com/charmbracelet/x/ansi"
)

// Wrap breaks prose into lines of at most w cells, between words. A word that
// is longer gets a line of its own; with less room than a line of text needs
// there is one line.
func Wrap(prose Safe, w int) []Safe {
	const readable = 20
	if w < readable {
		return []Safe{prose}
	}
	var lines []Safe
	for _, line := range wrapAtBlanks(ansi.Wordwrap, strings.Join(strings.Fields(string(prose)), " "), w) {
		// The library can leave a long word of wide characters behind a word of one cell.
		if first, rest, ok := strings.Cut(line, " "); ok && Width(Safe(line)) > w {
			lines = append(lines, Safe(first))
			line = rest
		}
		lines = append(lines, Safe(line))
	}
	return lines
}

// HardWrap breaks s into lines of at most w cells, at blanks where it can. A word
// longer than a line is cut where the line ends: nothing is left out.
func HardWrap(s Safe, w int) []Safe {
	if w < 1 {
		return nil
	}
	var lines []Safe
	for i, line := range wrapAtBlanks(ansi.Wrap, strings.Trim(string(s), " "), w) {
		// The library can cut between an ASCII letter and its accents.
		if rest := strings.TrimLeftFunc(line, unicode.IsMark); i > 0 {
			lines[i-1] += Safe(strings.TrimSuffix(line, rest))
			line = rest
		}
		lines = append(lines, Safe(line))
	}
	return lines
}

// wrapAtBlanks hides the hyphens from the library, which would break keys, tokens and options at them.
func wrapAtBlanks(wrap func(s string, limit int, breakpoints string) string, s string, w int) []string {
	const standIn = "\x00" // is in no Safe text, and the library counts one cell for it
	wrapped := wrap(strings.ReplaceAll(s, "-", standIn), w, "")
	return strings.Split(strings.ReplaceAll(wrapped, standIn, "-"), "\n")
}
