package holds

import (
	"cmp"
	"slices"
	"time"
)

// Renewal says whether a holder renews its lock.
type Renewal uint8

// The states of renewal.
const (
	RenewalUnknown   Renewal = iota // none was seen, and none is overdue
	RenewalNotNeeded                // the lock has no TTL
	RenewalOnTime
	RenewalStopped // it was renewed or its library always renews, and the next renewal is overdue
	RenewalAbsent  // none was seen, although a watchdog would have sent one; the holder may never renew
)

// Liveness is what is known of a lock's holder. A live holder is not necessarily making progress.
type Liveness struct {
	Renewal Renewal
	// Period is the time between renewals, or zero if the holder is not known to renew. Quiet is the time
	// without one, and Due when the next one is missed, or zero without a TTL.
	Period, Quiet time.Duration
	Due           time.Time
	// Inferred says that Renewal and Quiet come from the remaining TTL and the TTL that other clients use, and
	// Assumed that the latter is only the library's default.
	Inferred, Assumed bool
	// Connected and Disconnected are about the connection that a trace has seen the holder use.
	Connected, Disconnected bool
	// RenewedByWaiters says that refused clients reset the TTL, so that renewals say nothing about the holder.
	RenewedByWaiters bool
	// Idle says that the lock's store reports the holder's session to do nothing, and Active that it
	// reports it to run statements.
	Idle, Active bool
	// WaitsFor is the lock for which the holder waits in turn, or "".
	WaitsFor string
}

// Renews reports whether the lock is renewed on time, and not by its waiters.
func (h Liveness) Renews() bool { return h.Renewal == RenewalOnTime && !h.RenewedByWaiters }

// Alive reports whether the holder appears to be running.
func (h Liveness) Alive() bool { return h.Renews() || h.Connected || h.Active || h.WaitsFor != "" }

// Missed reports whether a renewal is overdue.
func (h Liveness) Missed() bool { return h.Renewal == RenewalStopped || h.Renewal == RenewalAbsent }

// Client is what a trace or a store has seen of a holder's client.
type Client struct {
	Connected, Disconnected bool
	WaitsFor                string
	// At is when that was last checked. It is zero for a store, which reports it with each poll.
	At time.Time
}

// With adds what was seen of the holder's client. A renewal that was missed later outweighs evidence
// that it is alive: the trace may have ended before the holder was stopped.
func (h Liveness) With(c Client) Liveness {
	isOutdated := h.Renewal == RenewalStopped && !c.At.IsZero() && c.At.Before(h.Due)
	if !isOutdated {
		h.Connected = c.Connected
		h.WaitsFor = c.WaitsFor
	}
	h.Disconnected = c.Disconnected && !c.Connected
	return h
}

// Liveliest returns the strongest evidence that any of several holders is running.
func Liveliest(all []Liveness) Liveness {
	// A holder that may yet renew counts for more than one that has stopped.
	precedence := []Renewal{RenewalNotNeeded, RenewalStopped, RenewalAbsent, RenewalUnknown, RenewalOnTime}
	if len(all) == 0 {
		return Liveness{Renewal: precedence[0]}
	}
	h := slices.MaxFunc(all, func(a, b Liveness) int {
		return cmp.Compare(slices.Index(precedence, a.Renewal), slices.Index(precedence, b.Renewal))
	})
	h.Connected = slices.ContainsFunc(all, func(one Liveness) bool { return one.Connected })
	h.Disconnected = !slices.ContainsFunc(all, func(one Liveness) bool { return !one.Disconnected })
	return h
}

// Renewals is the evidence about the renewals of a hold. What is unknown is zero.
type Renewals struct {
	// Last is the latest one, and Period the mean time between those that were seen.
	Last   time.Time
	Period time.Duration
	// Quiet is how long the TTL was seen to count down or the key to be idle, and TTL the longest that was seen.
	Quiet, TTL time.Duration
	NoTTL      bool
	// Constant says that other holders may store the same value, so that a new TTL may be an acquisition.
	Constant bool
	// LibraryPeriod is how often the watchdog of the lock's library renews at the latest. DefaultTTL is set for
	// a library that always renews, and whose TTL applications seldom change.
	LibraryPeriod, DefaultTTL time.Duration
	// Own says that it is dlock's lock, and Late that its library renews just before the expiry.
	Own, Late bool
}

const (
	// UsualPeriod is the renewal period that is assumed if nothing else is known.
	UsualPeriod = 10 * time.Second
	// The first renewal is expected within two of these periods, however long the TTL. dlock's watchdog
	// renews long TTLs too.
	longestPeriod    = 150 * time.Second
	longestOwnPeriod = 15 * time.Minute
)

// MissedAfter is the time after which a renewal with this period is overdue. It allows for one that
// failed, and a second for the sampling error.
func MissedAfter(period time.Duration) time.Duration { return 2*period + time.Second }

// Liveness decides whether the holder renews. Pass the time of the last read: later, a renewal that was
// merely not seen yet would count as missed.
func (r Renewals) Liveness(now time.Time) Liveness {
	if r.NoTTL {
		return Liveness{Renewal: RenewalNotNeeded}
	}
	// Most watchdogs renew at a third of the TTL.
	third := r.TTL / 3
	renewed := !r.Last.IsZero()
	h := Liveness{Period: cmp.Or(r.Period, r.LibraryPeriod), Quiet: r.Quiet}
	knownToRenew := r.Own || renewed && !r.Constant
	if h.Period == 0 && knownToRenew {
		h.Period = third
	}

	var period time.Duration
	switch {
	case renewed:
		h.Quiet = now.Sub(r.Last)
		period = cmp.Or(r.Period, max(third, r.LibraryPeriod), UsualPeriod)
	case r.Own:
		period = min(third, longestOwnPeriod)
	default:
		period = cmp.Or(r.LibraryPeriod, min(third, longestPeriod))
	}
	if r.Late {
		period = max(period, r.TTL)
	}

	h.Due = now.Add(MissedAfter(period) - h.Quiet)
	switch missed := now.After(h.Due); {
	case renewed && missed:
		h.Renewal = RenewalStopped
	case renewed:
		h.Renewal = RenewalOnTime
	case missed && r.DefaultTTL > 0: // its library always renews
		h.Renewal = RenewalStopped
	case missed && r.TTL > 0:
		h.Renewal = RenewalAbsent
	}
	return h
}

// hasWatchdog reports whether the hold's library renews it for as long as its holder lives. Most can also
// acquire with a fixed TTL, so a renewal must have been seen.
func (r Renewals) hasWatchdog() bool {
	libraryCanRenew := r.Own || r.LibraryPeriod > 0
	return r.DefaultTTL > 0 || !r.Last.IsZero() && libraryCanRenew
}

// liveness adds what the remaining TTL shows to the renewals that were seen.
func (r *Running) liveness(g *Group, now time.Time) Liveness {
	e := r.Renewals
	setAt := r.ttlSetAt(g)
	seen := e.Liveness(now)
	switch {
	case setAt.IsZero() || !e.Last.IsZero():
		return r.withDefaultTTL(seen, now)
	case r.outlivedTTL(setAt, now):
		e.Last = setAt
		e.TTL = r.Expiry.Sub(setAt)
	case now.Sub(setAt) > e.Quiet:
		e.Quiet = now.Sub(setAt)
		e.TTL = r.Expiry.Sub(setAt)
	default:
		return seen
	}
	h := e.Liveness(now)
	h.Inferred = true
	return h
}

// outlivedTTL reports whether the hold is older than its TTL, and so has been renewed.
func (r *Running) outlivedTTL(ttlSetAt, now time.Time) bool {
	ttl := r.Expiry.Sub(ttlSetAt)
	hasThatTTL := r.TTL <= ttl || sameTTL(r.TTL, ttl)
	return hasThatTTL && !r.Start.IsZero() && now.Sub(r.Start) > ttl
}

// withDefaultTTL assumes the library's default TTL, unless the lock's is so short that the application
// has probably set it.
func (r *Running) withDefaultTTL(seen Liveness, now time.Time) Liveness {
	e := r.Renewals
	if e.DefaultTTL == 0 || seen.Renewal != RenewalUnknown || e.TTL <= e.LibraryPeriod {
		return seen
	}
	e.Quiet = max(e.Quiet, e.DefaultTTL-r.Expiry.Sub(now))
	h := e.Liveness(now)
	h.Inferred = true
	h.Assumed = true
	return h
}
