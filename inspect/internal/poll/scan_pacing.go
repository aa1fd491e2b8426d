package poll

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// firstScanFactor is how many times Config.ScanBudget a Watch may use for its first scan, since the list of locks is
// incomplete until that scan ends.
const firstScanFactor = 12

// addScan adds the next part of the scan to a job, limited to a quarter of the interval and to the budget's share of
// the server's time. It also adds the work that a Refresh has requested.
func (w *watch) addScan(m *member, j *job) {
	if m.rematch {
		m.scanned = store.Progress{}
		m.rematch = false
		m.checked = time.Time{}
		m.previous = time.Time{}
	}
	if m.scanned.Passes > 0 && !m.rescanning && w.needsRescan(m) {
		m.rescanning = true
		m.interrupted = true
	}

	interval := w.inspector.currentInterval()
	share := j.budget
	isFirst := m.scanned.Passes == 0 || m.scanned.Counting || m.rescanning
	if isFirst && !w.isScanOptional {
		share = min(1, share*firstScanFactor)
	}
	j.find = &store.Find{
		Budget: j.budget,
		Limit:  store.Limit{Wall: interval / 4, Server: time.Duration(float64(interval) * share)},
	}
	hasFoundNothing := m.scanned.Passes == 0 && m.scanned.Names == 0
	j.find.Limit.MayPreview = w.inspector.config.ForReader && hasFoundNothing
	j.find.Interval = interval
	j.find.OtherDatabases = w.inspector.config.OtherDatabases
	j.find.SlotsMoved = m.rescanning
	j.find.Background = !w.inspector.hasScreen.Load()
	if m.launched.IsZero() {
		j.presumedNames = w.earlierNames()
	}
	if w.history.IsInGap(m.status.Name, w.inspector.now()) {
		j.forceRead = orWithoutTTL(j.forceRead)
	}
	if m.fresh {
		j.forceRead = w.freshKeys()
		j.retry = true
		m.fresh = false
	}
}

// hasUngroupedKey reports whether a key is held and belongs to no group. Scanning the other keys then tells little
// about it. In the other cases the scan is useful: for a missing key it finds similar names, and for a key in a group
// it finds the group's other locks, which can show a leak.
func hasUngroupedKey(s *judge.Snapshot, key string) bool {
	if key == "" {
		return false
	}
	pattern := dialect.GroupOf(key)
	if learned := s.Groups.Of(key); learned != nil {
		pattern = learned.Pattern
	}
	isHeld := func(l *judge.Lock) bool { return l.ID.Key == key && l.State == judge.Held }
	return pattern == key && slices.ContainsFunc(s.Locks, isHeld)
}

// orWithoutTTL returns a function that is true for a key if selects is, or if the key has no TTL. selects may be nil. A
// poll usually detects a new holder by a changed expiry; for a key without a TTL it must read the value instead.
func orWithoutTTL(selects func(*knownKey) bool) func(*knownKey) bool {
	return func(k *knownKey) bool {
		lacksTTL := slices.ContainsFunc(k.samples, func(s evidence.Sample) bool { return s.Never })
		return lacksTTL || selects != nil && selects(k)
	}
}
