package lockdesc

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Age is the age of a hold as it is shown. Columns, sentences and sort orders
// all derive from it, so that they agree.
type Age struct {
	inspect.Age
	now        time.Time
	splitSince time.Time
	ended      bool
}

// AgeOf returns the age of a lock's present hold.
func AgeOf(l *inspect.Lock, now time.Time) Age {
	return shownAge(Age{Age: l.Age(now), now: now, splitSince: SplitSince(l), ended: l.State == inspect.Expired})
}

// shownAge leaves out what would mislead. An estimate never exceeds the upper bound.
func shownAge(a Age) Age {
	const clockError = 5 * time.Second // the bound is by the client's clock
	// Each retry or renewal resets an idle time, so a short one would make an old lock look new.
	isShortIdleTime := a.IsFromIdleTime && a.now.Sub(a.Estimated) < time.Minute
	isRefuted := !a.Earliest.IsZero() && a.Estimated.Before(a.Earliest.Add(-clockError))
	switch {
	case isShortIdleTime, isRefuted:
		a.Estimated = time.Time{}
		a.IsFromIdleTime = false
	case a.Estimated.Before(a.Earliest):
		a.Estimated = a.Earliest
	}
	return a
}

// SplitSince is when a lock that is split was seen to become so, else zero.
func SplitSince(l *inspect.Lock) time.Time {
	for i := len(l.History) - 1; i >= 0 && l.State == inspect.Split; i-- {
		if e := &l.History[i]; e.Kind == inspect.WentSplit {
			return e.At
		}
	}
	return time.Time{}
}

// IsKnown reports whether there is at least a bound or an estimate.
func (a Age) IsKnown() bool { return a.Age != inspect.Age{} }

// Shown is the time that a column shows, zero if none is known. An upper bound comes first: the
// lower bound grows with the time watched, so a choice by size would change while the lock does not.
func (a Age) Shown() (since time.Time, atMost bool) {
	if a.Earliest.IsZero() {
		return cmp.Or(a.Estimated, a.Latest), false
	}
	return a.Earliest, !a.Exact()
}

// Cell is the age for a table. Of a split lock that no owner is known to have held, it is how long that has been split.
func (a Age) Cell(f Format) text.Safe {
	if a.ended {
		return "-"
	}
	if !a.IsKnown() {
		a.Earliest = a.splitSince
		a.Latest = a.splitSince
	}
	return a.HeldFor(f)
}

// HeldFor is the age of the hold alone, with a mark before a bound or an estimate.
func (a Age) HeldFor(f Format) text.Safe {
	write := text.Duration
	bound := text.Bound
	least := time.Duration(0)
	if f.Live {
		write = text.Steady
		bound = text.SteadyBound
		least = time.Second
	}
	since, isUpperBound := a.Shown()
	age := a.now.Sub(since)
	switch {
	case since.IsZero():
		return "?"
	case isUpperBound:
		return f.atMost() + bound(max(least, age))
	case a.IsFromIdleTime && f.Live: // the column has no room for both marks and two units
		return f.atLeast() + text.LargestUnit(age) + "?"
	case a.IsFromIdleTime:
		return f.atLeast() + write(age) + "?"
	case !a.Estimated.IsZero():
		return "~" + write(age.Truncate(time.Second))
	case a.Exact():
		return write(max(0, age))
	}
	return f.atLeast() + write(age)
}

// Text follows the word "held".
func (a Age) Text() text.Safe {
	since, isUpperBound := a.Shown()
	switch {
	case !a.Estimated.IsZero():
		start := onlyIf(a.IsEstimate(), ", since "+a.clock(a.Estimated))
		return "for " + a.unproven() + start + " (from " + a.basis() + ")"
	case isUpperBound:
		most := a.atMost(since)
		if a.Latest.IsZero() {
			return "for at most " + most
		}
		return "for " + a.elapsed(a.Latest) + " to " + most
	case since.IsZero():
		return "for an unknown time"
	case a.Exact():
		return "for " + a.elapsed(since) + ", since " + a.clock(since)
	}
	return "for at least " + a.elapsed(since)
}

// Phrase is [Age.Text] for a place where the word "held" does not precede it. It may stand in parentheses.
func (a Age) Phrase() text.Safe {
	switch {
	case !a.IsKnown():
		return "age unknown"
	case !a.Estimated.IsZero():
		return "held for " + a.unproven() + ", by " + a.basis()
	}
	return "held " + a.Text()
}

// Ago follows the word "acquired".
func (a Age) Ago() text.Safe {
	since, isUpperBound := a.Shown()
	switch {
	case since.IsZero():
		return "at an unknown time"
	case !a.Estimated.IsZero():
		return a.unproven() + " ago"
	case isUpperBound:
		return "at most " + a.atMost(since) + " ago"
	}
	return onlyIf(!a.Exact(), "at least ") + a.elapsed(since) + " ago"
}

// BeforeRelease is [Age.Phrase] for a confirmation. proven is what a release may rely on, which can be less than
// other screens show: a TTL gives only an estimate, and a new hold can inherit an idle time.
func (a Age) BeforeRelease(proven Age) text.Safe {
	isEstimate := !a.Estimated.IsZero()
	seemsLonger := a.exceeds(proven)
	switch {
	case proven.IsKnown() && isEstimate:
		return proven.Phrase() + " (" + a.unproven() + " by " + a.basis() + ")"
	case !proven.Latest.IsZero() && seemsLonger:
		return "probably " + a.Phrase() + " (" + a.elapsed(proven.Latest) + " proven)"
	case proven.IsKnown() && !seemsLonger:
		return proven.Phrase()
	case isEstimate:
		return a.Phrase() + "; not proven"
	case a.IsKnown():
		return "probably " + a.Phrase()
	}
	return "age not proven"
}

// exceeds reports whether the age is known to be longer than one that is proven.
func (a Age) exceeds(proven Age) bool {
	const rounding = 2 * time.Second
	return !a.Latest.IsZero() && cmp.Or(proven.Latest, a.now).Sub(a.Latest) > rounding
}

// ProvenOrEstimated is [Age.BeforeRelease] with one age: that of the other screens, which is marked unless it is proven.
func (a Age) ProvenOrEstimated(proven Age) text.Safe {
	switch {
	case !a.Estimated.IsZero():
		return "held for " + a.unproven() + " (" + onlyIf(a.IsEstimate(), "estimated ") + "from " + a.basis() + ")"
	case proven.IsKnown() && !a.exceeds(proven):
		return proven.Phrase()
	case a.IsKnown():
		return "probably " + a.Phrase()
	}
	return "age not proven" // the table may have one, which could be an earlier holder's
}

// unproven is the age by a TTL, or by an idle time that the hold may have inherited.
func (a Age) unproven() text.Safe {
	if a.IsFromIdleTime {
		return "probably at least " + a.elapsed(a.Estimated)
	}
	return "about " + a.elapsed(a.Estimated)
}

// basis names what that age rests on.
func (a Age) basis() text.Safe {
	if a.IsFromIdleTime {
		return "its idle time"
	}
	return "its TTL"
}

func (a Age) elapsed(since time.Time) text.Safe { return text.Seconds(a.now.Sub(since)) }

func (a Age) atMost(since time.Time) text.Safe {
	return text.Seconds(text.RoundUp(max(time.Second, a.now.Sub(since)), time.Second))
}

func (a Age) clock(at time.Time) text.Safe { return text.TimeOfDay(at, a.now, time.TimeOnly) }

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
