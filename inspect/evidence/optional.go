package evidence

import "time"

// Maybe is an optional value. Its zero value means "unknown", and must not be shown as the zero of T.
type Maybe[T any] struct {
	Value T
	Known bool
}

func Known[T any](v T) Maybe[T] { return Maybe[T]{Value: v, Known: true} }

// Expiry is when a key expires unless it is renewed. The zero value means unknown; Never means no TTL. At
// is on the local clock and counts from when the query was sent, so it is early by at most one round trip.
type Expiry struct {
	At    time.Time
	Never bool
}

// IsKnown reports whether the expiry is a time or Never.
func (e Expiry) IsKnown() bool { return e.Never || !e.At.IsZero() }

// Remaining returns the TTL at now, which is never negative, and false if the expiry is unknown or Never.
func (e Expiry) Remaining(now time.Time) (time.Duration, bool) {
	if e.Never || e.At.IsZero() {
		return 0, false
	}
	return max(0, e.At.Sub(now)), true
}

// Before reports whether e is earlier than other. Never is the latest expiry, and an unknown one the earliest.
func (e Expiry) Before(other Expiry) bool {
	switch {
	case e.Never:
		return false
	case other.Never:
		return true
	default:
		return e.At.Before(other.At)
	}
}

// Later returns the later of two expiries.
func Later(a, b Expiry) Expiry {
	if a.Before(b) {
		return b
	}
	return a
}

// LastFirst compares expiries for sorting in descending order.
func LastFirst(a, b Expiry) int {
	switch {
	case b.Before(a):
		return -1
	case a.Before(b):
		return 1
	default:
		return 0
	}
}
