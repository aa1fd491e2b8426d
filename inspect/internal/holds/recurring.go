package holds

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
)

// Polls may miss every hold of a lock that is held for a millisecond. The log therefore keeps the keys that a trace
// has seen released more than once, so that they can be listed.

// Each listed key is read in each poll. The bound for a group keeps a lock per user from crowding out the others.
const maxRecurring, maxRecurringOfGroup = 64, 12

type recurringKey struct {
	key, group string
	released   time.Time
}

// updateRecurring takes a traced release that is already among the key's records.
func (l *Log) updateRecurring(key string, k *keyLog, at time.Time) {
	if k.tracedReleases() < 2 {
		return
	}
	known := l.findRecurring(key)
	if known != nil && at.After(known.released) {
		known.released = at
	}
	if known != nil || len(l.recurring) >= maxRecurring {
		return
	}

	group := dialect.GroupOf(key)
	ofGroup := 0
	for _, other := range l.recurring {
		if other.group == group {
			ofGroup++
		}
	}
	if ofGroup < maxRecurringOfGroup {
		l.recurring = append(l.recurring, recurringKey{key, group, at})
	}
}

func (k *keyLog) tracedReleases() (n int) {
	for _, r := range k.records {
		if r.traced != nil && r.traced.Ending == Released {
			n++
		}
	}
	return n
}

func (l *Log) findRecurring(key string) *recurringKey {
	for i := range l.recurring {
		if l.recurring[i].key == key {
			return &l.recurring[i]
		}
	}
	return nil
}

// Recurring returns the last release of each recurring key, if that was after a time. It forgets the other keys, which
// makes room for new ones.
func (l *Log) Recurring(after time.Time) map[string]time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.recurring = slices.DeleteFunc(l.recurring, func(r recurringKey) bool { return !r.released.After(after) })
	releases := make(map[string]time.Time, len(l.recurring))
	for _, r := range l.recurring {
		releases[r.key] = r.released
	}
	return releases
}
