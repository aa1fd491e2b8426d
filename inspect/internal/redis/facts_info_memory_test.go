package redis

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestInfoShowsWhetherAFullServerCanEvict(t *testing.T) {
	read := func(text string) (f evidence.Facts) {
		readInfo(&f, text)
		return f
	}
	cache := read("# Errorstats\r\n# Keyspace\r\ndb0:keys=9,expires=2,avg_ttl=1\r\ndb3:keys=5,expires=5,avg_ttl=1\r\n")
	stuck := read("# Errorstats\r\nerrorstat_OOM:count=4\r\n# Keyspace\r\ndb0:keys=9,expires=0,avg_ttl=0\r\n")
	hidden := read("# Memory\r\nused_memory:5\r\n")
	if cache.Evictable != evidence.Known[int64](7) || stuck.Evictable != evidence.Known[int64](0) || hidden.Evictable.Known {
		t.Errorf("keys with a TTL: %v, %v, %v", cache.Evictable, stuck.Evictable, hidden.Evictable)
	}

	for name, c := range map[string]struct {
		before evidence.Facts
		rose   bool
	}{"from none": {cache, true}, "unchanged": {stuck, false}, "the first read": {hidden, false}} {
		after := stuck
		dateChanges(&c.before, &after, 0, time.Now())
		if after.OOMErrorsAt.IsZero() == c.rose {
			t.Errorf("%s: errors rose at %v", name, after.OOMErrorsAt)
		}
	}
}
