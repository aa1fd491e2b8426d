package poll

import (
	"slices"

	"dlock/inspect/evidence"
)

// lingerMost is how many keys of ended locks a Watch keeps reading, which costs a server less than half a
// millisecond per poll.
const lingerMost = 500

// retire drops the keys of ended locks, with two exceptions. A key on the screen stays, since its row says that the
// lock is free. And where a scan takes many polls, the newest ended keys stay as long as the table is small. Clients
// often acquire the same key again, and a poll that still reads the key sees the new lock long before the scan would.
func (t *watchScheduler) retire(over []string) {
	t.lingering = slices.DeleteFunc(t.lingering, func(k *knownKey) bool {
		k.schedule.retired = !k.dropped && k.track == nil
		return !k.schedule.retired
	})
	slow := t.scansSlowly()
	visible := make(map[string]bool)
	for _, key := range t.inspector.nowVisible() {
		visible[key] = true
	}
	for _, key := range over {
		k := t.known[key]
		isWanted := slow || visible[key]
		if k == nil || !isWanted || len(t.related.parts[key]) > 0 {
			t.drop(key)
			continue
		}
		if !k.schedule.retired {
			k.schedule.retired = true
			t.lingering = append(t.lingering, k)
		}
	}

	limit := lingerMost
	if !slow || len(t.known)-len(t.lingering) > min(maxKeysEachPoll, t.maxKeys)/2 {
		limit = 0
	}
	excess := len(t.lingering) - limit
	t.lingering = slices.DeleteFunc(t.lingering, func(k *knownKey) bool {
		if excess <= 0 || visible[k.key] {
			return false
		}
		excess--
		t.drop(k.key)
		return true
	})
}

// scansSlowly reports whether a Watch needs several polls to find a new key.
func (t *watchScheduler) scansSlowly() bool {
	interval := t.inspector.currentInterval()
	return slices.ContainsFunc(t.members, func(m *member) bool { return m.scanned.Every > interval })
}

// lingers reports whether k is the key of an ended lock, and is absent in both the previous sample (before) and the new
// sample (one). Such a key needs no new classification.
func (k *knownKey) lingers(before, one evidence.Sample) bool {
	wasAbsent := before.Asked != nil && before.Presence == evidence.Absent
	return k.track == nil && wasAbsent && one.Presence == evidence.Absent
}
