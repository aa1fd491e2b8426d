// Package timetext writes the durations in findings and events. Recordings store these texts, and package judge
// reads some of them back with [time.ParseDuration]. They therefore do not follow the screens, whose forms are in
// ui/internal/text.
package timetext

import (
	"strings"
	"time"
)

// Rounded has a precision that suits the duration's size: 250ms, 1.5s, 8m09s.
func Rounded(d time.Duration) string {
	text := d.Round(lastDigit(d)).String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	// 8m09s, as on the screens.
	last := len(text) - 2
	hasOneLastDigit := last > 0 && text[last-1] > '9'
	if d >= time.Minute && hasOneLastDigit {
		text = text[:last] + "0" + text[last:]
	}
	return text
}

// Bound is [Rounded] for an upper bound, so it rounds up.
func Bound(d time.Duration) string {
	unit := lastDigit(d)
	return Rounded(max(d, (d + unit - 1).Truncate(unit))) // the sum can overflow
}

func lastDigit(d time.Duration) time.Duration {
	switch {
	case d < time.Second:
		return time.Millisecond
	case d < 10*time.Second:
		return 100 * time.Millisecond
	}
	return time.Second
}

// Precise is for a measured difference, such as the time between two commands or two clocks: <1ms, 250ms, 12.34s.
func Precise(d time.Duration) string {
	switch {
	case d < time.Millisecond:
		return "<1ms"
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	}
	return d.Round(10 * time.Millisecond).String()
}
