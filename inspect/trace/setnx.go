package trace

import (
	"iter"
	"slices"
	"strings"
)

// SetNXValues yields the key and the value of each SET NX and SETNX in one database of a sample, also of those
// in scripts. Their results are unknown. [Values] yields those of all commands.
func SetNXValues(sample string, db int) iter.Seq2[string, string] {
	isNX := func(option string) bool { return strings.EqualFold(option, "nx") }
	return func(yield func(key, value string) bool) {
		for text := range strings.Lines(sample) {
			l, ok := parseLine(strings.TrimRight(text, "\r\n"))
			isSet := l.name == "set" || l.name == "setnx"
			if !ok || !isSet || l.db != db {
				continue
			}
			args, whole := l.args()
			if !whole || len(args) < 2 {
				continue
			}
			isConditional := l.name == "setnx" || slices.ContainsFunc(args[2:], isNX)
			if isConditional && !yield(args[0], args[1]) {
				return
			}
		}
	}
}
