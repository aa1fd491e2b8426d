package poll

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

func TestReleasesDuringTheFirstScanGiveAGroupItsHistory(t *testing.T) {
	for name, c := range map[string]struct {
		reported, renewed, want bool
	}{
		"found by a write":   {reported: true, want: true},
		"found by the scan":  {},
		"found by a renewal": {reported: true, renewed: true},
	} {
		now := time.Now()
		i := inspectorOf(1, Config{})
		i.now = func() time.Time { return now }
		s := schedulerOf(i)
		for n := range 4 {
			key := fmt.Sprint("lock:order:", 1000+n)
			first := heldFor(time.Hour)
			first.Reading = text(fmt.Sprint("5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8a", n))
			second := first
			if !c.renewed {
				second.Life -= time.Second
			}
			for step, one := range []evidence.Sample{first, second, {}} {
				now = now.Add(time.Second)
				one.Asked = when(now)
				r := store.Report{Answers: sampled(map[string]evidence.Sample{key: one}), Progress: &store.Progress{}}
				if c.reported && step == 0 {
					r.Written = []string{key}
				}
				sendReport(s.inspection, 0, r)
				s.compose()
			}
		}
		g := s.compose().Groups.Of("lock:order:1000")
		if g == nil || g.HasHistory() != c.want {
			t.Errorf("%s: %+v", name, g)
		}
	}
}
