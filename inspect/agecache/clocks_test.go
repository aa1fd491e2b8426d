package agecache

import (
	"testing"
	"time"
)

func TestASavedAgeCountsOnlyAsFarAsTheServersClockHasAdvanced(t *testing.T) {
	const sure, unknown = 1_800_000_000_000, 0
	packed := func(seconds int64) int64 { return 2*seconds + 1 }
	for name, c := range map[string]struct{ before, now, wantSure, wantClock int64 }{
		"a steady offset":           {packed(-90), packed(-90), sure, packed(-90)},
		"a slow reply":              {packed(0), packed(-1), sure, packed(0)},
		"ours was set forward":      {packed(3), packed(-1197), sure + 1200*time.Second.Milliseconds(), packed(-1197)},
		"the server's was":          {packed(0), packed(1200), sure, packed(1200)},
		"saved without an offset":   {unknown, packed(0), 0, packed(0)},
		"the server has no command": {unknown, unknown, sure, unknown},
	} {
		gotSure, gotClock := entry{sure: sure, clock: c.before}.sureByBothClocks(c.now)
		if gotSure != c.wantSure || gotClock != c.wantClock {
			t.Errorf("%s: %d and %d, want %d and %d", name, gotSure, gotClock, c.wantSure, c.wantClock)
		}
	}
}
