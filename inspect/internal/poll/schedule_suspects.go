package poll

import (
	"slices"

	"dlock/inspect/evidence"
)

// Clients that retry a lock show only in a series of its idle times, and the rotation reads too seldom for that. So a
// suspect, a lock that may block clients, is read in each poll while its key is being accessed or it is stuck.

// maxSuspects bounds the suspects whose only evidence is a recent access, which every new lock has. Those with likely
// waiters or an alarm may exceed it, up to maxProvenSuspects.
const (
	maxSuspects       = 400
	maxProvenSuspects = 800
)

// suspicion reports whether a key is worth a read in each poll, and whether there is more evidence than one access.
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

// eachSuspect yields the keys that are still suspects, and drops the others.
func (t *watchScheduler) eachSuspect(yield func(*knownKey)) {
	for k := range t.suspects {
		if suspect, _ := t.suspicion(k); suspect {
			yield(k)
		} else {
			delete(t.suspects, k)
		}
	}
}
