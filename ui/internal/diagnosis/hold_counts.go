package diagnosis

import (
	"cmp"
	"strings"
	"time"
	"unicode"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file words the verdict on a lock that changes hands. Many refused attempts need not be a fault: the lock of a
// healthy cron job refuses all hosts but one. The verdict therefore gives the counts of acquisitions and refusals, and
// does not judge them.

// tracedCounts is what a trace has counted on one key, and for how long.
type tracedCounts struct {
	acquisitions, refused int
	period                time.Duration
}

// countedVerdict says how often the lock changed hands and refused a client. In the sentence it follows the lock's key.
func (c explainedLock) countedVerdict() text.Safe {
	traced, isTraced := c.tracedCounts()
	handovers := c.handovers(traced) + c.overwrites()
	switch {
	case !c.Lock.OnRedis():
		return handovers + ". Refused attempts are unknown"
	case !isTraced:
		return handovers + ". Refused attempts are unknown, since its clients were not traced"
	case traced.refused == 0:
		return handovers + "; no refused attempt was seen" + c.butLittleTraced()
	}
	return handovers + "; " + words.Plural(traced.refused, "attempt was", "attempts were") + " refused" + c.butLittleTraced()
}

// overwrittenHolds counts the traced holds whose token another client overwrote before a release.
func (c Case) overwrittenHolds() (count int) {
	for _, h := range cmp.Or(c.Lock.Traced, new(inspect.Traced)).Holds {
		if h.Overwritten {
			count++
		}
	}
	return count
}

// onlySeemsHandedOver reports whether a lock is assessed as healthy, although the trace has seen a client overwrite
// another holder's token before that holder released it.
func (c Case) onlySeemsHandedOver() bool {
	return c.Conclusion == inspect.SeemsHealthy && c.overwrittenHolds() > 0 && !c.Lock.Muted
}

// overwriteNote is a sentence about overwritten holds for the headline, or "". Their locks raise no alarm, so no table
// lists them.
func (s *Survey) overwriteNote() text.Safe {
	if len(s.overwritten) == 0 {
		return ""
	}
	more := len(s.overwritten) - 1
	locks := s.plainWriter().Voice.Key(s.overwritten[0]) + onlyIf(more > 0, " and "+words.Plural(more, "other lock", "other locks"))
	return "Holds of " + locks + " were overwritten before a release, as by a SET without NX."
}

// overwrites is a clause that counts the overwritten holds, which would otherwise pass for handovers, or is "". The
// count is a lower bound, since the trace keeps only the latest holds.
func (c Case) overwrites() text.Safe {
	n := c.overwrittenHolds()
	return onlyIf(n > 0, ", but at least "+words.Plural(n, "hold was", "holds were")+" overwritten before a release")
}

// countsOfPossibleLock is the countedVerdict of a key that may be data. It is "" unless a trace has seen at least two
// acquisitions, since the command that creates a data key can look like one acquisition.
func (c explainedLock) countsOfPossibleLock() text.Safe {
	traced, _ := c.tracedCounts()
	return onlyIf(traced.acquisitions > 1, c.countedVerdict())
}

// tracedCounts returns the acquisitions and refusals that the trace has counted on the lock. It prefers Run.Samples,
// which covers the whole run, to Lock.TraceResult, which is dropped soon after a hold ends.
func (c explainedLock) tracedCounts() (counts tracedCounts, isTraced bool) {
	sample := c.Run.Samples[c.Lock.ID.Key]
	ofLock := c.Lock.TraceResult
	switch {
	case c.Run.isOutsideTrace(c.Lock):
		return counts, false
	case sample.TracedFor > 0:
		return tracedCounts{sample.Acquisitions, sample.FailedAttempts, sample.TracedFor}, true
	case ofLock != nil:
		return tracedCounts{ofLock.Acquisitions, ofLock.FailedAttempts, ofLock.For}, true
	}
	return tracedCounts{sample.Acquisitions, sample.FailedAttempts, c.Run.Traced}, c.Run.Traced > 0
}

// handovers says how often the lock changed hands. It prefers the trace's count, since polling misses short holds,
// unless polling has seen more.
func (c explainedLock) handovers(traced tracedCounts) text.Safe {
	isFree := c.Lock.State == inspect.Expired
	freeNow := onlyIf(isFree, "is free now, and ")
	polled := c.polledAcquisitions()
	var inRun text.Safe
	if !c.Run.Began.IsZero() && c.now.After(c.Run.Began) {
		inRun = " in " + text.Brief(c.now.Sub(c.Run.Began))
	}

	switch {
	case traced.acquisitions > 0 && traced.acquisitions >= polled:
		return freeNow + "changed hands " + times(traced.acquisitions) + " in " + text.Brief(max(time.Second, traced.period))
	case polled > 0:
		return freeNow + "changed hands at least " + times(polled) + inRun
	case c.Lock.Hot():
		return freeNow + "changes its value faster than dlock polls it"
	case c.valueChanged() && c.lacksCommands():
		return freeNow + "changed its value at least " + times(c.countEvents(inspect.HandedOver)) + inRun
	case isFree:
		return freeNow + "no new hold was seen" + inRun
	}
	return "is held, and no new hold was seen" + inRun
}

// polledAcquisitions counts the acquisitions that polling has seen. A change of the value counts as an acquisition only
// if the new value must be another holder's ([explainedLock.provesNewHolder]), and if there is too little trace to
// count acquisitions exactly.
func (c explainedLock) polledAcquisitions() (count int) {
	for _, e := range c.Lock.History {
		isNewHolder := e.Kind == inspect.HandedOver && !e.Hot() && c.lacksCommands() && c.provesNewHolder(e)
		if e.Kind == inspect.Taken || isNewHolder {
			count++
		}
	}
	if count == 0 || !c.Lock.Hot() || !c.lacksCommands() {
		return count
	}

	tokens := make(map[string]bool) // count tokens, since History omits holds that are shorter than a poll
	for _, h := range cmp.Or(c.Lock.Traced, new(inspect.Traced)).Holds {
		if !h.Constant {
			tokens[h.TokenHash] = true
		}
	}
	return max(count, len(tokens)-1)
}

// provesNewHolder reports whether a changed value belongs to another holder. On Redis, a change in digits alone is no
// proof: the same holder may have stored a new timestamp, or a refused client may have incremented a count.
func (c explainedLock) provesNewHolder(e inspect.Event) bool {
	return !c.Lock.OnRedis() || withoutDigits(e.Token) != withoutDigits(e.Why().FromToken)
}

func withoutDigits(value string) string {
	return strings.Join(strings.FieldsFunc(value, unicode.IsDigit), "")
}

func times(n int) text.Safe {
	if n == 1 {
		return "once"
	}
	return text.Count(n) + " times"
}

// A free lock may be assessed as healthy merely because other locks of its group change hands. The rest of this file is
// about a free lock that no client was seen to hold, such as a semaphore that has lost its last permit.

// lacksKnownHold reports whether no poll or trace has ever seen a holder. It checks the lock's history too, since a
// lock that has been free for a while no longer lists its last holder.
func (c explainedLock) lacksKnownHold() bool {
	l := c.Lock
	hasTracedHold := l.Traced != nil && len(l.Traced.Holds) > 0 || len(c.Run.Samples[l.ID.Key].Holds) > 0
	hasPolledHold := c.valueChanged() || c.wasFree() || c.hasEvent(inspect.Released)
	return !c.Run.wasHeld(l) && !c.wasAcquired() && !hasTracedHold && !hasPolledHold
}

// unacquiredVerdict is the verdict on a lock without a known hold. In the sentence it follows the lock's key.
const unacquiredVerdict text.Safe = "is free now, and no client was seen to acquire it"
