package node

import (
	"iter"
	"strings"
)

// maxInfoBytes is how much of a reply to INFO is parsed, and maxInfoValue is the longest value of a field that is
// accepted. Each is ten times the usual size.
const (
	maxInfoBytes = 1 << 18
	maxInfoValue = 512
)

// InfoFields yields the name and value of each field in a reply to INFO. The reply is untrusted, so a field that is
// malformed or too long is left out, as is the end of a reply that is too long.
func InfoFields(reply string) iter.Seq2[string, string] {
	if len(reply) > maxInfoBytes {
		// Cut at the end of a line. A cut within a line could turn a value such as 1234 into 12.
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
