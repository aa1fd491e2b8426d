package diagnosis

import (
	"time"

	"dlock/inspect"
)

// Suspicion says why a lock without a problem may still be the one that keeps work from running.
type Suspicion uint8

// The reasons for suspecting a lock. Quiet and the constants after it are common on a healthy system. A list of
// suspects is ordered by [compareSuspects], not simply by these values.
const (
	// Unusual means that something is wrong with the lock. For example, its hold is far older than others of its group,
	// its renewals have stopped, or it has expired while clients kept trying.
	Unusual Suspicion = iota
	// Wanted means that clients queue for the lock, or want it while it is not renewed or outlasts similar holds.
	Wanted
	// Quiet means that one hold keeps the lock without a renewal, and no client was seen to want it.
	Quiet
	// Renewing means that the holder renews the lock, with no sign that it should have finished.
	Renewing
	// Young replaces Wanted or Quiet if it is too early to tell. Either the hold is younger than youngFor and its
	// group's usual hold time is unknown, or the lock expires soon unless it is renewed. A lock with a queue of waiters
	// stays Wanted.
	Young
	NoSuspicion
)

// youngFor is the age up to which a hold is assumed to belong to a running job, unless holds in its group are known to
// be shorter.
const youngFor = time.Minute

// Kind says why the lock is a suspect: "unusual", "wanted", "quiet" or "renewing". It is "" for [NoSuspicion]. JSON
// output has it in the field "kind"; see docs/why.schema.json.
func (c Case) Kind() string {
	if c.isQuiet() {
		return "quiet"
	}
	return [...]string{
		Unusual:     "unusual",
		Wanted:      "wanted",
		Renewing:    "renewing",
		Young:       "wanted",
		NoSuspicion: "",
	}[c.Suspicion]
}

// isQuiet reports whether a lock is listed only because it stays held.
func (c Case) isQuiet() bool { return c.Suspicion == Quiet || c.Suspicion == Young && !c.Suspect() }

func (c Case) suspicionAt(now time.Time) Suspicion {
	hasHistoryOrQueue := c.Usual.Known || c.Demand.Queued
	stated, isStated := c.statedSuspicion()
	switch {
	case c.Class() == Problem:
		return NoSuspicion
	case c.mayOverlap():
		return Unusual
	case c.Standing == inspect.Lapsed && !c.Lock.Muted:
		return Unusual
	case isStated:
		return stated
	case c.isOnlyLongRunning() && !c.Lock.Muted:
		return Quiet
	case c.wouldStayIfAbandoned() && c.isOld(now):
		if c.seemsYoung(now) {
			return Young
		}
		return Quiet
	case !c.Suspect():
		return NoSuspicion
	case c.Conclusion == inspect.SeemsLeader:
		return Renewing
	case c.Usual.Exceeded, c.Holder.Renewal == inspect.RenewalStopped, c.LacksTTL, c.hadUnreleasedHold():
		return Unusual
	case c.OutlastsSimilar, c.SoleWinner != "":
		return Wanted
	case c.Holder.Renews() && !c.Demand.Queued && !c.Age.Under(inspect.LongWait, now):
		return Renewing
	case c.Age.Under(youngFor, now) && !hasHistoryOrQueue && !c.changesHands():
		return Young
	case c.expiresOrRenewsSoon() && !c.Demand.Queued && !c.changesHands():
		return Young
	}
	return Wanted
}

// seemsYoung reports whether the hold is younger than youngFor, according to c.Age or to a timestamp in the lock's
// value. The timestamp needs its own check, since c.Age discards it if the holder's clock is even slightly ahead.
func (c Case) seemsYoung(now time.Time) bool {
	holder, _ := c.Lock.Holder()
	isJustAhead := holder.Since.After(c.Lock.HeldSince) && holder.Since.Sub(c.Lock.HeldSince) < inspect.LongWait
	return c.Age.Under(youngFor, now) || isJustAhead && now.Sub(c.Age.Since()) < youngFor
}

// wouldStayIfAbandoned reports whether the lock would stay for long if its holder were dead, and nothing shows that the
// holder is alive.
func (c Case) wouldStayIfAbandoned() bool {
	hasWorkingSession := c.Lock.Habits.Session && !c.Holder.Idle
	if !c.Lock.IsCertain() && !c.Lock.Isolated() {
		return false
	}
	return c.keyMayStay() && !c.Holder.Alive() && !hasWorkingSession
}

// excessAt measures how overdue a hold is, for ordering suspects. It is the larger of two ratios: the hold's age to the
// longest usual hold, and the time since the last renewal to the renewal period. It is zero unless the hold is
// unusually long or its renewals have stopped.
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
