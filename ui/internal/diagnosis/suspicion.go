package diagnosis

import (
	"cmp"
	"time"

	"dlock/inspect"
)

// Suspicion says why a lock without a problem may still be the one that keeps work from running.
type Suspicion uint8

// The suspicions, the most unusual first. The number of refused attempts would put a healthy leader with its standbys on top.
const (
	Unusual  Suspicion = iota // its hold is far older than those of its group, or its renewals have stopped
	Wanted                    // clients want it and it is not renewed, or they queue for it
	Quiet                     // one hold keeps it without a renewal, and no client was seen to want it
	Renewing                  // its holder renews it, with no sign that it should have finished
	NoSuspicion
)

// String is the value of "kind" in docs/why.schema.json.
func (s Suspicion) String() string {
	return [...]string{"unusual", "wanted", "quiet", "renewing", ""}[s]
}

func (c Case) suspicionAt(now time.Time) Suspicion {
	switch {
	case c.Class() == Problem:
		return NoSuspicion
	case c.mayBeForgotten() && c.isOld(now):
		return Quiet
	case !c.Suspect():
		return NoSuspicion
	case c.Conclusion == inspect.SeemsLeader:
		return Renewing
	case c.Usual.Exceeded || c.Holder.Renewal == inspect.RenewalStopped:
		return Unusual
	case c.Holder.Renews() && !c.Demand.Queued && !c.Age.Under(inspect.LongWait, now):
		return Renewing
	}
	return Wanted
}

// mayBeForgotten reports whether the lock would stay for long if its holder were dead, and nothing shows that it is not.
func (c Case) mayBeForgotten() bool {
	return c.mayStay() && !c.Holder.Alive() && !c.Lock.Habits.Session
}

// excessAt is how many times the longest usual hold, or the time between renewals, has passed.
func (c Case) excessAt(now time.Time) (times float64) {
	const shortest = time.Second // polling cannot time shorter holds
	if c.Usual.Exceeded {
		times = now.Sub(c.Age.Since()).Seconds() / max(shortest, c.Usual.Longest).Seconds()
	}
	if c.Holder.Renewal == inspect.RenewalStopped {
		times = max(times, c.Holder.Quiet.Seconds()/max(shortest, c.Holder.Period).Seconds())
	}
	return times
}

// compareSuspects leaves the ties to the demand.
func compareSuspects(a, b Case) int {
	switch {
	case a.Suspicion != b.Suspicion:
		return cmp.Compare(a.Suspicion, b.Suspicion)
	case a.Suspicion == Unusual:
		return cmp.Compare(b.excess, a.excess)
	case a.Suspicion == Quiet: // a group of many such keys is more likely meant to be that way
		return cmp.Compare(a.alike, b.alike)
	case a.Suspicion == Renewing: // a leader's group does not release
		return cmp.Compare(min(1, b.Usual.Released), min(1, a.Usual.Released))
	}
	return 0
}
