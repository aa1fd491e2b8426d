package holds

import "testing"

func TestWhichKeysOfAScanAreInAGroupThatIsUsedAsLocks(t *testing.T) {
	log := new(Log)
	if log.UsedAsLock("billing:2") {
		t.Error("a key is used as a lock before any trace")
	}
	for _, key := range []string{"billing:1", "nightly", "sync:1"} {
		log.AddSign(key, UsedAsLock, start)
	}
	log.Groups(start)
	prefixes := Prefixes([]string{"billing:*", "nightly", "sync:*"})
	for name, c := range map[string]struct {
		key  string
		want bool
	}{
		"another customer's billing run": {"billing:2", true},
		"a lock of a second service":     {"sync:2", true},
		"a job without an ID":            {"nightly", true},
		"a cache entry":                  {"cache:2", false},
		"an account":                     {"account:2", false},
	} {
		if log.UsedAsLock(c.key) != c.want || prefixes.Match(c.key) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}
