package agecache

import (
	"cmp"
	"time"

	"dlock/inspect"
)

// Holds in other stores than Redis are remembered by [inspect.Lock.HoldName].

// namedRetention is how long such a hold is kept after its last read.
const namedRetention = 48 * time.Hour

// SinceNamed is [Cache.Since] for a store that names its holds.
func (c *Cache) SinceNamed(_ inspect.ID, name string, _ inspect.Expiry, _ time.Time) (own, word time.Time) {
	s, _ := c.find(inspect.ID{}, name)
	return fromMillis(s.since), fromMillis(s.since)
}

// recordNamed needs c.mu.
func (c *Cache) recordNamed(at time.Time, l *inspect.Lock) {
	name := l.HoldName()
	if name == "" {
		return
	}
	h := hashOfHold(inspect.ID{}, name)
	s := entry{since: at.UnixMilli(), last: at.UnixMilli(), ends: at.Add(namedRetention).UnixMilli()}
	// Without a fencing token, a watched age may span a release between two polls.
	if !l.HeldSince.IsZero() && (l.Fence.Known || !c.watched.Load()) {
		s.since = min(s.since, l.HeldSince.UnixMilli())
	}
	if before, again := c.known.get(h); again {
		s.since = min(s.since, before.since)
	} else {
		c.added++
		if c.added > maxEntries {
			return
		}
	}
	s.certain = s.since
	c.known.put(h, s)
	c.unsaved = cmp.Or(c.unsaved, s.last)
}
