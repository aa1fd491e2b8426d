package poll

import (
	"slices"

	"dlock/inspect/evidence"
)

// Each attempt to acquire a held lock resets the key's idle time. Recognising such waiters takes the idle times of
// several polls in a row, and the rotation reads a key too seldom for that. So a suspect, a lock that may be blocking
// clients, is read in each poll for as long as its key is being accessed or the lock is stuck.

// A lock whose only sign of waiters is a recent access, which every new lock has, is added only while there are fewer
// than maxSuspects suspects. For a lock that is stuck or likely has waiters, the limit is maxProvenSuspects.
const (
	maxSuspects       = 400
	maxProvenSuspects = 800
)

// suspicion reports whether a lock may be blocking clients, and so is worth a read in each poll. proven says that the
// lock is stuck or likely has waiters; otherwise the only evidence is a recent access to its key.
func (t *watchScheduler) suspicion(k *knownKey) (suspect, proven bool) {
	if k.dropped || k.lock == nil || !k.lock.Suspect(t.overdue.now) {
		return false, false
	}
	if _, stuck := k.lock.StuckFinding(); stuck || k.lock.LikelyAwaited() {
		return true, true
	}
	return slices.ContainsFunc(k.samples, func(s evidence.Sample) bool { return s.Active() }), false
}

func (t *watchScheduler) addIfSuspect(k *knownKey) {
	if !t.rotation.on {
		return
	}
	suspect, proven := t.suspicion(k)
	n := len(t.suspects)
	hasRoom := n < maxSuspects || proven && n < maxProvenSuspects
	if suspect && hasRoom {
		if t.suspects == nil {
			t.suspects = make(map[*knownKey]struct{})
		}
		t.suspects[k] = struct{}{}
	}
}

// eachSuspect yields the keys in t.suspects whose locks may still be blocking clients, and removes the other keys from
// t.suspects.
func (t *watchScheduler) eachSuspect(yield func(*knownKey)) {
	for k := range t.suspects {
		if suspect, _ := t.suspicion(k); suspect {
			yield(k)
		} else {
			delete(t.suspects, k)
		}
	}
}
