package words

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// Age is a duration for people, "?" when it is not known.
func Age(now, then time.Time) text.Safe {
	if then.IsZero() {
		return "?"
	}
	return text.Duration(max(0, now.Sub(then)))
}

// Coarse is an age in whole seconds: nothing that only flickers.
func Coarse(now, then time.Time) text.Safe {
	if then.IsZero() {
		return "?"
	}
	return text.Seconds(now.Sub(then))
}

// Ago is how long ago something was, for a sentence or a column.
func Ago(now, then time.Time) text.Safe {
	if !then.IsZero() && now.Sub(then) < time.Second {
		return "now"
	}
	return Coarse(now, then) + " ago"
}

// Lasting is for how long something has been so, marked if it may be longer.
func (v Voice) Lasting(now, from time.Time, minimum bool) text.Safe {
	s := Age(now, from)
	if v.Live {
		s = Coarse(now, from)
		minimum = minimum && now.Sub(from) >= time.Second // "≥<1s" would say nothing
	}
	if minimum && !from.IsZero() {
		return v.atLeast() + s
	}
	return s
}

// Clock is a time of day, with tenths of a second where there is room.
func Clock(t time.Time, fine bool) text.Safe {
	if t.IsZero() {
		return "-"
	}
	if fine {
		return text.Clean(t.Format("15:04:05.0"))
	}
	return text.Clean(t.Format("15:04:05"))
}

// TTL is the time until an expiry, for a cell.
func (v Voice) TTL(e inspect.Expiry, now time.Time) text.Safe {
	return lockdesc.TTLUntil(e, now).Precise(v.format())
}

// Interval formats a configured duration exactly. Whole seconds stay seconds: 90s, not 1m30s.
func Interval(d time.Duration) text.Safe {
	if d%time.Second == 0 {
		return Number(int(d/time.Second)) + "s"
	}
	return text.Exact(d)
}
