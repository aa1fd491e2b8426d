package evidence

import "time"

// Moment is a point in time by this machine's clock in a third of the room of a
// time.Time, for what there is one of for each of very many locks. Zero is none. It
// has no monotonic reading: what lies between two of them includes the time for
// which the machine slept.
type Moment int64 // nanoseconds since 1970

// MomentOf packs a time.
func MomentOf(t time.Time) Moment {
	if t.IsZero() {
		return 0
	}
	return Moment(t.UnixNano())
}

// Time returns the moment as a time.Time, the zero one for none.
func (m Moment) Time() time.Time {
	if m == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(m))
}
