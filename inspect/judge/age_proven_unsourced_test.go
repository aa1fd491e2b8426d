package judge

import (
	"testing"
	"time"
)

// A file stores an age but not where it came from, so no watch has ruled out a later hold.
func TestAnAgeWithoutASourceIsNoProof(t *testing.T) {
	for name, l := range map[string]Lock{
		"unique":           heldBy(randomToken, copyWith(randomToken, inAMinute)),
		"unique, no TTL":   heldBy(randomToken, copyWith(randomToken, noTTL)),
		"constant":         heldBy("1", copyWith("1", inAMinute)),
		"constant, no TTL": heldBy("1", copyWith("1", noTTL)),
	} {
		l.Expiry = l.Owners[0].Expiry
		l.HeldSince = plannedAt.Add(-time.Hour)
		age := l.ProvenAge(plannedAt)
		if age.Known || age.AtLeast > 0 || age.Doubt == "" {
			t.Errorf("%s: the proven age is %+v", name, age)
		}

		watched := l.WatchedSince(l.HeldSince)
		age = watched.ProvenAge(plannedAt)
		if age.AtLeast != time.Hour || age.Doubt != "" {
			t.Errorf("%s: after a watch, the proven age is %+v", name, age)
		}
	}
}
