// Package timeorder picks one of two times, which the built-in min and max cannot.
// Its Go API is for dlock itself, and may change in any release.
package timeorder

import "time"

// Later is the later of two times, and a if they are equal.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// Earlier is the earlier of two times, and a if they are equal.
func Earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// EarlierKnown is [Earlier], but ignores a zero time, which stands for an unknown one.
func EarlierKnown(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
