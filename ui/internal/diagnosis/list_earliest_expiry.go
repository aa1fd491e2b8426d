package diagnosis

import (
	"slices"
	"time"
)

// Each refused attempt resets a key's idle time, so the lock that blocks work can seem the youngest of its group. Only
// its earlier expiry then shows its age. This file gives such a lock a second row for its group. It does not get the
// first row, since the TTLs in a group may differ.

// hidesEarlierExpiry reports whether some lock of a set expires well before the set's first lock, which is the one with
// a row.
func hidesEarlierExpiry(set []*Case) bool {
	const leastLead = time.Minute
	first := set[0].Lock.Expiry.At
	if first.IsZero() {
		return false
	}
	return first.Sub(set[earliestExpiry(set)].Lock.Expiry.At) >= leastLead
}

// earliestExpiry returns the index of the lock that expires first. The set's first lock must have a TTL.
func earliestExpiry(set []*Case) (earliest int) {
	for i, c := range set {
		at := c.Lock.Expiry.At
		if !at.IsZero() && at.Before(set[earliest].Lock.Expiry.At) {
			earliest = i
		}
	}
	return earliest
}

// withEarliestExpirySecond returns a copy of a set in which the lock that expires first is in second place.
func withEarliestExpirySecond(set []*Case) []*Case {
	i := earliestExpiry(set)
	return slices.Concat(set[:1], set[i:i+1], set[1:i], set[i+1:])
}

func countQuietSets(sets [][]*Case) (count int) {
	for _, set := range sets {
		if set[0].Suspicion == Quiet {
			count++
		}
	}
	return count
}
