package dialect

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file has what is kept on disk of an entry that a release removes.

// SavedCommand returns the line for redis-cli that writes an entry again, as its undo would. A stream's entry gets a
// new ID. expires is zero for no TTL. Nothing in the line is masked, so it must not be printed.
func (r *Raw) SavedCommand(e RawEntry, expires time.Time) string {
	undo, err := r.Undo(r.Token(e))
	if err != nil {
		return "XADD " + Quote(r.Key) + " * " + e.QuotedFields
	}
	end := "0"
	if !expires.IsZero() && !r.Persistent {
		end = strconv.FormatInt(expires.UnixMilli(), 10)
	}
	return undo.script.built().eval + " " + QuoteAll(slices.Concat([]string{"1", r.Key, end}, undo.args))
}

// QuoteAll is [Quote] for the arguments of a command.
func QuoteAll(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Quote(word)
	}
	return strings.Join(quoted, " ")
}

// LoggedName returns a name from [Raw.Shown] as a log may keep it. It also masks what would be masked in a value, which
// the screen shows only because a release looks the entry up by its name.
func LoggedName(shown string) string {
	_, isMasked := Masked(shown)
	if isMasked {
		return shown
	}
	return maskRandomParts(shown)
}
