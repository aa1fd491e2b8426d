package holds

import (
	"cmp"
	"time"
)

// LongWait is the wait time that exceeds normal queueing for a busy lock.
const LongWait = 10 * time.Second

// Sight says which of a lock's waiters can be seen.
type Sight uint8

// The sights.
const (
	SightNone     Sight = iota // none: the lack of waiters means nothing
	SightIdleTime              // those that poll about every second, by the key's idle time
	SightAll                   // those in its queue, or all that a trace shows
)

// Demand is the evidence that clients want a lock and do not get it.
type Demand struct {
	// Waiters counts the known waiters, and LikelyWaiters the clients that a trace has not confirmed as such.
	Waiters, LikelyWaiters int
	// Queued says that the known waiters are in the queue of the lock's library or store.
	Queued bool
	// Recent says that the hold has an alarm, for which known waiters count although they may have just left.
	Recent bool
	// Since is when the longest wait began, or zero if that is not recorded.
	Since time.Time
	// Polled says that the key's idle time shows constant accesses. Plain reads look the same.
	Polled bool
	// Refused counts the attempts that failed during the present hold. AtOnce says that there are several,
	// all within a second. Recordings have no FirstRefused and LastRefused.
	Refused                   int
	AtOnce                    bool
	FirstRefused, LastRefused time.Time
	// Hosts counts the hosts of the waiters that a trace has named.
	Hosts int
	Sight Sight
}

// Certain reports whether a client is known to want the lock. One attempt is enough: a scheduler tries
// once and skips its run.
func (d Demand) Certain() bool { return d.Waiters > 0 || d.Refused > 0 || d.Recent }

// Any reports whether a client wants the lock, or probably does.
func (d Demand) Any() bool { return d.Certain() || d.Polled || d.LikelyWaiters > 0 }

// Retries reports whether clients come back for the lock, or probably do. Attempts at one instant may be
// the hosts of one cron job, or the retry of a request with its idempotency key.
func (d Demand) Retries() bool { return d.Polled || d.Refused > 1 && !d.AtOnce }

// LongWait reports whether a client is known to have waited for [LongWait].
func (d Demand) LongWait(now time.Time) bool {
	return d.Waiters > 0 && !d.Since.IsZero() && now.Sub(d.Since) >= LongWait
}

// Persistent reports whether clients keep waiting for the lock or trying to acquire it, or probably do.
func (d Demand) Persistent(now time.Time) bool { return d.Retries() || d.waits(now) }

// waits leaves out refused attempts, and a queue in which no client has waited long.
func (d Demand) waits(now time.Time) bool {
	untimedWaiters := d.Waiters > 0 && d.Since.IsZero()
	return d.Polled || d.Recent || d.LongWait(now) || untimedWaiters
}

// Compare orders the most wanted lock first.
func (d Demand) Compare(o Demand) int {
	likely := func(d Demand) int {
		if d.Polled {
			return max(1, d.LikelyWaiters)
		}
		return d.LikelyWaiters
	}
	return cmp.Or(
		cmp.Compare(max(o.Refused, o.Waiters), max(d.Refused, d.Waiters)),
		cmp.Compare(o.Waiters, d.Waiters),
		cmp.Compare(likely(o), likely(d)),
	)
}

// AtOnce reports whether there were several attempts, all within a second.
func (a Attempts) AtOnce() bool { return a.Count > 1 && a.Last.Sub(a.First) < time.Second }

// NormalWait is for how long one healthy hold of a group may keep a client waiting.
func (u Usual) NormalWait() time.Duration {
	if !u.Known {
		return LongWait
	}
	return max(LongWait, u.Longest*3/2)
}

// LostRace reports whether all attempts came as the hold began, as those of the other hosts of a cron job do.
func (d Demand) LostRace(a Age) bool {
	const raceTime = 2 * time.Second
	isTimed := !d.LastRefused.IsZero() && !a.Earliest.IsZero()
	noWaiters := d.Waiters == 0 && !d.Polled
	return isTimed && noWaiters && d.LastRefused.Sub(a.Earliest) < raceTime
}
