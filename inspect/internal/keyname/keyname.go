// Package keyname tells the words of a key's name from its IDs, for the rules on the locks of cron jobs.
package keyname

import (
	"strings"
	"unicode/utf8"
)

// A name of more than MaxWords words or maxLength bytes is no job's.
const (
	MaxWords  = 8
	maxLength = 128
)

// Pattern is a name without one of its words. That of a single word is the zero value.
type Pattern struct{ before, after string }

// Patterns appends a pattern for each word of a name. Of a name with one ID it gives only the pattern without
// that ID, and none if the name has several or is too long.
func Patterns(name string, patterns []Pattern) (_ []Pattern, hasID bool) {
	if len(name) > maxLength {
		return nil, false
	}
	isDigit := func(c byte) bool { return c-'0' <= 9 }
	start := len(name) - len(strings.TrimPrefix(name, ":1:")) // Django's cache version is no ID
	for to := start; to < len(name); to++ {
		from := to
		digits := 0
		for ; to < len(name) && IsInWord(name[to]); to++ {
			if isDigit(name[to]) {
				digits++
			}
		}
		pattern := Pattern{name[:from], name[to:]}
		isID := digits > 1 || digits == to-from // s3 and v2 are words
		switch {
		case from == to:
		case isID && hasID, len(patterns) == MaxWords:
			return nil, hasID
		case isID:
			patterns = append(patterns[:0], pattern)
			hasID = true
		case !hasID:
			patterns = append(patterns, pattern)
		}
	}
	return patterns, hasID
}

// HasOnlyWords reports whether a name is short and has no ID, as a job's.
func HasOnlyWords(name string) bool {
	patterns, hasID := Patterns(name, nil)
	return len(patterns) > 0 && !hasID
}

// IsInWord reports whether a byte is part of a word or an ID, and no separator.
func IsInWord(c byte) bool { return c-'0' <= 9 || (c|0x20)-'a' <= 'z'-'a' || c >= utf8.RuneSelf }
