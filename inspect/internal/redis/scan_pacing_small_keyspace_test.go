package redis

import (
	"slices"
	"testing"
	"time"
)

func TestABusyMomentDoesNotDelayTheScanOfASmallKeyspace(t *testing.T) {
	const quick, slow = 3 * time.Millisecond, 200 * time.Millisecond
	for name, c := range map[string]struct {
		keys   int64
		passes []time.Duration // a second apart
		want   time.Duration
	}{
		"a busy moment":            {4000, []time.Duration{quick, slow, slow, slow}, quick},
		"a busy start":             {4000, []time.Duration{slow, slow}, 4000 * scanCost},
		"a server that stays slow": {4000, slices.Repeat([]time.Duration{slow}, 11), slow},
		"a large keyspace":         {200_000, []time.Duration{quick, slow}, slow},
		"an unknown size":          {0, []time.Duration{quick, slow}, slow},
	} {
		var recent recentPasses
		var charged time.Duration
		for second, spent := range c.passes {
			charged = recent.charge(timedPass{time.Unix(int64(second), 0), spent}, c.keys)
		}
		if charged != c.want {
			t.Errorf("%s: charged %v, want %v", name, charged, c.want)
		}
	}
}
