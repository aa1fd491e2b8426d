package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// Some keys with long TTLs seem to be an application's data ("records") and not locks. They raise no alarm, and there
// may be thousands. In a Watch without a screen such a key "rests", that is, polls leave it out. It is read only when a
// server reports a write to it, when a scan no longer finds it, shortly before it expires, and once every restFor.

// restFor is the longest time between two reads of a key that seems to be data. On a server that does not report
// writes, a new value or TTL of such a key is seen up to this late.
const restFor = 15 * time.Minute

// rests reports whether this poll leaves a key out because it seems to be an application's data, and nothing suggests
// that it has changed or is about to expire.
func (t *watchScheduler) rests(k *knownKey, now time.Time, interval time.Duration) bool {
	l := k.lock
	if !t.hasRestingKeys() || l == nil || !l.OnlyFound || !l.SeemsRecord() || k.schedule.mayHaveChanged {
		return false
	}
	horizon := now.Add(pollsPerRead * t.pollPeriod(interval))
	if l.Expiry.At.Before(horizon) || t.mustReadBy(k, horizon) {
		return false
	}

	_, voters := t.voters(k.key)
	for n, m := range voters {
		one, isSampled := k.sample(n)
		isCurrent := isSampled && !m.outdated(one) && !m.isOfOldPrimary(one)
		if m.answers() && (!isCurrent || restTurn(k.key, one.Sent()) != restTurn(k.key, now)) {
			return false
		}
	}
	return true
}

func (t *watchScheduler) hasRestingKeys() bool {
	return len(t.longLived.large) > 0 && !t.hasScreen && !t.refreshing
}

// restTurn divides time into periods of length restFor, and returns the number of the period that contains at. A
// resting key is read once per period. The periods are shifted by a hash of the key, so that the reads are spread
// evenly.
func restTurn(key string, at time.Time) int64 {
	return (at.Unix() + int64(store.Scatter(key))) / int64(restFor.Seconds())
}

// withoutResting returns keys without those that seem to be data and need no read in this poll. It does not modify
// keys, since the members' jobs may share that slice.
func (t *watchScheduler) withoutResting(keys []*knownKey, now time.Time, interval time.Duration) []*knownKey {
	if !t.hasRestingKeys() {
		return keys
	}
	return slices.DeleteFunc(slices.Clone(keys), func(k *knownKey) bool { return t.rests(k, now, interval) })
}

// wakeRecords schedules a read of the resting keys that may have changed: those that a member reports as written, and
// those that the member had but its latest complete scan has not found.
func (t *watchScheduler) wakeRecords(m *member, r *store.Report) {
	if len(t.longLived.large) == 0 {
		return
	}
	for _, name := range r.Written {
		t.wake(t.known[name])
	}
	if m.checkedPasses == m.scanned.Passes {
		return
	}
	m.checkedPasses = m.scanned.Passes
	for _, k := range t.known {
		voter := t.place(m, k.key)
		one, isSampled := k.sample(voter)
		if isSampled && one.Presence == evidence.Present && !k.scannedBy.take(voter) {
			t.wake(k)
		}
	}
}

// wake schedules a read of k in one of the next polls, if k seems to be an application's data, which polls otherwise
// leave out. k may be nil.
func (t *watchScheduler) wake(k *knownKey) {
	if k != nil && k.lock != nil && k.lock.SeemsRecord() {
		k.schedule.mayHaveChanged = true
		t.rotation.prioritise(k)
	}
}

// voterSet has a bit for each of the first eight voters. Adding a voter with a higher index has no effect.
type voterSet uint8

func (s *voterSet) add(voter int) {
	if voter >= 0 {
		*s |= 1 << voter
	}
}

// take removes a voter, and reports whether it was in the set.
func (s *voterSet) take(voter int) bool {
	was := *s
	*s &^= 1 << voter
	return *s != was
}
