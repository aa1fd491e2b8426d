package wording

import (
	"strings"
	"time"
	"unicode/utf8"

	"dlock/inspect"
	"dlock/ui/text"
)

// RoundUp prepares an upper bound for text.Duration, which rounds down. It rounds d up to
// the last digit that is written, and at least to a multiple of unit.
func RoundUp(d, unit time.Duration) time.Duration {
	const day = 24 * time.Hour
	digit := 365 * day
	switch {
	case d < time.Minute:
		digit = 100 * time.Millisecond
	case d < time.Hour:
		digit = time.Second
	case d < day:
		digit = time.Minute
	case d < 100*day:
		digit = time.Hour
	case d < 1000*day:
		digit = day
	}
	unit = max(unit, digit)
	return max(d, (d + unit - 1).Truncate(unit)) // the sum can overflow
}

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

// Steady is a length of time in seconds, and from one minute on in minutes.
func Steady(d time.Duration) text.Safe {
	switch {
	case d < time.Second:
		return "<1s"
	case d < time.Minute:
		return text.Count(int(d/time.Second)) + "s"
	case d < time.Hour:
		return text.Count(int(d/time.Minute)) + "m"
	}
	return text.Duration(d)
}

// Seconds is a length of time without fractions of a second.
func Seconds(d time.Duration) text.Safe {
	if d < time.Minute {
		return Steady(d)
	}
	return text.Duration(d)
}

// SteadyBound is Steady rounded up, for a time that a reader may wait out.
func SteadyBound(d time.Duration) text.Safe {
	if d >= time.Minute {
		return Steady(RoundUp(d, time.Minute))
	}
	return Steady(RoundUp(d, time.Second))
}

// Bound is [text.Duration] rounded up, for an upper bound.
func Bound(d time.Duration) text.Safe { return text.Duration(RoundUp(d, 0)) }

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
