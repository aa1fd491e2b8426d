package node

import (
	"iter"
	"strings"
)

// These bound the bytes that are parsed of a reply to INFO, and of one value in it. Each is ten times the usual size.
const (
	maxInfoBytes = 1 << 18
	maxInfoValue = 512
)

// InfoFields yields the name and value of each field in a reply to INFO. The reply is untrusted, so a field that is
// malformed or too long is left out, as is the end of a reply that is too long.
func InfoFields(reply string) iter.Seq2[string, string] {
	if len(reply) > maxInfoBytes {
		// Cutting within a line would change a number.
		reply = reply[:strings.LastIndexByte(reply[:maxInfoBytes], '\n')+1]
	}
	return func(yield func(name, value string) bool) {
		for line := range strings.Lines(reply) {
			name, value, isField := strings.Cut(line, ":")
			value = strings.TrimSpace(value)
			if isField && len(value) <= maxInfoValue && !yield(name, value) {
				return
			}
		}
	}
}

// InfoField returns the value of one of the [InfoFields], or "" if the reply lacks it.
func InfoField(reply, name string) string {
	for field, value := range InfoFields(reply) {
		if field == name {
			return value
		}
	}
	return ""
}
