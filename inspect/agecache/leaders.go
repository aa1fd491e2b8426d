package agecache

import (
	"encoding/json"
	"io"
	"slices"
	"time"

	"dlock/inspect"
)

// This file keeps the stated leaders that are missing, so that an exporter's restart does not end their alarm.

const (
	leadersFile = "leaders"
	// leadersRetention is short, since a leader may come and go while nothing watches.
	leadersRetention = time.Minute
)

// SeenLeaders is the Snapshot.Leaders of another process.
type SeenLeaders struct {
	At      time.Time            `json:"at"`
	Leaders []inspect.Leadership `json:"leaders"`
}

// AsOf is [judge.Memory.Leaders]. The time since At was not watched, so no leader counts as missing in it.
func (seen SeenLeaders) AsOf(now time.Time) []inspect.Leadership {
	leaders := slices.Clone(seen.Leaders)
	for i, l := range leaders {
		if !l.MissingSince.IsZero() {
			leaders[i].MissingSince = now.Add(-l.MissingFor(seen.At))
			leaders[i].Unwatched = now.Sub(seen.At)
		}
	}
	return leaders
}

// SaveLeaders replaces what is saved for a database.
func (c *Cache) SaveLeaders(db int, seen SeenLeaders) error {
	return replaceFile(c.currentFile(leadersFile, db), func(w io.Writer) error { return json.NewEncoder(w).Encode(seen) })
}

// Leaders returns what was saved within the last minute.
func (c *Cache) Leaders(db int) (seen SeenLeaders) {
	if !readJSON(c.currentFile(leadersFile, db), &seen) || c.now().Sub(seen.At).Abs() > leadersRetention {
		return SeenLeaders{}
	}
	return seen
}
