package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// Most keys of a Watch are locks that have ended, and locks with a long TTL that no client touches. While the
// servers report writes, reading those in each poll finds nothing sooner, and its commands would use up the
// byte budget of a trace.

const (
	// Beyond minResting keys, those are read in one of restPolls polls. After a longer pause their events would be late.
	minResting, restPolls = 100, 3
	// restingTTL is the least remaining TTL of such a lock.
	restingTTL = time.Minute
)

// mayRest reports whether every server would report a change of a key that is not read.
func (t *turns) mayRest() bool {
	return len(t.known) > minResting && !slices.ContainsFunc(t.members, func(m *member) bool {
		return m.scanned.Tracked.IsZero() || m.needsAllKeys() || !m.answers()
	})
}

// withoutResting returns the keys to read in this poll. asks selects those whose companions are due.
func (t *turns) withoutResting(now time.Time, companionsDue func(*knownKey) bool) []*knownKey {
	t.picks++
	for _, k := range t.rotation.written {
		k.turn.picked = t.picks
	}
	return slices.DeleteFunc(t.allKeys(), func(k *knownKey) bool {
		due := (store.Scatter(k.key)+t.looks)%restPolls == 0 || k.turn.picked == t.picks || k.turn.seen == t.looks
		return !due && k.isQuiet(now, companionsDue)
	})
}

func (k *knownKey) isQuiet(now time.Time, companionsDue func(*knownKey) bool) bool {
	isAbsent := func(s evidence.Sample) bool { return s.Asked != nil && s.Presence == evidence.Absent }
	isUnused := func(s evidence.Sample) bool {
		return s.Asked != nil && s.Presence == evidence.Present && !s.Active()
	}
	all := func(is func(evidence.Sample) bool) bool {
		return len(k.samples) > 0 && !slices.ContainsFunc(k.samples, func(s evidence.Sample) bool { return !is(s) })
	}
	l := k.lock
	switch {
	case l == nil:
		return all(isAbsent)
	case l.State == judge.Expired: // the next hold of a key that is used again must have an exact start
		return all(isAbsent) && (l.Stats == nil || l.Stats.Holds <= 1)
	}
	left, _ := l.Expiry.Remaining(now)
	return l.State == judge.Held && (l.Expiry.Never || left >= restingTTL) && !companionsDue(k) && all(isUnused)
}
