package dialect

import (
	"slices"
	"strings"
)

// GlobMatches reports whether a key matches a Redis glob: * for any bytes, ? for one, [a-z] and
// [^a-z] for a class, and a backslash to escape. Time is at most the product of the lengths.
func GlobMatches(glob, key string) bool {
	g := 0
	k := 0
	star := -1 // the offset of the last star in the glob
	from := 0  // the key's offset to backtrack to
	for k < len(key) {
		if g < len(glob) && glob[g] == '*' {
			star = g
			from = k
			g++
			continue
		}
		if next, ok := globByte(glob, g, key[k]); ok {
			g = next
			k++
			continue
		}
		if star < 0 {
			return false
		}
		from++
		g = star + 1
		k = from
	}
	return strings.TrimLeft(glob[g:], "*") == ""
}

// GlobCovers reports whether a glob is sure to match each key that another one matches.
func GlobCovers(glob, other string) bool {
	g := 0
	o := 0
	star := -1 // the offset of the last star in the glob
	from := 0  // the other's offset to backtrack to
	for o < len(other) {
		if g < len(glob) && glob[g] == '*' {
			star = g
			from = o
			g++
			continue
		}
		if coversByte(glob, g, other, o) {
			g = afterElement(glob, g)
			o = afterElement(other, o)
			continue
		}
		if star < 0 {
			return false
		}
		from = afterElement(other, from)
		g = star + 1
		o = from
	}
	return strings.TrimLeft(glob[g:], "*") == ""
}

// coversByte reports whether the other glob's element at o matches one byte, and the glob's at g each such byte.
func coversByte(glob string, g int, other string, o int) bool {
	if g >= len(glob) || other[o] == '*' {
		return false
	}
	for b := range 256 {
		_, isInOther := globByte(other, o, byte(b))
		if !isInOther {
			continue
		}
		_, isInGlob := globByte(glob, g, byte(b))
		if !isInGlob {
			return false
		}
	}
	return true
}

// afterElement returns the offset that follows a glob's byte, wildcard or class.
func afterElement(glob string, g int) int {
	next, _ := globByte(glob, g, 0)
	return next
}

// GlobName returns the name that a glob matches, if it is the only one.
func GlobName(glob string) (name string, only bool) {
	if !strings.ContainsAny(glob, `*?[\`) {
		return glob, true
	}
	var b strings.Builder
	for g := 0; g < len(glob); g++ {
		switch {
		case strings.IndexByte("*?[", glob[g]) >= 0:
			return "", false
		case glob[g] == '\\' && g+1 < len(glob):
			g++
		}
		b.WriteByte(glob[g])
	}
	return b.String(), true
}

// globByte matches one byte and returns the glob's next offset.
func globByte(glob string, g int, b byte) (next int, ok bool) {
	if g >= len(glob) {
		return 0, false
	}
	switch {
	case glob[g] == '?':
		return g + 1, true
	case glob[g] == '\\' && g+1 < len(glob):
		return g + 2, glob[g+1] == b
	case glob[g] != '[':
		return g + 1, glob[g] == b
	}

	g++
	not := g < len(glob) && glob[g] == '^'
	if not {
		g++
	}

	in := false
	for ; g < len(glob) && glob[g] != ']'; g++ {
		if glob[g] == '\\' && g+1 < len(glob) {
			g++
		}
		lo, hi := glob[g], glob[g]
		if g+2 < len(glob) && glob[g+1] == '-' {
			hi = glob[g+2]
			g += 2
		}
		in = in || min(lo, hi) <= b && b <= max(lo, hi)
	}
	return min(g+1, len(glob)), in != not
}

// MatchesAny reports whether one of the globs matches a key.
func MatchesAny(globs []string, key string) bool {
	return slices.ContainsFunc(globs, func(glob string) bool { return GlobMatches(glob, key) })
}

// PrefixGlob returns the glob of all keys that begin with a prefix.
func PrefixGlob(prefix string) string { return globbed(prefix) + "*" }

// GlobFault says why a glob is malformed, or is "". Redis accepts such a glob, which then matches other keys than
// were meant, or none.
func GlobFault(glob string) string {
	class := -1 // the offset of the [ that is open
	for g := 0; g < len(glob); g++ {
		switch {
		case glob[g] == '\\':
			g++
		case glob[g] == '[' && class < 0:
			class = g
		case glob[g] == ']' && class >= 0 && g == class+1:
			return "has an empty []"
		case glob[g] == ']':
			class = -1
		}
	}
	if class >= 0 {
		return "has a [ without a ]"
	}
	return ""
}
