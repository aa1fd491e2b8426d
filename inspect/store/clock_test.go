package store

import (
	"testing"
	"time"

	"dlock/inspect/testdata/clocktest"
)

func TestDurationsIncludeASleepAndNeverShrink(t *testing.T) {
	const s = time.Second
	type step struct{ wall, monotonic, want, slept time.Duration }
	for name, steps := range map[string][]step{
		"set back while awake": {{60 * s, 60 * s, 60 * s, 0}, {0, 120 * s, 120 * s, 0}},
		"a sleep":              {{900 * s, 10 * s, 900 * s, 890 * s}, {960 * s, 70 * s, 960 * s, 890 * s}},
		"set back between two sleeps": {
			{900 * s, 10 * s, 900 * s, 890 * s},
			{899 * s, 11 * s, 901 * s, 890 * s},
			{909 * s, 21 * s, 911 * s, 890 * s},
			{2000 * s, 22 * s, 2000 * s, 1978 * s},
		},
		"set back before a short sleep": {{-900 * s, 10 * s, 10 * s, 0}, {-890 * s, 11 * s, 11 * s, 11 * s}},
	} {
		base := time.Now()
		var c clock
		previous := c.read(func() time.Time { return base })
		for i, step := range steps {
			now := c.read(func() time.Time { return clocktest.Reading(t, base, step.wall, step.monotonic) })
			if got := now.Sub(base); got != step.want || now.Before(previous) {
				t.Errorf("%s, step %d: %v have passed, want %v", name, i, got, step.want)
			}
			if got := c.slept(base, now); got != step.slept {
				t.Errorf("%s, step %d: slept for %v, want %v", name, i, got, step.slept)
			}
			if got := c.slept(now, now.Add(time.Hour)); got != 0 {
				t.Errorf("%s, step %d: an earlier sleep counts for %v", name, i, got)
			}
			previous = now
		}
	}
}
