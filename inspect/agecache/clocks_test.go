package agecache

import (
	"testing"
	"time"
)

func TestASavedAgeCountsOnlyAsFarAsTheServersClockHasAdvanced(t *testing.T) {
	const certain, unknown = 1_800_000_000_000, 0
	packed := func(seconds int64) int64 { return 2*seconds + 1 }
	for name, c := range map[string]struct{ before, now, wantCertain, wantClock int64 }{
		"a steady offset":           {packed(-90), packed(-90), certain, packed(-90)},
		"a slow reply":              {packed(0), packed(-1), certain, packed(0)},
		"ours was set forward":      {packed(3), packed(-1197), certain + 1200*time.Second.Milliseconds(), packed(-1197)},
		"the server's was":          {packed(0), packed(1200), certain, packed(1200)},
		"saved without an offset":   {unknown, packed(0), 0, packed(0)},
		"the server has no command": {unknown, unknown, certain, unknown},
	} {
		gotCertain, gotClock := entry{certain: certain, clock: c.before}.certainByBothClocks(c.now)
		if gotCertain != c.wantCertain || gotClock != c.wantClock {
			t.Errorf("%s: %d and %d, want %d and %d", name, gotCertain, gotClock, c.wantCertain, c.wantClock)
		}
	}
}
