package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/trace"
)

// A run lists a lock that keeps clients waiting. If that hold expires, a longer run must not say less than a shorter one.

// hadBlockingHold reports whether a hold with a token has expired during the run, after it had kept clients retrying
// for long enough to be listed. A throttle does that too, but mostly stores a constant.
func (s *Survey) hadBlockingHold(c Case) bool {
	l := c.Lock
	sampled := s.Samples[l.ID.Key]
	isExpected := l.Muted || l.Habits.Lingers || c.Conclusion == inspect.SeemsMeantToExpire
	if isExpected || !l.Sure() || sampled.Group.ExpiresByDesign(true) {
		return false
	}
	return slices.ContainsFunc(sampled.Holds, func(h trace.Hold) bool {
		mayBeLong := !h.StartSeen || h.End.Sub(h.Start) >= inspect.LongWait
		return h.Ending == trace.Expired && !h.Constant && mayBeLong && h.Refused.LastedUntil(h.End)
	})
}

// asFormerBlocker makes a lock a suspect for that hold, and not for its present one.
func (c Case) asFormerBlocker() Case {
	c.Conclusion = inspect.SeemsSuspect
	c.Suspicion = Unusual
	c.ExpiredWanted = true
	c.blockedEarlier = true
	return c
}
