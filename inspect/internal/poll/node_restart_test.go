package poll

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestAReleaseAroundARestartIsNoLoss(t *testing.T) {
	type samples = []evidence.Sample
	at := time.Now()
	sample := func(p evidence.Presence, after time.Duration) evidence.Sample {
		return evidence.Sample{Presence: p, Never: p == evidence.Present, Asked: &evidence.Trip{Sent: at.Add(after), Received: at.Add(after)}}
	}
	had, has, lacks := sample(evidence.Present, -time.Second), sample(evidence.Present, time.Second), sample(evidence.Absent, time.Second)
	for name, c := range map[string]struct {
		now          samples
		aofSize      int64 // 100 before; 0 for no such file
		steady, want bool
	}{
		"not asked yet":         {samples{had}, 50, true, false},
		"kept":                  {samples{has}, 100, true, false},
		"released":              {samples{lacks}, 120, true, false},
		"file lost":             {samples{lacks}, 50, false, true},
		"no file, a young lock": {samples{lacks}, 0, false, false},
		"no file, an old lock":  {samples{lacks}, 0, true, true},
		"released everywhere":   {samples{lacks, lacks, lacks}, 120, true, false},
		"others not asked yet":  {samples{lacks, had, had}, 120, true, false},
		"others still have it":  {samples{lacks, had, has}, 120, false, true},
	} {
		r := restart{at: at, aofSize: evidence.Known[int64](100), open: []earlierLock{{&knownKey{samples: c.now}, 0, had, c.steady}}}
		if got := r.lostLocks(&evidence.Facts{AOFSize: evidence.Maybe[int64]{Value: c.aofSize, Known: c.aofSize > 0}}); got != c.want {
			t.Errorf("%s: forgot is %v", name, got)
		}
	}
}
