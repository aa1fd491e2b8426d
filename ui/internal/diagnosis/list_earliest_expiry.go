package diagnosis

import (
	"slices"
	"time"
)

// A hold's age is often estimated from the key's idle time, which each refused attempt resets. The lock that blocks
// work can therefore seem the youngest of its group, and get no row. Its early expiry still suggests that it is old, so
// this file gives the group a second row for the lock that expires first. That lock does not replace the first row,
// since it may simply have had a shorter TTL.

// hidesEarlierExpiry reports whether some lock in set expires at least a minute before set[0]. set has similar suspects
// of one group, of which the table normally shows only set[0].
func hidesEarlierExpiry(set []*Case) bool {
	const leastLead = time.Minute
	first := set[0].Lock.Expiry.At
	if first.IsZero() {
		return false
	}
	return first.Sub(set[earliestExpiry(set)].Lock.Expiry.At) >= leastLead
}

// earliestExpiry returns the index in set of the lock that expires first. set[0] must have a TTL.
func earliestExpiry(set []*Case) (earliest int) {
	for i, c := range set {
		at := c.Lock.Expiry.At
		if !at.IsZero() && at.Before(set[earliest].Lock.Expiry.At) {
			earliest = i
		}
	}
	return earliest
}

// withEarliestExpirySecond returns a copy of set in which the lock that expires first has moved to index 1.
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
