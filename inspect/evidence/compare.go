package evidence

import "time"

// SameGrant reports whether two samples have the same expiry, which means that the key was not written in
// between and its value need not be read again. It compares the ranges in which the true expiries lie. A
// wide tolerance would not do: on a busy lock, the next holder's expiry is only milliseconds from the last
// one's.
func SameGrant(before, after Sample) bool {
	if before.Presence != Present || after.Presence != Present || before.Never != after.Never {
		return false
	}
	if before.Never {
		return true
	}
	slack := ClockSlack + ClockDrift(max(0, after.Sent().Sub(before.Sent())))
	return !before.earliest().After(after.latest().Add(slack)) && !after.earliest().After(before.latest().Add(slack))
}

// Renewed reports whether the TTL was extended between two samples of one value.
func Renewed(before, after Sample) bool {
	bothPresent := before.Presence == Present && after.Presence == Present
	if !bothPresent || before.Never || after.Never {
		return false
	}
	return after.earliest().After(before.latest().Add(RenewalStep))
}

// TouchedBetween reports whether OBJECT IDLETIME shows that another client accessed the key since the
// sample before. lastTouch is the last access according to the new idle time, which the server counts in
// whole seconds.
func TouchedBetween(before Sample, lastTouch time.Time) bool {
	known := before.TouchedAt()
	read := before.OwnRead()
	if known.IsZero() && read.At.IsZero() {
		return false
	}
	return lastTouch.After(known.Add(IdleGrain)) && !read.Explains(lastTouch)
}

// IdleGrain is the maximum error of an idle time, which the server computes from a clock that counts
// seconds and is updated ten times a second. An access this soon after another is indistinguishable from it.
const IdleGrain = 1200 * time.Millisecond

// Fresher returns the sample whose value was read more recently, or the later sample if that does not decide.
func Fresher(a, b Sample) Sample {
	later := a.Sent().Before(b.Sent())
	if a.Presence == Present && b.Presence == Present && !a.ReadAt().Equal(b.ReadAt()) {
		later = a.ReadAt().Before(b.ReadAt())
	}
	if later {
		return b
	}
	return a
}

// SameValue reports whether two samples show the same content, ignoring the TTL.
func SameValue(a, b Sample) bool {
	if a.Presence != Present || b.Presence != Present {
		return a.Presence == b.Presence
	}
	return a.Reading.same(b.Reading) || a.Content() == Unread && b.Content() == Unread
}

// SameAnswer reports whether two replies of a node are equal, apart from the remaining TTL and the timestamps.
func SameAnswer(a, b Sample) bool {
	if a.Presence != b.Presence || a.Presence == Forbidden {
		return false
	}
	if a.Never != b.Never || a.Reading != b.Reading || a.keptIdleTime() != b.keptIdleTime() {
		return false
	}
	sameIdleTime := a.IdleAsked == b.IdleAsked && a.TouchedAt().Equal(b.TouchedAt())
	return sameIdleTime && a.Beside.equal(b.Beside) && a.Polled() == b.Polled()
}

// Succeeds returns s with the history of its value carried over from the previous sample.
func (s Sample) Succeeds(before Sample) Sample {
	if s.Presence != Present || before.Presence != Present || !SameValue(s, before) {
		if before.Presence != Forbidden {
			s.Missed = before.Asked
		}
		return s
	}

	s.Missed = before.Missed
	s.polling = nextPolling(&before, &s)
	s.Gap = before.Gap
	if !before.ReadAt().IsZero() && s.ReadAt().After(before.ReadAt()) {
		s.Gap = max(s.Gap, s.ReadAt().Sub(before.ReadAt()))
	}

	bothHaveIdleTime := s.IdleAsked && before.Touched != nil
	if bothHaveIdleTime && !TouchedBetween(before, s.TouchedAt()) && !s.hidesAccesses(&before) {
		// The last access was our own read, or the one that is already known.
		s.Idle = before.Idle
		s.Touched = before.Touched
	}
	return s
}
