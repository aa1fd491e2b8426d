package holds

import (
	"slices"
	"time"

	"dlock/inspect/timeorder"
)

// overwrites has what must outlast the history of a key. Once a stuck lock is taken over, its waiters may have a dozen
// holds before the next poll.
type overwrites struct {
	// latest has the last few holds that were overwritten.
	latest []Hold
	// takenOver is when a waiter last replaced a token, after clients had kept trying.
	takenOver time.Time
}

func (k *keyLog) addOverwrite(h Hold) {
	const kept = 4
	if k.overwrites == nil {
		k.overwrites = new(overwrites)
	}
	o := k.overwrites
	o.latest = append(slices.Delete(o.latest, 0, max(0, len(o.latest)+1-kept)), h)
	if h.TakenOver && h.Refused.LastedUntil(h.End) {
		o.takenOver = h.End
	}
}

// withOverwrite corrects a polled hold that seems released, if a trace saw it overwritten.
func (k *keyLog) withOverwrite(polled Hold) Hold {
	if k.overwrites == nil || polled.Ending != Released {
		return polled
	}
	i := Match(k.overwrites.latest, polled)
	if i >= 0 {
		polled.End = timeorder.Later(polled.Start, k.overwrites.latest[i].End)
		polled.Ending = Unknown
		polled.EndInferred = false
		polled.MayBeEvicted = false
		polled.Overwritten = true
	}
	return polled
}

// LastTakeover is when a waiter last overwrote a hold of a key that had kept clients waiting, or zero.
func (l *Log) LastTakeover(key string) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.find(key)
	if k == nil || k.overwrites == nil {
		return time.Time{}
	}
	return k.overwrites.takenOver
}
