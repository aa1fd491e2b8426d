package agecache

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"dlock/inspect"
)

// This file keeps since when the runs of one periodic check have found the same value in a lock. That proves no age,
// since the lock may have been released and acquired again between two runs. So no status or release rests on it.

const valuesFile = "values"

// CheckedValues is the part of one run in that record.
type CheckedValues struct {
	file string
	// Both have the time of the first sighting by the hash of a hold, in milliseconds since 1970.
	earlier, seen map[holdHash]int64
}

// CheckedValues loads what the last run of a check has found. The text check identifies it, since a run of a check of
// other keys says nothing about these.
func (c *Cache) CheckedValues(db int, check string) *CheckedValues {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %q", filepath.Base(c.currentFile(valuesFile, db)), check))
	v := &CheckedValues{
		file: filepath.Join(c.dir, fmt.Sprintf("%s.%x", valuesFile, sum[:8])),
		seen: make(map[holdHash]int64),
	}
	if !readJSON(v.file, &v.earlier) {
		v.earlier = nil
	}
	return v
}

// Record stores the holders of a lock, and returns for how long the runs have found the oldest of their values.
func (v *CheckedValues) Record(l *inspect.Lock, now time.Time) (unchanged time.Duration) {
	for _, o := range l.Holders() {
		h := hashOfHold(l.ID, l.StoredToken(o.Token))
		first := v.earlier[h]
		if first <= 0 || first > now.UnixMilli() {
			first = now.UnixMilli()
		}
		if len(v.seen) < maxEntries {
			v.seen[h] = first
		}
		unchanged = max(unchanged, now.Sub(time.UnixMilli(first)))
	}
	return unchanged
}

// Save forgets the values that this run has not found, unless it may have missed locks.
func (v *CheckedValues) Save(sawAll bool) error {
	if len(v.earlier)+len(v.seen) == 0 {
		return nil
	}
	for h, first := range v.earlier {
		_, isSeen := v.seen[h]
		if !sawAll && !isSeen && len(v.seen) < maxEntries {
			v.seen[h] = first
		}
	}
	return replaceFile(v.file, func(w io.Writer) error { return json.NewEncoder(w).Encode(v.seen) })
}
