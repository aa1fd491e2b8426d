package who

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// renewals predicts a holder's next renewal from readings of the lock's expiry, so that a
// server too busy for continuous sampling is sampled at that time. Times are the server's.
type renewals struct {
	expiry time.Time
	read   time.Time
	// next is zero until a renewal was seen.
	next   time.Time
	period time.Duration
}

// renewalExpected reports whether a hold that was there when a [Session.Sample] began has to
// be renewed, or else ends, before that call must return.
func (f *followed) renewalExpected(began time.Time) bool {
	// A sampled renewal that identified no client, such as a bare EXPIRE, will not do so next time.
	if f.since.Sub(began) > holderWait/2 || f.replayed.Extended {
		return false
	}
	if r := f.renewals; r.period > 0 { // one was seen between two samples
		return r.next.Add(-f.server.offset).Sub(began) < MaxPatience
	}
	first := f.firstExpiry
	return first.IsKnown() && !first.Never && first.At.Sub(began) <= MaxPatience
}

// sleepersExpected reports whether waiters may be blocked in BLPOP. They send a command only when
// that times out, usually after one TTL.
func (f *followed) sleepersExpected(began time.Time) bool {
	return len(f.last.Blocked) > 0 && f.since.Sub(began) <= holderWait/2
}

// blockedOn returns the clients in BLPOP that may wait for a lock, and were not seen to wait for any.
func (s *server) blockedOn(l *inspect.Lock) []string {
	const library = "python-redis-lock"
	if l.State == inspect.Expired || l.Library != library && !slices.Contains(l.Candidates, library) {
		return nil
	}
	blocked := slices.Clone(s.blocked)
	for _, other := range s.replayed {
		for _, w := range other.Waiters {
			blocked = slices.DeleteFunc(blocked, func(addr string) bool { return addr == w.Addr })
		}
	}
	return blocked
}

// observe takes a reading. A renewal moves the expiry by the time since the previous one.
func (r *renewals) observe(expiry, now time.Time) {
	moved := expiry.Sub(r.expiry)
	wasRenewed := !r.expiry.IsZero() && moved > evidence.OtherClockSlack
	if wasRenewed && now.Sub(r.read) <= 3*pollInterval {
		r.period = moved
		r.next = r.read.Add(now.Sub(r.read) / 2).Add(moved)
	}
	r.expiry = expiry
	r.read = now
	if r.period > 0 && r.next.Before(now) {
		r.next = r.next.Add((now.Sub(r.next)/r.period + 1) * r.period)
	}
}

// due reports whether a sample of length d that starts now is centered on the next renewal.
func (r *renewals) due(now time.Time, d time.Duration) bool {
	return r.period > 0 && r.next.Sub(now) <= (d+pollInterval)/2
}
