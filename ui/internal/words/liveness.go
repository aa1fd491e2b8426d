package words

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// ShowsSign reports whether the lock's renewals are worth a mark or a line. Data is not expected to be renewed, so a
// possible lock has one only while it is.
func ShowsSign(l *inspect.Lock, read time.Time) bool {
	sign := l.Sign(read)
	return sign.Alive() && !l.Has(inspect.Data) || sign.Silent() && l.IsCertain()
}

// signText judges as of the time of the last read, after which a renewal cannot have been seen.
func signText(l *inspect.Lock, read, now time.Time) text.Safe {
	lastRenewal := onlyIf(!l.LastRenewal.IsZero(), "; last renewal "+Coarse(now, l.LastRenewal)+" ago")
	switch l.Sign(read) {
	case inspect.SignRenewed:
		// Any client can reset a TTL. Only a trace shows whose command it was.
		holder, _ := l.Holder()
		c, _ := l.TracedHolder(holder.Token)
		if c.Certain && !c.Closed && l.LastRenewal.Sub(c.At) <= tracedRenewal {
			return "alive: renewed " + Coarse(now, l.LastRenewal) + " ago"
		}
		renewed := "renewed " + Coarse(now, l.LastRenewal) + " ago"
		if c.Closed {
			return renewed + ", but the holder's connection has closed"
		}
		return renewed + onlyIf(repeats(l), ", possibly by a new holder")
	case inspect.SignTaken:
		acquired := lockdesc.AgeOf(l, now).Ago()
		if restored(l) {
			return "unknown: lock restored by undo " + acquired
		}
		return "unknown: no renewal observed yet; acquired " + acquired
	case inspect.SignStopped:
		if repeats(l) {
			return "unknown: last renewed or reacquired " + Coarse(now, l.LastRenewal) + " ago"
		}
		return "stopped renewing: last renewal " + Coarse(now, l.LastRenewal) + " ago"
	case inspect.SignUnrenewed:
		return "no renewal seen: the holder is dead or never renews"
	case inspect.SignEndless:
		if l.Habits.Session {
			return "unknown: " + connected
		}
		return "unknown: no TTL, so no renewals to observe"
	case inspect.SignSeveral:
		return "unknown: the lock has several holders" + lastRenewal
	case inspect.SignNoHolder:
		if !l.OnRedis() {
			return "unknown: no holder is visible"
		}
		return "unknown: no token is on a quorum of nodes" + lastRenewal
	}
	return "unknown: no renewal observed" + onlyIf(l.RenewsLate(), "; it may renew just before expiry")
}

// tracedRenewal is how long after a trace a refresh may notice the same renewal.
const tracedRenewal = 2 * time.Second

// repeats reports whether the next holder writes the same value, so that a new TTL may be its own.
func repeats(l *inspect.Lock) bool {
	holder, _ := l.Holder()
	plan, err := inspect.PlanRelease(*l, holder.Token)
	return err == nil && plan.Weak
}

// restored reports whether the present hold began with an undo, which is no act of its holder.
func restored(l *inspect.Lock) bool {
	o, _ := l.Holder()
	return slices.ContainsFunc(l.History, func(e inspect.Event) bool {
		return Restores(&e) && e.Token == o.Token && Follows(l.HeldSince, &e)
	})
}

// namedByState reports whether the state, a flag or the word "blocking" is the lock's status.
func namedByState(l *inspect.Lock, s inspect.Status) bool {
	isBlocking := s.Name == inspect.StatusBlocking && l.Blocking()
	return string(l.State) == string(s.Name) || l.Has(inspect.Flag(s.Name)) || isBlocking
}

// StateAt is [State], and behind it whether the lock blocks, is silent or is hot. It ends with
// the lock's status if that is a problem which no other word names.
func StateAt(l *inspect.Lock, now time.Time) text.Safe {
	s := State(l)
	if l.Blocking() {
		s += "," + inspect.WordBlocking
	}
	if l.IsCertain() && l.Sign(now).Silent() {
		s += "," + inspect.WordSilent
	}
	if l.Hot() {
		s += ",hot"
	}
	if status := l.Status(); (status.Problem() || HasAlarmElsewhere(status)) && !namedByState(l, status) {
		s += "," + text.Clean(status.String())
	}
	if l.Muted {
		s += ",muted"
	}
	return s
}
