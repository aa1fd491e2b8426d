package poll

import (
	"slices"

	"dlock/inspect/evidence"
)

// lingerMost is how many keys of ended locks a Watch keeps reading, which costs a server less than half a
// millisecond per poll.
const lingerMost = 500

// retire drops ended locks. The same keys are acquired again and again, and in a large keyspace a scan
// needs many polls to find one. There the newest ended keys stay in each poll, as long as the table is
// small.
func (t *watchScheduler) retire(over []string) {
	t.lingering = slices.DeleteFunc(t.lingering, func(k *knownKey) bool {
		k.schedule.retired = !k.dropped && k.track == nil
		return !k.schedule.retired
	})
	slow := t.scansSlowly()
	for _, key := range over {
		k := t.known[key]
		if k == nil || !slow || len(t.related.parts[key]) > 0 {
			t.drop(key)
			continue
		}
		if !k.schedule.retired {
			k.schedule.retired = true
			t.lingering = append(t.lingering, k)
		}
	}
	limit := lingerMost
	if len(t.known)-len(t.lingering) > min(maxKeysEachPoll, t.maxKeys)/2 {
		limit = 0
	}
	more := max(0, len(t.lingering)-limit)
	for _, k := range t.lingering[:more] {
		t.drop(k.key)
	}
	t.lingering = slices.Delete(t.lingering, 0, more)
}

// scansSlowly reports whether a Watch needs several refreshes to find a new key.
func (t *watchScheduler) scansSlowly() bool {
	interval := t.inspector.currentInterval()
	return slices.ContainsFunc(t.members, func(m *member) bool { return m.scanned.Every > interval })
}

// lingers reports whether the key of an ended lock is still absent, which is no change.
func (k *knownKey) lingers(before, one evidence.Sample) bool {
	return k.track == nil && before.Asked != nil && before.Presence == evidence.Absent && one.Presence == evidence.Absent
}
