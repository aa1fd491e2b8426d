package agecache

import (
	"cmp"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

const (
	// Keys without a row are added only to a cache with fewer entries, so that they do not crowd out locks.
	maxEntriesForUnlisted = maxEntries / 10
	// A key that expires at an age under minUnlistedAge would only fill the file.
	minUnlistedAge = time.Minute
)

// RecordUnlisted stores the age of a Redis string that a search has read and not listed. For a release, such an age
// counts only from the read.
func (c *Cache) RecordUnlisted(id inspect.ID, read evidence.Sample) {
	at := read.ReadAt()
	used := read.TouchedAt()
	expiry := read.Expiry()
	trip := read.Received().Sub(read.Sent())
	s := entry{last: at.UnixMilli(), certain: at.UnixMilli(), used: used.UnixMilli()}
	s.since = min(s.last, used.Add(time.Second).UnixMilli()) // servers count idle time in seconds
	if !expiry.Never {
		s.ends = expiry.At.UnixMilli()
		s.trip = trip.Milliseconds()
	}
	isUnique := read.StoresRandomToken(id.Key)
	if isUnique && expiry.Never {
		s.key = hashOfKey(id)
	}
	isBrief := !expiry.Never && expiry.At.Sub(used) < minUnlistedAge

	c.mu.Lock()
	defer c.mu.Unlock()
	h := hashOfHold(id, read.Reading.Entry().Value)
	before, isKnown := c.known.get(h)
	since, sinceIfRepeated := before.unbrokenSince(expiry, used, at)
	if !isUnique {
		since = sinceIfRepeated
	}
	switch {
	case !isKnown && (isBrief || c.known.len() >= maxEntriesForUnlisted):
		return
	case !isKnown:
	case before.last+before.watched >= s.last, before.renewed != 0:
		return // a run that lists the key knows more
	case since != 0:
		s.since = min(s.since, since)
		s.ends = before.ends // small differences must not add up over many reads
		s.trip = before.trip
		s.used = cmp.Or(before.quietSince(before.used, used, at), s.used)
		if before.untouched(used) && before.hasSameExpiry(expiry, trip, at) {
			s.certain = max(before.certain, s.since)
		}
	}
	c.known.put(h, s)
	c.unsaved = cmp.Or(c.unsaved, s.last)
}
