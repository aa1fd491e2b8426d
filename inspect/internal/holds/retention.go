package holds

import (
	"maps"
	"time"

	"dlock/inspect/dialect"
)

// With a key for each order or request, nearly all keys in memory were held once and never return.
// Their group has their statistics. They are dropped by age, so that memory is level after minutes, and
// not only when each table is full.

const (
	// A table with up to fewKeys keys drops none by age, so that the report of a quiet server is complete.
	fewKeys = 1000
	// retention is how long a key that was held once is kept after its release.
	retention = 10 * time.Minute
	// sweepInterval is the time between two passes over a table.
	sweepInterval = time.Minute
)

// Sweeper times the passes over one table of keys. The zero value is ready.
type Sweeper struct{ last time.Time }

// Due reports whether a table of so many keys is to be searched for obsolete ones now.
func (s *Sweeper) Due(keys int, now time.Time) bool {
	if keys <= fewKeys || now.Sub(s.last).Abs() < sweepInterval {
		return false
	}
	s.last = now
	return true
}

// IsObsolete reports whether a key that was held once and released can be dropped, after so long without use.
// A name without an ID stays: it may be that of an hourly job.
func IsObsolete(key string, idle time.Duration) bool {
	return idle > retention && dialect.GroupOf(key) != key
}

// DropObsolete removes the obsolete keys if that is due, and returns them.
func (l *Log) DropObsolete(now time.Time) (dropped []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.sweeper.Due(len(l.newer)+len(l.older), now) {
		return nil
	}
	isObsolete := func(key string, k *keyLog) bool {
		if len(k.records) != 1 {
			return false
		}
		h := k.records[0].hold()
		routine := h.Ending == Released && !h.Forced
		if !routine || !IsObsolete(key, now.Sub(h.End)) {
			return false
		}
		dropped = append(dropped, key)
		return true
	}
	maps.DeleteFunc(l.newer, isObsolete)
	maps.DeleteFunc(l.older, isObsolete)
	return dropped
}
