package agecache

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/timeorder"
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

// SaveOverlaps notes that this run has just seen such evidence for some locks.
func (c *Cache) SaveOverlaps(db int, keys []string) error {
	seen := make(Overlaps)
	for _, key := range keys {
		seen[overlapHash(key)] = c.now()
	}
	return c.saveOverlaps(db, seen)
}

func (c *Cache) saveOverlaps(db int, seen Overlaps) error {
	if len(seen) == 0 {
		return nil
	}
	for hash, at := range c.Overlaps(db) {
		seen[hash] = timeorder.Later(at, seen[hash])
	}
	return replaceFile(c.currentFile(overlapsFile, db), func(w io.Writer) error {
		return json.NewEncoder(w).Encode(seen)
	})
}

// ShownOverlaps saves the overlaps that a live view shows. An exporter saves none, or each cron job beside it would
// print them. It is not safe for concurrent use.
type ShownOverlaps struct {
	cache *Cache
	saved map[inspect.ID]shownOverlap
}

// shownOverlap is the latest overlap of a lock.
type shownOverlap struct {
	at time.Time
	// traced is the finding of a trace, which has no time, and changes with each overlap.
	traced inspect.Finding
	// shownAt is when the lock last had the alarm.
	shownAt time.Time
}

// ShownOverlaps returns the saver for one live view.
func (c *Cache) ShownOverlaps() *ShownOverlaps {
	return &ShownOverlaps{cache: c, saved: make(map[inspect.ID]shownOverlap)}
}

// Save saves each overlap once, with its own time, however long its alarm lasts.
func (o *ShownOverlaps) Save(s inspect.Snapshot) error {
	maps.DeleteFunc(o.saved, func(_ inspect.ID, one shownOverlap) bool { return s.At.Sub(one.shownAt) > overlapRetention })
	seen := make(Overlaps)
	for _, l := range s.Locks {
		if !hasTwoHolders(l) || o.isMuted(l) {
			continue
		}
		before := o.saved[l.ID]
		latest := before.updated(l, s.At)
		o.saved[l.ID] = latest
		if latest.at.After(before.at) {
			seen[overlapHash(l.ID.Key)] = latest.at
		}
	}
	return o.cache.saveOverlaps(s.Target.DB, seen)
}

// updated takes the time at which an overlap first shows, unless an event dates it.
func (o shownOverlap) updated(l *inspect.Lock, now time.Time) shownOverlap {
	o.shownAt = now
	for i := range l.History {
		if l.History[i].Retaken() {
			o.at = timeorder.Later(o.at, l.History[i].At)
		}
	}
	for _, f := range l.Findings {
		if f.ID == evidence.FindingOverrun && f != o.traced {
			o.traced = f
			o.at = now
		}
	}
	o.at = cmp.Or(o.at, now)
	return o
}

// isMuted reports whether the user has turned the alarm off in the view, which a snapshot does not show.
func (o *ShownOverlaps) isMuted(l *inspect.Lock) bool {
	return dialect.MatchesAny(o.cache.Muted(), l.ID.Key) && !hasTwoHolders(l.Mute())
}

// hasTwoHolders leaves out the exporter's overlaps, which other commands get from there, and only while they last.
func hasTwoHolders(l *inspect.Lock) bool {
	return len(l.Findings) > 0 && l.WithoutReportedProblem().Status().Name == inspect.StatusTwoHolders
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
