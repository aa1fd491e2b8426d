package wording

import (
	"strings"
	"time"
	"unicode/utf8"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// actionDelay is how long after it was sent a force-release or an undo can show in a poll.
const actionDelay = 10 * time.Second

// Restores reports whether an event is an undo that restored its lock.
func Restores(e *inspect.Event) bool {
	return e.Kind == inspect.Operator && e.Why().Has(inspect.CauseRestored)
}

// Follows reports whether a change that was seen at a time can be the effect of an operator's action.
// A poll that began just before the action can see its effect.
func Follows(seen time.Time, action *inspect.Event) bool {
	d := seen.Sub(action.At)
	return d > -time.Second && d < actionDelay
}

// Capitals is the name of a state or a severity, or a label, in capitals.
func Capitals[S ~string](name S) text.Safe { return text.Clean(strings.ToUpper(string(name))) }

// Some names the first items of a list, and counts the others.
func Some[T any](items []T, most int, name func(T) text.Safe) text.Safe {
	var names []text.Safe
	for _, item := range items[:min(most, len(items))] {
		names = append(names, name(item))
	}
	if len(items) > most {
		return text.Join(names, ", ") + " and " + text.Count(len(items)-most) + " more"
	}
	return text.Join(names, ", ")
}

// Name cleans a name that came from a server.
func Name(s string) text.Safe {
	const maxBytes = 512
	return text.CleanName(s, maxBytes)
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
