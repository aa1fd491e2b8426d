package output

import (
	"strconv"
	"strings"
	"unicode"
)

// Count writes "1 node", "3 nodes".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}

// ContainsWord reports whether word occurs in s, and not only inside a longer word.
func ContainsWord(s, word string) bool {
	inWord := func(c byte) bool {
		isJoiner := c == '-' || c == '_'
		isAlphanumeric := unicode.IsDigit(rune(c)) || unicode.IsLetter(rune(c))
		return c >= 0x80 || isJoiner || isAlphanumeric
	}
	for from := 0; word != ""; {
		at := strings.Index(s[from:], word)
		if at < 0 {
			break
		}
		start := from + at
		end := start + len(word)
		startsWord := start == 0 || !inWord(s[start-1])
		endsWord := end == len(s) || !inWord(s[end])
		if startsWord && endsWord {
			return true
		}
		from = start + 1
	}
	return false
}
