package redis

import (
	"slices"
	"strings"
)

const (
	allNames = "*"
	// lockNames also matches words such as block, which are filtered out later.
	lockNames = "*[Ll][Oo][Cc][Kk]*"
)

// areLockNames reports whether the pattern lockNames matches every name that the globs match.
func areLockNames(globs []string) bool {
	for _, glob := range globs {
		if !strings.Contains(strings.ToLower(firstLiteral(glob)), "lock") {
			return false
		}
	}
	return true
}

// coveringPattern returns one pattern that matches every name that the globs match, and few others. For job:* and
// lock:* it is [jl]o[bc][:k]*.
// A pass costs the server about the same whatever its pattern, so one pass for all globs is cheaper than one for each.
func coveringPattern(globs []string) string {
	switch len(globs) {
	case 0:
		return allNames
	case 1:
		return globs[0]
	}
	literals := make([]string, len(globs))
	length := len(globs[0])
	arePrefixes := true
	for n, glob := range globs {
		literals[n] = firstLiteral(glob)
		length = min(length, len(literals[n]))
		arePrefixes = arePrefixes && strings.HasPrefix(glob, literals[n])
	}
	if length == 0 {
		return allNames
	}

	var pattern strings.Builder
	if !arePrefixes {
		pattern.WriteByte('*')
	}
	for at := range length {
		pattern.WriteString(anyCharacterAt(literals, at))
	}
	pattern.WriteByte('*')
	return pattern.String()
}

// firstLiteral returns the first ASCII text that all matches of a glob contain. It may be empty.
func firstLiteral(glob string) string {
	literal := strings.TrimLeft(glob, "*?")
	end := strings.IndexFunc(literal, func(c rune) bool { return c > '~' || strings.ContainsRune(`*?[]\`, c) })
	if end < 0 {
		return literal
	}
	return literal[:end]
}

// anyCharacterAt returns a pattern for the characters that the literals have at one position.
func anyCharacterAt(literals []string, at int) string {
	var characters []byte
	for _, literal := range literals {
		characters = append(characters, literal[at])
	}
	slices.Sort(characters)
	distinct := string(slices.Compact(characters))
	switch {
	case len(distinct) == 1:
		return distinct
	case strings.ContainsAny(distinct, "^-"): // these characters are special in a [class]
		return "?"
	}
	return "[" + distinct + "]"
}
