package agecache

import (
	"encoding/json"
	"io"
	"maps"
	"time"

	"dlock/inspect"
)

const (
	// overlapsFile has the locks of a database that may have had two holders, as a JSON object of times by hash.
	overlapsFile = "overlaps"
	// overlapRetention is as long as the live view shows a second holder.
	overlapRetention = 5 * time.Minute
)

// LastOverlap returns when a run last saw evidence of two holders of a lock. It is zero unless that was recently.
func (c *Cache) LastOverlap(db int, key string) time.Time {
	return c.recentOverlaps(db)[overlapHash(key)]
}

// SaveOverlaps notes that this run has seen such evidence for some locks.
func (c *Cache) SaveOverlaps(db int, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	all := make(map[holdHash]time.Time)
	maps.Copy(all, c.recentOverlaps(db))
	for _, key := range keys {
		all[overlapHash(key)] = c.now()
	}
	return replaceFile(c.currentFile(overlapsFile, db), func(w io.Writer) error {
		return json.NewEncoder(w).Encode(all)
	})
}

func (c *Cache) recentOverlaps(db int) (all map[holdHash]time.Time) {
	if !readJSON(c.currentFile(overlapsFile, db), &all) {
		return nil
	}
	maps.DeleteFunc(all, func(_ holdHash, at time.Time) bool {
		return c.now().Sub(at).Abs() > overlapRetention
	})
	return all
}

func overlapHash(key string) holdHash { return hashOfHold(inspect.ID{Key: key}, "") }
