// Package typed parses words, globs, durations and sizes as users type them or paste them from
// chat tools and env files. It rejects ambiguous input.
// Its Go API is for dlock itself, and may change in any release.
package typed

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	quotes     = "\"'`“”„‘’‚«»"
	longDashes = "‐‑‒–—―−－"
)

func blank(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

// Unbroken is the [Word] without the blanks, line breaks and invisible marks inside it.
func Unbroken(s string) string { return strings.Join(strings.FieldsFunc(Word(s), blank), "") }

// Word returns s without the blanks, invisible marks and pair of quotes around it.
func Word(s string) string {
	s = strings.TrimFunc(s, blank)
	first, head := utf8.DecodeRuneInString(s)
	last, tail := utf8.DecodeLastRuneInString(s)
	if head+tail <= len(s) && strings.ContainsRune(quotes, first) && strings.ContainsRune(quotes, last) {
		if inside := s[head : len(s)-tail]; !strings.ContainsAny(inside, quotes) {
			return strings.TrimFunc(inside, blank)
		}
	}
	return s
}

// LongDash reports whether s begins with what chat tools and word processors make of - and --.
func LongDash(s string) bool {
	first, _ := utf8.DecodeRuneInString(s)
	return strings.ContainsRune(longDashes, first)
}

// Globs returns all that some globs may mean. A key may have commas, quotes and blanks, so each
// glob stays as it was typed, and its [Parts] follow.
func Globs(globs []string) (all []string) {
	seen := make(map[string]bool)
	for _, glob := range globs {
		for _, meant := range append([]string{glob}, Parts(glob)...) {
			if !seen[meant] {
				seen[meant] = true
				all = append(all, meant)
			}
		}
	}
	return all
}

// Parts returns the words between the commas of a glob, nil if that is just the glob. A comma
// behind a backslash, in brackets or in the braces of a hash tag parts nothing.
func Parts(glob string) (parts []string) {
	s := Word(glob)
	from := 0
	depth := 0
	for i := 0; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case '[', '{':
			depth++
		case ']', '}':
			depth = max(0, depth-1)
		case ',':
			if depth == 0 {
				parts = append(parts, Word(s[from:i]))
				from = i + 1
			}
		}
	}
	parts = append(parts, Word(s[from:]))

	parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" || part == glob })
	if len(parts) == 0 {
		return nil
	}
	return parts
}
