package text

import (
	"strings"
	"time"
)

// The forms of a duration on screens, beside Duration and Latency, which have all digits that fit a cell.
// A view chooses one of them, and writes none of its own.

// Seconds rounds down to whole seconds, for a time that counts up or down on a screen: <1s, 12s, 2m10s.
func Seconds(d time.Duration) Safe {
	switch {
	case d < time.Second:
		return "<1s"
	case d < time.Minute:
		return Count(int(d/time.Second)) + "s"
	}
	return Duration(d)
}

// Steady is [Seconds], but has whole minutes from one minute on, so that a table changes seldom.
func Steady(d time.Duration) Safe {
	if d >= time.Minute && d < time.Hour {
		return Count(int(d/time.Minute)) + "m"
	}
	return Seconds(d)
}

// LargestUnit rounds down to one unit, for a lower bound in a narrow cell: 12s, 59m, 3h, 2d.
func LargestUnit(d time.Duration) Safe {
	const day = 24 * time.Hour
	switch {
	case d >= day:
		return Count(int(d/day)) + "d"
	case d >= time.Hour:
		return Count(int(d/time.Hour)) + "h"
	}
	return Steady(d)
}

// Brief is [Steady] for a measured time in a sentence. It keeps the fractions of a short one: 3.1ms, 1.5s, 12s, 2m.
func Brief(d time.Duration) Safe {
	if d < 10*time.Second {
		return Latency(d)
	}
	return Steady(d.Round(time.Second))
}

// Exact is for a configured duration, which it writes as options take it: 500ms, 1m30s, 24h.
func Exact(d time.Duration) Safe {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return Clean(s)
}

// SteadyBound is Steady rounded up, for a time that a reader may wait out.
func SteadyBound(d time.Duration) Safe {
	if d >= time.Minute {
		return Steady(RoundUp(d, time.Minute))
	}
	return Steady(RoundUp(d, time.Second))
}

// Bound is [Duration] rounded up, for an upper bound.
func Bound(d time.Duration) Safe { return Duration(RoundUp(d, 0)) }

// RoundUp prepares an upper bound for Duration, which rounds down. It rounds d up to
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
