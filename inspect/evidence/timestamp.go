package evidence

import "time"

// Moment is a local timestamp in a third of the size of a time.Time, for fields that exist once per lock.
// Zero means unset. It has no monotonic reading, so differences include time during which the machine
// slept.
type Moment int64 // nanoseconds since 1970

// MomentOf converts t; the zero time becomes 0.
func MomentOf(t time.Time) Moment {
	if t.IsZero() {
		return 0
	}
	return Moment(t.UnixNano())
}

// Time is the inverse of [MomentOf].
func (m Moment) Time() time.Time {
	if m == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(m))
}
