package text

import (
	"strings"
	"unicode/utf8"
)

// Capitals is the name of a state or a severity, or a label, in capitals.
func Capitals[S ~string](name S) Safe { return Clean(strings.ToUpper(string(name))) }

// Some names the first items of a list, and counts the others.
func Some[T any](items []T, most int, name func(T) Safe) Safe {
	var names []Safe
	for _, item := range items[:min(most, len(items))] {
		names = append(names, name(item))
	}
	if len(items) > most {
		return Join(names, ", ") + " and " + Count(len(items)-most) + " more"
	}
	return Join(names, ", ")
}

// Name cleans a name that came from a server.
func Name(s string) Safe {
	const maxBytes = 512
	return CleanName(s, maxBytes)
}

// FirstRunes returns the first n runes of s.
func FirstRunes(s string, n int) string {
	end := 0
	for i := 0; i < n && end < len(s); i++ {
		_, w := utf8.DecodeRuneInString(s[end:])
		end += w
	}
	return s[:end]
}
