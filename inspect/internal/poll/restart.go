package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
)

const (
	maxEarlierLocks = 256
	// steadyHold is the age of a lock that is unlikely to be released just around a restart.
	steadyHold = time.Minute
)

// restart determines whether a restarted server has kept its locks, whatever its persistence settings say.
// A missing lock alone proves nothing: its holder may have released it between the last poll and the
// restart.
type restart struct {
	at      time.Time             // when the restart was noticed
	aofSize evidence.Maybe[int64] // before the restart
	open    []earlierLock

	kept, missing, steadyMissing bool // of some [earlierLock]
	proven                       bool
}

// earlierLock is a lock that the server had before the restart.
type earlierLock struct {
	key    *knownKey
	voter  int
	before evidence.Sample
	steady bool
}

func (w earlierLock) unexpiredAt(at time.Time) bool {
	return w.before.Never || w.before.Expiry().At.After(at)
}

func (w earlierLock) storedIn(one evidence.Sample) bool {
	return one.Presence == evidence.Present && one.Reading.Equal(w.before.Reading)
}

// restartOf picks the earlier locks. It must run before any reply of the restarted server is stored.
func (t *table) restartOf(m *member, now time.Time) restart {
	r := restart{at: now, aofSize: m.run.AOFSize}
	for _, k := range t.known {
		voter := t.place(m, k.key)
		one, ok := k.sample(voter)
		if !ok || one.Presence != evidence.Present {
			continue
		}
		if k.lock == nil || k.lock.Companion != nil {
			continue
		}
		since := k.lock.HeldSince
		steady := !since.IsZero() && one.Received().Sub(since) >= steadyHold
		w := earlierLock{key: k, voter: voter, before: one, steady: steady}
		if w.unexpiredAt(now) {
			r.open = append(r.open, w)
		}
		if len(r.open) == maxEarlierLocks {
			break
		}
	}
	return r
}

// lostLocks reports whether the replies so far prove that the server has lost locks.
func (r *restart) lostLocks(f *evidence.Facts) bool {
	if len(r.open) == 0 || f.Loading {
		return r.proven
	}
	r.open = slices.DeleteFunc(r.open, r.settle)
	noneSurvived := len(r.open) == 0 && r.missing && !r.kept
	if noneSurvived && !r.proven {
		r.proven = r.steadyMissing
		if r.aofSize.Known && f.AOFSize.Known {
			r.proven = f.AOFSize.Value <= r.aofSize.Value // releases would have made the file longer
		}
	}
	return r.proven
}

// settle records whether an earlier lock survived the restart, and returns false while that is unknown.
func (r *restart) settle(w earlierLock) bool {
	after, ok := w.key.sample(w.voter)
	switch {
	case !ok || !after.Received().After(w.before.Received()):
		return w.key.dropped
	case w.storedIn(after):
		r.kept = true
		return true
	case after.Presence == evidence.Forbidden || !w.unexpiredAt(after.Received().Add(time.Second)):
		return true
	}

	awaited := false
	for _, other := range w.key.samples {
		if other.Asked == nil || !w.storedIn(other) {
			continue
		}
		if other.Asked.Sent.After(r.at) {
			r.proven = true // another node still has it, so it was not released
			return true
		}
		awaited = true
	}
	if awaited && !w.key.dropped {
		return false
	}
	r.missing = true
	r.steadyMissing = r.steadyMissing || w.steady
	return true
}
