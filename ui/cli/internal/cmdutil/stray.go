package cmdutil

import (
	"regexp"
	"strings"
	"sync"

	"dlock/ui/internal/text"
)

// StrayCharacter describes what a missing key may have from a list or from pasted text, in words that continue
// "the name has". It is "" if there is no such character.
func StrayCharacter(key string) string {
	const ownArgument = ", but each key must be a separate argument"
	hidden := text.Hidden(key)
	switch {
	case hidden != "":
		return hidden
	case strings.Contains(key, "\u00a0"):
		return "a no-break space"
	case startsAgainAfter(key, ","):
		return "a comma" + ownArgument
	case startsAgainAfter(key, ";"):
		return "a semicolon" + ownArgument
	case startsAgainAfter(key, " "):
		return "a space" + ownArgument
	}
	return ""
}

// throughFirstWord matches the start of a key, such as "lock:".
var throughFirstWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\PL*\pL+[^\pL\pN]?`) })

// startsAgainAfter tells a list of keys from one key that contains the separator, such as lock:geo:52.52,13.40.
func startsAgainAfter(key, separator string) bool {
	first, others, _ := strings.Cut(key, separator)
	start := throughFirstWord().FindString(first)
	if start == "" {
		return false
	}
	for other := range strings.SplitSeq(others, separator) {
		if throughFirstWord().FindString(strings.TrimSpace(other)) == start {
			return true
		}
	}
	return false
}
