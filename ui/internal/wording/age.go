package wording

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/text"
)

// Age is what the evidence shows of the start of a hold. Columns, sentences and sort orders
// all derive from it, so that they agree.
type Age struct {
	// Earliest gives the upper bound of the age and Latest the lower bound. Each is zero if it
	// is unknown. They are equal if the acquisition was seen.
	Earliest, Latest time.Time
	// Estimated is [inspect.Lock.EstimatedSince], where there is no upper bound.
	Estimated time.Time
}

// AgeOf returns the age of a lock's present hold.
func AgeOf(l *inspect.Lock, now time.Time) Age {
	if !l.HeldSince.IsZero() && !l.HeldIsMinimum {
		return Age{Earliest: l.HeldSince, Latest: l.HeldSince}
	}
	a := Age{Earliest: valueMade(l, now)}
	if now.Sub(l.HeldSince) >= time.Second { // a shorter lower bound says nothing
		a.Latest = l.HeldSince
	}
	if a.Earliest.IsZero() {
		a.Estimated = l.EstimatedSince
	}
	return a
}

// Exact reports whether the acquisition time is known.
func (a Age) Exact() bool { return !a.Latest.IsZero() && a.Latest.Equal(a.Earliest) }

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
		atLeast, atMost = ">=", "<="
	}
	write, bound, least := text.Duration, Bound, time.Duration(0)
	if live {
		write, bound, least = Steady, SteadyBound, time.Second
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

// valueMade is when the holder's value was made, if that bounds the age of the hold. Otherwise it is zero.
func valueMade(l *inspect.Lock, now time.Time) time.Time {
	o, _ := l.Holder()
	if o.Since.IsZero() || l.State != inspect.Held && l.HeldSince.IsZero() {
		return time.Time{}
	}
	switch _, made := dialect.ValueMade(l.Library, o.Token); {
	case !made:
	case o.Since.After(now), !l.HeldSince.IsZero() && l.HeldSince.Before(o.Since):
		// The client's clock is ahead.
	case l.Has(inspect.Stuck):
		// The flag rests on the lower bound.
	case !l.Expiry.Never && now.Sub(o.Since) > dialect.LeaseMost:
		// Under a TTL so old a value is more often the ID of a record than a token.
	default:
		return o.Since
	}
	return time.Time{}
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
