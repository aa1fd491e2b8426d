package wording

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
)

// Age is the age of a hold as it is shown. Columns, sentences and sort orders
// all derive from it, so that they agree.
type Age inspect.Age

// AgeOf returns the age of a lock's present hold. It has no estimate where it has an upper bound.
func AgeOf(l *inspect.Lock, now time.Time) Age {
	a := l.Age(now)
	if !a.Earliest.IsZero() {
		a.Estimated = time.Time{}
	}
	return Age(a)
}

// Exact reports whether the acquisition time is known.
func (a Age) Exact() bool { return inspect.Age(a).Exact() }

// Shown is the time that a column shows, zero if none is known. An upper bound comes first: the
// lower bound grows with the time watched, so a choice by size would change while the lock does not.
func (a Age) Shown() (since time.Time, atMost bool) {
	if a.Earliest.IsZero() {
		return cmp.Or(a.Estimated, a.Latest), false
	}
	return a.Earliest, !a.Exact()
}

// Cell is the age for a table, with a mark before a bound or an estimate. A live table has [Steady] times.
func (a Age) Cell(now time.Time, ascii, live bool) text.Safe {
	var atLeast, atMost text.Safe = "≥", "≤"
	if ascii {
		atLeast = ">="
		atMost = "<="
	}
	write := text.Duration
	bound := Bound
	least := time.Duration(0)
	if live {
		write = Steady
		bound = SteadyBound
		least = time.Second
	}
	switch since, upper := a.Shown(); {
	case since.IsZero():
		return "?"
	case upper:
		return atMost + bound(max(least, now.Sub(since)))
	case !a.Estimated.IsZero():
		return "~" + write(now.Sub(since).Truncate(time.Second))
	case a.Exact():
		return write(max(0, now.Sub(since)))
	default:
		return atLeast + write(now.Sub(since))
	}
}

// endedUnseen reports whether a lock's last hold ended during an outage or a gap, so that
// GoneAt is only when dlock noticed.
func endedUnseen(l *inspect.Lock) bool {
	for _, e := range slices.Backward(l.History) {
		switch e.Kind {
		case inspect.Released, inspect.Ended:
			return e.Late()
		case inspect.Taken, inspect.HandedOver:
			return false
		}
	}
	return false
}

// GoneFor marks coarse, the time since GoneAt, with atLeast if it is only a lower bound.
func GoneFor[S ~string](l *inspect.Lock, now time.Time, coarse, atLeast S) S {
	switch {
	case !endedUnseen(l):
		return coarse
	case now.Sub(l.GoneAt) < time.Second:
		return atLeast + "0s" // coarse is "<1s"
	}
	return atLeast + coarse
}
