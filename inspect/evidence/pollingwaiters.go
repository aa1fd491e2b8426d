package evidence

import "time"

// This file detects waiters that poll. Their only trace is that each failed attempt resets the key's idle
// time. So do the holder's renewals and some reads by dlock, which must not count. Even where our own reads keep the
// idle time, those of an older build or of a user with fewer permissions reset it.
const (
	// pollingSamples and pollingSpan are how long the idle time must have stayed at one second or less. The
	// first read of a value comes before these samples.
	pollingSamples = 5
	pollingSpan    = 3900 * time.Millisecond
	// pollingProofs is how many accesses must have been seen that were neither our own read nor a renewal.
	pollingProofs = 3
	// proofAge is how long these accesses stay valid after the last one.
	proofAge = 10 * time.Second
	// renewalReadWindow is how long after our read of a renewed key an access is not counted:
	// other dlock processes read the key when they notice the same renewal.
	renewalReadWindow = 1800 * time.Millisecond
)

// polling is an unbroken series of samples of one value with a short idle time. It is immutable.
type polling struct {
	since, proven, renewed Moment
	samples, proofs        uint8
	accessed               bool // another client has accessed the key, and left its value and expiry unchanged
	likely                 bool
}

// Polled reports whether another client keeps accessing the key without changing its
// value or expiry, as a waiter that polls does. False does not mean that no client waits.
func (s *Sample) Polled() bool { return s.polling != nil && s.polling.likely }

// PolledFor is for how long a key that is [Sample.Polled] has been in constant use.
func (s *Sample) PolledFor() time.Duration {
	if !s.Polled() {
		return 0
	}
	return time.Duration(MomentOf(s.Sent()) - s.polling.since)
}

// Active reports whether the key was accessed just before this sample. The next sample then needs the idle
// time too, to decide whether the key is [Sample.Polled].
func (s *Sample) Active() bool {
	cameWithValue := s.Touched == s.Read && !s.Read.Begin().Before(s.Sent()) // later samples keep both
	idleIsCurrent := s.IdleAsked && (s.Touched == s.Asked || cameWithValue)
	return s.polling != nil || idleIsCurrent && s.Idle <= 1
}

// NeedsIdleTime reports whether an idle time that is read now could show waiters that poll. Right after our
// own read, which follows each renewal, it could not: that read or one by another dlock process explains it.
func (s *Sample) NeedsIdleTime(now time.Time) bool {
	isExplained := s.polling != nil && !s.polling.accessed && now.Sub(s.ReadAt()) <= renewalReadWindow
	return s.Active() && !isExplained
}

// hidesAccesses reports whether the idle time has been short for longer than one read explains, and no access
// was noticed meanwhile. Our own reads are then so frequent that the key cannot be said to have stayed idle.
func (s *Sample) hidesAccesses(before *Sample) bool {
	if s.polling == nil || s.Sent().Sub(before.ReadAt()) > IdleGrain+time.Second {
		return false
	}
	return time.Duration(MomentOf(s.Sent())-max(s.polling.since, MomentOf(before.TouchedAt()))) >= pollingSpan
}

// ExpectsRead reports whether an access to the key at this time is most likely a read:
// the key is in constant use by a client that has left it unchanged so far, or was just
// renewed, which other dlock processes notice.
func (s *Sample) ExpectsRead(access time.Time) bool {
	return s.polling != nil && (s.polling.accessed || s.polling.followsRenewal(access))
}

func (p *polling) followsRenewal(access time.Time) bool {
	return time.Duration(MomentOf(access)-p.renewed) <= renewalReadWindow
}

// nextPolling extends the series of before with s, which has the same value and still has the idle time as
// the server reported it.
func nextPolling(before, s *Sample) *polling {
	limit := uint32(1)
	if before.Polled() {
		limit = 2 // one late retry does not end the hint
	}
	if !s.IdleAsked || s.Touched == before.Touched || s.Idle > limit {
		return nil
	}

	now := MomentOf(s.Sent())
	p := polling{since: now}
	if before.polling != nil {
		p = *before.polling
	}
	p.samples = min(p.samples+1, pollingSamples)
	switch access := s.TouchedAt(); {
	case !SameGrant(*before, *s):
		p.renewed = now
	case TouchedBetween(*before, access) && !p.followsRenewal(access):
		p.proofs = min(p.proofs+1, pollingProofs)
		p.proven = now
		p.accessed = true
	}

	if time.Duration(now-p.proven) > proofAge {
		p.proofs = 0
	}
	p.likely = p.samples == pollingSamples && p.proofs == pollingProofs && time.Duration(now-p.since) >= pollingSpan
	return &p
}
