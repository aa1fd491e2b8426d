package who

import "testing"

func TestOnlyUnusualWorkIsBlamedOnASample(t *testing.T) {
	t.Parallel()
	before := usage{micros: 1e6, cpuRate: 0.3, inputRate: 1e6}
	for name, c := range map[string]struct {
		seconds, cpu, received float64
		blamed                 bool
	}{
		"ordinary work during a pause of the link": {12, 3.6, 12e6, false},
		"somewhat more work":                       {12, 5.5, 20e6, false},
		"a busy hour while the laptop slept":       {3600, 2500, 2e10, false},
		"a restart":                                {5, -100, -1e9, false},
		"a large value":                            {4, 3.5, 40e6, true},
	} {
		now := usage{micros: before.micros + c.seconds*1e6, cpu: c.cpu, received: c.received}
		if now.showsBlocking(before) != c.blamed || now.showsLargeInput(before) != c.blamed {
			t.Errorf("%s: blocking %t, large input %t", name, now.showsBlocking(before), now.showsLargeInput(before))
		}
	}
}
