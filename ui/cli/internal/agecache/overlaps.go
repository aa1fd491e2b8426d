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

// Overlaps has the times at which recent runs last saw a risk of two holders, for the locks of one database.
type Overlaps map[holdHash]time.Time

// Of is zero for a lock without such evidence.
func (all Overlaps) Of(key string) time.Time { return all[overlapHash(key)] }

// Remove leaves a lock out. It does not change the file.
func (all Overlaps) Remove(key string) { delete(all, overlapHash(key)) }

// LastOverlap returns when a run last saw a risk of two holders of a lock. It is zero unless that was recently.
func (c *Cache) LastOverlap(db int, key string) time.Time {
	return c.Overlaps(db).Of(key)
}

// SaveOverlaps notes that this run has seen such evidence for some locks.
func (c *Cache) SaveOverlaps(db int, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	all := make(map[holdHash]time.Time)
	maps.Copy(all, c.Overlaps(db))
	for _, key := range keys {
		all[overlapHash(key)] = c.now()
	}
	return replaceFile(c.currentFile(overlapsFile, db), func(w io.Writer) error {
		return json.NewEncoder(w).Encode(all)
	})
}

// Overlaps reads the file of a database.
func (c *Cache) Overlaps(db int) (all Overlaps) {
	if !readJSON(c.currentFile(overlapsFile, db), &all) {
		return nil
	}
	maps.DeleteFunc(all, func(_ holdHash, at time.Time) bool {
		return c.now().Sub(at).Abs() > overlapRetention
	})
	return all
}

func overlapHash(key string) holdHash { return hashOfHold(inspect.ID{Key: key}, "") }
