package judge

import (
	"testing"
	"time"

	"dlock/inspect/internal/holds"
)

func TestAnIdleTimeThatOnlyWritesResetShowsNoWaiters(t *testing.T) {
	for policy, showsWaiters := range map[string]bool{"noeviction": true, "volatile-lru": true, "volatile-lrm": false, "allkeys-lrm": false} {
		s := newStage(t, 1, Rules{})
		s.nodes[0].Eviction = policy
		l, _ := s.step(polledWith(firstToken, time.Hour))
		if !l.Idle.Known || (l.Demand().Sight == holds.SightIdleTime) != showsWaiters {
			t.Errorf("%s: idle %v, %+v", policy, l.Idle, l.Demand())
		}
	}
}
