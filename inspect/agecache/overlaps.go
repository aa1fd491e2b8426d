package agecache

import (
	"encoding/json"
	"io"
	"maps"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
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

// ShownOverlaps saves the overlaps that a live view shows. An exporter saves none, or each cron job beside it would
// print them. It is not safe for concurrent use.
type ShownOverlaps struct {
	cache   *Cache
	savedAt map[inspect.ID]time.Time
}

// ShownOverlaps returns the saver for one live view.
func (c *Cache) ShownOverlaps() *ShownOverlaps {
	return &ShownOverlaps{cache: c, savedAt: make(map[inspect.ID]time.Time)}
}

// Save saves each overlap when it first shows, so that it is recalled for as long as its alarm lasts. An alarm that
// outlasts that time is saved again.
func (o *ShownOverlaps) Save(s inspect.Snapshot) error {
	const slack = 10 * time.Second // for the refresh that ends an alarm
	maps.DeleteFunc(o.savedAt, func(_ inspect.ID, at time.Time) bool { return s.At.Sub(at) > overlapRetention+slack })
	var keys []string
	for _, l := range s.Locks {
		if hasTwoHolders(l) && o.savedAt[l.ID].IsZero() && !o.isMuted(l) {
			o.savedAt[l.ID] = s.At
			keys = append(keys, l.ID.Key)
		}
	}
	return o.cache.SaveOverlaps(s.Target.DB, keys)
}

// isMuted reports whether the user has turned the alarm off in the view, which a snapshot does not show.
func (o *ShownOverlaps) isMuted(l *inspect.Lock) bool {
	return dialect.MatchesAny(o.cache.Muted(), l.ID.Key) && !hasTwoHolders(l.Mute())
}

func hasTwoHolders(l *inspect.Lock) bool {
	return len(l.Findings) > 0 && l.Status().Name == inspect.StatusTwoHolders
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
