package release

import (
	"testing"
	"time"
)

// The age is that of a lock which was read from a file, or built by another package.
func TestAnAgeWithoutASourcePermitsNoRelease(t *testing.T) {
	for name, key := range map[string]stored{
		"unique":           {key: "a", token: unique, expires: start.Add(time.Hour)},
		"unique, no TTL":   {key: "a", token: unique},
		"constant":         {key: "a", token: constant, expires: start.Add(time.Hour)},
		"constant, no TTL": {key: "a", token: constant},
	} {
		l := key.read(start)
		l.HeldSince = start.Add(-time.Hour)
		if (Conditions{HeldFor: 10 * time.Minute}).Check(l, l.Owners[0], start) == Selected {
			t.Errorf("%s: the lock is selected", name)
		}
		if l.ProvenAge(start).Doubt == "" {
			t.Errorf("%s: the refusal has no reason to show", name)
		}
	}
}
